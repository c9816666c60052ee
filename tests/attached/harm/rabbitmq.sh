TARGET='driver: rabbitmq
nodes: { n1: "127.0.0.1:5672" }'

serve() {
    echo '[rabbitmq_management].' > plugins
    echo 'disk_free_limit.absolute = 1MB' > rabbitmq.conf
    export RABBITMQ_NODENAME=rabbit@localhost RABBITMQ_CONFIG_FILE=$PWD/rabbitmq.conf RABBITMQ_MNESIA_BASE=$PWD/mnesia \
        RABBITMQ_LOG_BASE=$PWD RABBITMQ_PID_FILE=$PWD/pid RABBITMQ_ENABLED_PLUGINS_FILE=$PWD/plugins \
        RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+S 1:1 +sbwt none' PATH=/usr/lib/rabbitmq/bin:$PATH
    exec rabbitmq-server
}

api() { curl -sSf -u guest:guest -H 'Content-Type: application/json' -X "$1" "http://127.0.0.1:15672/api/$2" -d "${3-}"; }

is_ready() { api GET health/checks/port-listener/5672; }

fill() {
    for queue in queue queues jobs k1 warm-up splitbrain splitbrain-theirs; do
        api PUT queues/%2f/$queue '{"durable": true}'
        api POST exchanges/%2f/amq.default/publish \
            '{"routing_key": "'$queue'", "payload": "theirs", "payload_encoding": "string", "properties": {}}'
    done
}

names() { api GET "$1?columns=name" | tr , '\n' | cut -d '"' -f 4; }

dump() {
    names exchanges
    for queue in $(names queues); do
        case $queue in
            # A look at the messages would take them from the run's clients.
            splitbrain-[0-9]*) echo "$queue";;
            *) echo "$queue" $(api POST "queues/%2f/$queue/get" \
                '{"count": 99, "ackmode": "ack_requeue_true", "encoding": "auto"}' | grep -o '"payload":"[^"]*"');;
        esac
    done
}

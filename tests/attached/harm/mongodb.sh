TARGET='driver: mongodb
nodes: { n1: "127.0.0.1:27017" }'
OPTIONAL=mongod
# Transactions have at most snapshot isolation, which allows write skew.
MAY_FAIL='list-append rw-register'

serve() {
    mkdir data
    exec mongod --replSet rs --bind_ip 127.0.0.1 --dbpath data --nounixsocket --wiredTigerCacheSizeGB 0.25
}

js() { mongosh --quiet --eval "$1"; }

is_ready() {
    js "if (!db.hello().setName) rs.initiate({ _id: 'rs', members: [{ _id: 0, host: '127.0.0.1:27017' }] })
        quit(db.hello().isWritablePrimary ? 0 : 1)"
}

fill() {
    js "for (const name of ['test.registers', 'test.splitbrain', 'registers.registers', 'splitbrain.logs']) {
            const [database, collection] = name.split('.')
            db.getSiblingDB(database)[collection].insertOne({ _id: 'k1', value: 'theirs' })
        }"
}

dump() {
    js "for (const database of db.getMongo().getDBNames().filter(it => !['admin', 'config', 'local'].includes(it))) {
            for (const collection of db.getSiblingDB(database).getCollectionNames()) {
                print(database + '.' + collection, JSON.stringify(db.getSiblingDB(database)[collection].find().toArray()))
            }
        }"
}

occupy() {
    js "db = db.getSiblingDB('splitbrain')
        db.createCollection('registers', { capped: true, size: 4096, max: 1 })
        db.registers.insertOne({ value: 'theirs' })"
}

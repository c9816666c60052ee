# shellcheck shell=sh
# Starts three members of etcd as kind would run them: each in a network namespace of its own, which is
# routed through a Kubernetes node at 172.18.0.2. The node has its own network and PID namespaces.

ip netns add node
ip link add kind type veth peer name eth0 netns node
ip address add 172.18.0.1/24 dev kind
ip link set kind up
ip -n node address add 172.18.0.2/24 dev eth0
ip -n node link set eth0 up
ip netns exec node sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'

members=p5=http://10.244.0.5:2380,p6=http://10.244.0.6:2380,p7=http://10.244.0.7:2380
for n in 5 6 7; do
    ip netns add "pod$n"
    ip -n node link add "veth$n" type veth peer name eth0 netns "pod$n"
    ip -n node address add 10.244.0.1/32 dev "veth$n"
    ip -n node link set "veth$n" up
    ip -n node route add "10.244.0.$n" dev "veth$n"
    ip -n "pod$n" address add "10.244.0.$n/32" dev eth0
    ip -n "pod$n" link set eth0 up
    ip -n "pod$n" link set lo up
    ip -n "pod$n" route add default via 10.244.0.1 dev eth0 onlink
    echo "ip netns exec pod$n unshare --pid --fork etcd --name p$n --initial-cluster $members --pre-vote \
        --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://10.244.0.$n:2379 \
        --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://10.244.0.$n:2380 &"
done >kubelet.sh
echo wait >>kubelet.sh
setsid ip netns exec node unshare --pid --fork sh kubelet.sh >pods.log 2>&1 &

for n in 5 6 7; do
    until ip netns exec node etcdctl --endpoints "10.244.0.$n:2379" get key; do sleep 0.2; done
done

# shellcheck shell=bash disable=SC2154
# The node of `cluster`, which also runs the control plane.

NODE=172.18.0.2
PODS=10.244.0.0/24
SERVICES=10.96.0.0/16

retry() {
    echo "waiting for: $*"
    until "$@" >/dev/null 2>&1; do sleep 0.5; done
}

# daemon COMMAND...: starts it in the background. The cluster stops if it exits.
daemon() {
    {
        "$@" >"/var/log/$1" 2>&1 || true
        echo "$1 exited: $(tail -n 10 "/var/log/$1")"
        kill -TERM 1
    } &
}

# The kubelet exits unless it finds or can set these host-wide values, so it gets ordinary files.
fake_sysctls() {
    local setting file
    for setting in kernel/{panic=10,panic_on_oops=1,keys/root_maxkeys=1000000,keys/root_maxbytes=25000000} \
        vm/{overcommit_memory=1,panic_on_oom=0}; do
        file=$(mktemp)
        echo "${setting#*=}" >"$file"
        mount -n --bind -o ro "$file" "/proc/sys/${setting%=*}"
    done
}

start_api_server() {
    daemon etcd --data-dir /run/etcd --listen-client-urls http://127.0.0.1:2379 \
        --advertise-client-urls http://127.0.0.1:2379
    daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $NODE \
        --service-cluster-ip-range $SERVICES --authorization-mode RBAC --token-auth-file "$state/tokens" \
        --tls-cert-file "$state/cert.pem" --tls-private-key-file "$state/key.pem" \
        --service-account-issuer https://kubernetes.default.svc --service-account-key-file "$state/cert.pem" \
        --service-account-signing-key-file "$state/key.pem" --allow-privileged \
        --kubelet-preferred-address-types InternalIP
}

start_controllers() {
    local flags=(--kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0)
    daemon kube-scheduler "${flags[@]}"
    daemon kube-controller-manager "${flags[@]}" --root-ca-file "$state/cert.pem" \
        --service-account-private-key-file "$state/key.pem" --flex-volume-plugin-dir /run/flex
    # The zeros keep it from changing the kernel's settings.
    daemon kube-proxy --kubeconfig "$KUBECONFIG" --cluster-cidr $PODS --oom-score-adj 0 --conntrack-max-per-core 0 \
        --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
    cat >/run/Corefile <<END
. {
    bind $NODE
    kubernetes cluster.local {
        kubeconfig $KUBECONFIG admin
    }
}
END
    daemon coredns -conf /run/Corefile
}

start_containerd() {
    local archive
    mkdir /run/cni
    cat >/run/cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": {"type": "host-local", "subnet": "$PODS",
    "routes": [{"dst": "$SERVICES"}, {"dst": "172.18.0.0/24"}]}}]}
END
    cat >/run/containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/local/pause:latest"
disable_cgroup = true
disable_apparmor = true
disable_hugetlb_controller = true
restrict_oom_score_adj = true
cni = { bin_dir = "$tools/usr/lib/cni", conf_dir = "/run/cni" }
END
    daemon containerd --config /run/containerd.toml
    retry test -S /run/containerd/containerd.sock
    for archive in "$state"/images/*.tar; do
        ctr images import "$archive"
    done
}

# Pods have no resource limits, so no cgroup controller is needed. Only the private network reaches the kubelet.
start_kubelet() {
    cat >/run/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: { KubeletInUserNamespace: true }
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
localStorageCapacityIsolation: false
failSwapOn: false
oomScoreAdj: 0
evictionHard: { nodefs.available: 0%, imagefs.available: 0% }
imageGCHighThresholdPercent: 100
resolvConf: ""
clusterDNS: [$NODE]
clusterDomain: cluster.local
volumePluginDir: /run/flex
END
    daemon kubelet --config /run/kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip $NODE
}

# Persistent volumes in memory. Each serves one claim.
create_volumes() {
    local number
    for number in {1..40}; do
        install -d -m 777 "/run/volumes/$number"
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: volume-$number }
spec: { capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /run/volumes/$number } }
END
    done | kubectl create --validate=false --filename - >/dev/null
}

# The first process of the node.
init_node() {
    isolate
    trap 'exit 1' TERM
    make_read_only /sys
    fake_sysctls
    mount -n --bind "$state/logs" /var/log
    mount -n --bind "$state/data" /var/lib
    # `unshare` made all mounts private, so they are shared only with the pods.
    mount -n --make-rshared /
    hostname node
    retry ip address add $NODE/24 dev eth0
    ip link set eth0 up
    ip route add $SERVICES dev eth0
    echo 1 >/proc/sys/net/ipv4/ip_forward

    start_api_server
    start_containerd
    retry kubectl get --raw /readyz
    start_kubelet
    start_controllers
    create_volumes
    retry kubectl wait --for condition=Ready node/node
    retry kubectl get serviceaccount/default configmap/kube-root-ca.crt
    echo ready
    sleep 4h &
    wait $!
}

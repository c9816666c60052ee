# Three members without a shell, a restart policy or fixed addresses. Their peer traffic has a network of its own.
x-env: &env
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_INITIAL_CLUSTER: e1=http://peer1:2380,e2=http://peer2:2380,e3=http://peer3:2380
  ETCD_PRE_VOTE: "true"
networks: { default: {}, peers: { internal: true } }
services:
  etcd1:
    image: local/etcd
    networks: { default: {}, peers: { aliases: [peer1] } }
    environment: { <<: *env, ETCD_NAME: e1, ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://peer1:2380", ETCD_ADVERTISE_CLIENT_URLS: "http://etcd1:2379" }
  etcd2:
    image: local/etcd
    networks: { default: {}, peers: { aliases: [peer2] } }
    environment: { <<: *env, ETCD_NAME: e2, ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://peer2:2380", ETCD_ADVERTISE_CLIENT_URLS: "http://etcd2:2379" }
  etcd3:
    image: local/etcd
    networks: { default: {}, peers: { aliases: [peer3] } }
    environment: { <<: *env, ETCD_NAME: e3, ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://peer3:2380", ETCD_ADVERTISE_CLIENT_URLS: "http://etcd3:2379" }

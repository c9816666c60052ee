name: net
x-app: &app
  image: ${APP}
  labels: { splitbrain.job: "false" }
  volumes: ["./peers.py:/peers.py:ro"]
networks:
  back: { ipam: { config: [{ subnet: 172.30.0.0/16 }] } }
  front: { ipam: { config: [{ subnet: 172.31.0.0/24 }] } }
  private: { internal: true, ipam: { config: [{ subnet: 172.29.0.0/30 }] } }
services:
  server:
    <<: *app
    command: python3 /peers.py serve
    expose: [80]
    networks: { back: { ipv4_address: 172.30.1.10 }, front: { ipv4_address: 172.31.0.10 } }
  watcher:
    <<: *app
    command: python3 /peers.py watch server 172.30.1.10 172.31.0.10
    networks: [back, front, default]
    depends_on: [server]
  viewer:
    <<: *app
    command: python3 /peers.py view
    user: "999"
    hostname: viewer
    domainname: shop.test
    extra_hosts: ["tests:host-gateway"]
    networks: [back]
  outsider:
    <<: *app
    command: sh -c 'ip route | grep -c default; exec sleep 600'
    networks: [private]

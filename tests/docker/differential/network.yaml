# What a container sees of the network, also while `store` is killed.
x-web: &web
  extends: { file: base.yaml, service: web }
x-probe: &probe
  extends: { file: base.yaml, service: probe }
  command: python3 /probe/network.py describe
  depends_on: [web, store, twin]
x-healthy: &healthy { condition: service_healthy }

services:
  web: { <<: *web, networks: { front: { ipv4_address: 172.30.1.10, aliases: [shop] } } }
  store: { <<: *web, networks: { back: { ipv4_address: 172.30.2.10 } } }
  twin: { <<: *web, scale: 2, networks: [front] }
  single:
    <<: *probe
    user: "999"
    hostname: single
    domainname: shop.test
    extra_hosts: ["pinned:172.30.1.10"]
    sysctls: { net.core.somaxconn: 77 }
    networks: { front: { ipv4_address: 172.30.1.20 } }
  double:
    <<: *probe
    hostname: double
    networks: { front: { ipv4_address: 172.30.1.21 }, back: { ipv4_address: 172.30.2.21 } }
  watcher:
    <<: *probe
    command: python3 /probe/network.py watch
    healthcheck: { disable: true }
    extra_hosts: ["host.docker.internal:host-gateway"]
    networks: [back]
    depends_on: { single: *healthy, double: *healthy }

networks:
  front: { ipam: { config: [{ subnet: 172.30.1.0/24 }] } }
  back: { ipam: { config: [{ subnet: 172.30.2.0/24 }] } }

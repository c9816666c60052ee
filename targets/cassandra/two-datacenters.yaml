# yaml-language-server: $schema=../../workloads/schema.json
# LOCAL_QUORUM against QUORUM when the link between two data centers is cut.
target: cassandra
set: { n: 4, datacenters: 2, read: local-quorum, write: local-quorum }
control: { set: { n: 4, datacenters: 2, read: quorum, write: quorum } }

type: register
operations: { read: 1, write: 1 }
clients: 5
rate: 10/s
timeout: 2s

network: { regions: [virginia, frankfurt] }   # n1 and n3, n2 and n4
phases:
  - healthy: 5s
  - partition: { groups: [[n1, n3], [n2, n4]] }
    for: 15s
  - healthy: 5s

check: [linearizable, available]

# Three etcd members with persistent volumes. The server is PID 1 of an image without a shell.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: etcd }
spec:
  replicas: 3
  podManagementPolicy: Parallel
  serviceName: peers
  selector: { matchLabels: { app: etcd } }
  volumeClaimTemplates:
    - metadata: { name: member }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  template:
    metadata: { labels: { app: etcd } }
    spec:
      terminationGracePeriodSeconds: 3
      containers:
        - name: server
          image: local/etcd
          imagePullPolicy: Never
          command: [etcd, --pre-vote, --logger=zap, --data-dir=/volume/etcd]
          env:
            - { name: ETCD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379" }
            - { name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380" }
            - { name: ETCD_ADVERTISE_CLIENT_URLS, value: "http://$(ETCD_NAME).peers:2379" }
            - { name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(ETCD_NAME).peers:2380" }
            - name: ETCD_INITIAL_CLUSTER
              value: etcd-0=http://etcd-0.peers:2380,etcd-1=http://etcd-1.peers:2380,etcd-2=http://etcd-2.peers:2380
          volumeMounts: [{ name: member, mountPath: /volume }]
          startupProbe: { httpGet: { port: 2379, path: /version }, periodSeconds: 1, failureThreshold: 120 }
          readinessProbe: { httpGet: { port: 2379, path: /health }, periodSeconds: 1, timeoutSeconds: 3 }
          # The kubelet restarts a server that is paused for about 20 s.
          livenessProbe: { httpGet: { port: 2379, path: /version }, periodSeconds: 4, timeoutSeconds: 3, failureThreshold: 4 }
---
apiVersion: v1
kind: Service
metadata: { name: peers }
spec:
  selector: { app: etcd }
  clusterIP: None
  publishNotReadyAddresses: true
---
apiVersion: v1
kind: Service
metadata: { name: store }
spec:
  selector: { app: etcd }
  ports: [{ port: 2379 }]

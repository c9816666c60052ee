# Three Patroni members with their leader lease in the API server, and the password in a Secret.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: patroni }
spec:
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: patroni } }
  volumeClaimTemplates:
    - metadata: { name: database }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  template:
    metadata: { labels: { app: patroni, cluster-name: patroni } }
    spec:
      serviceAccountName: patroni
      terminationGracePeriodSeconds: 5
      containers:
        - name: server
          image: local/patroni
          imagePullPolicy: Never
          command: [patroni]
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: ADDRESS, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: PASSWORD, valueFrom: { secretKeyRef: { name: pg-login, key: password } } }
            - name: PATRONI_CONFIGURATION
              value: |
                name: $(POD)
                scope: patroni
                kubernetes: { namespace: $(NAMESPACE), labels: { app: patroni } }
                restapi: { listen: "0.0.0.0:8008", connect_address: "$(ADDRESS):8008" }
                postgresql:
                  listen: 0.0.0.0:5432
                  connect_address: $(ADDRESS):5432
                  data_dir: /volume/postgres
                  use_pg_rewind: true
                  basebackup: { checkpoint: fast }
                  pg_hba: [local all all trust, host all all all md5, host replication all all md5]
                  authentication:
                    superuser: { username: postgres, password: $(PASSWORD) }
                    replication: { username: standby, password: $(PASSWORD) }
                  parameters: { shared_buffers: 16MB, password_encryption: md5, wal_retrieve_retry_interval: 1s }
                bootstrap:
                  initdb: [no-sync, no-locale, encoding: UTF8]
                  dcs: { synchronous_mode: false, ttl: 20, loop_wait: 2, retry_timeout: 7 }
          volumeMounts: [{ name: database, mountPath: /volume }]
          readinessProbe: { httpGet: { port: 8008, path: /readiness }, periodSeconds: 2, timeoutSeconds: 3 }
---
apiVersion: v1
kind: Secret
metadata: { name: pg-login }
stringData: { username: postgres, password: hush-hush }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: patroni }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: patroni }
rules:
  - { apiGroups: [""], resources: [pods], verbs: [list, watch, patch] }
  - { apiGroups: [""], resources: [configmaps], verbs: [get, list, watch, create, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: patroni }
subjects: [{ kind: ServiceAccount, name: patroni }]
roleRef: { kind: Role, name: patroni, apiGroup: rbac.authorization.k8s.io }

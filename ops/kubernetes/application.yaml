# Three or more nodes of your own application on the replicated journal, here called shop. Its image
# contains /app/shop.jar, sh and curl. Requires the secret shop-admin with the admin token: see
# docs/operations/kubernetes.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop
data:
  application.conf: |
    include "pekko-raft-cluster"
    include "pekko-raft-persistence"
    pekko {
      remote.artery {
        # The pod's name in the headless Service: its IP address changes with each start.
        canonical { hostname = ${POD_NAME}".shop", port = 7400 }
        # That name may not resolve yet when the pod starts.
        bind.hostname = "0.0.0.0"
      }
      cluster {
        # The pods that are never removed by scaling down. Further pods join through them.
        seed-nodes = [
          "pekko://shop@shop-0.shop:7400", "pekko://shop@shop-1.shop:7400", "pekko://shop@shop-2.shop:7400"
        ]
      }
      # The kubelet restarts a node that was removed from the cluster.
      coordinated-shutdown.exit-jvm = on
    }
    pekko-raft {
      # On the volume of the pod: journal, snapshots and the id of the data directory.
      data-dir = "/data/journal"
      event-store.node-name = ${POD_NAME}
      # Pods share machines and networks with others, so timeouts are longer than the defaults.
      election-timeout { min = 500ms, max = 1s }
      heartbeat-interval = 100ms
      node.unreachable-after = 500ms
      http {
        host = "0.0.0.0"
        port = 8400
        admin-token-file = "/secrets/admin/token"
        probes-port = 9400
      }
    }
  # Runs before a pod stops. If the StatefulSet was scaled down and no longer includes this pod, it
  # first moves its replicas to other pods. A restarted pod keeps them, and so do all pods when the
  # StatefulSet is scaled to 0.
  pre-stop.sh: |
    api=https://kubernetes.default.svc/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/shop/scale
    account=/var/run/secrets/kubernetes.io/serviceaccount
    is_removed() {
      pods=$(curl -sf --retry 5 --max-time 10 --cacert $account/ca.crt \
          -H "Authorization: Bearer $(cat $account/token)" $api \
        | tr -d ' \n' | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p')
      [ "${pods:-0}" -gt 0 ] && [ "${POD_NAME##*-}" -ge "$pods" ]
    }
    placement() {
      curl -sf --max-time 30 -H "Authorization: Bearer $(cat /secrets/admin/token)" \
          -d "{\"node\": \"$POD_NAME\"}" http://127.0.0.1:8400/raft/placement/$1
    }
    is_drained() { placement drain | grep -v '"draining"' | grep -q '"drained"'; }
    while is_removed && ! is_drained; do draining=yes; sleep 2; done
    # If the StatefulSet was scaled up again meanwhile, the pod returns and needs its replicas.
    [ -z "$draining" ] || is_removed || placement undrain > /dev/null
    # Meanwhile, the pod leaves the Service of the clients.
    sleep 5
---
# Lets pre-stop.sh read the number of pods that the StatefulSet should have.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [shop]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shop
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: shop }
subjects:
  - { kind: ServiceAccount, name: shop }
---
# Nodes find each other by this Service, also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: shop
  labels: { app: shop }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports:
    - { name: nodes, port: 7400 }
    - { name: peers, port: 7450 }
    - { name: http, port: 8400 }
    - { name: probes, port: 9400 }
---
# For clients: the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: shop-client
  labels: { app: shop }
spec:
  selector: { app: shop }
  ports:
    - { name: http, port: 8400 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: shop }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop
  replicas: 3
  # Entities start for the first time when three nodes are running. With OrderedReady the first pod
  # would never become ready, and the second one would never start.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 30
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      serviceAccountName: shop
      # Long enough to move the replicas of a pod to other pods.
      terminationGracePeriodSeconds: 3600
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: shop }
      containers:
        - name: shop
          image: registry.example.com/shop:1.0.0
          command:
            - java
            - -XX:MaxRAMPercentage=60
            - -XX:+ExitOnOutOfMemoryError
            - -Dconfig.file=/config/application.conf
            - -jar
            - /app/shop.jar
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # Otherwise glibc keeps the memory that RocksDB has freed, for each thread.
            - { name: MALLOC_ARENA_MAX, value: "2" }
          ports:
            - { name: nodes, containerPort: 7400 }
            - { name: peers, containerPort: 7450 }
            - { name: http, containerPort: 8400 }
            - { name: probes, containerPort: 9400 }
          # It waits for a day, because a restart does not help a group that needs an operator.
          startupProbe:
            httpGet: { path: /health/started, port: probes }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 43200
          readinessProbe:
            httpGet: { path: /health/ready, port: probes }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          livenessProbe:
            httpGet: { path: /health/alive, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
          lifecycle:
            preStop:
              exec: { command: [sh, /config/pre-stop.sh] }
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /config, readOnly: true }
            - { name: admin, mountPath: /secrets/admin, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: shop }
        - name: admin
          secret: { secretName: shop-admin, defaultMode: 0440 }
        - name: tmp
          emptyDir: { sizeLimit: 256Mi }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOncePod]
        resources:
          requests: { storage: 20Gi }

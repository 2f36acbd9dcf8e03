# Three nodes of Pekko Raft. Requires an image and the secrets pekko-raft-tls and pekko-raft-admin: see
# docs/operations/kubernetes.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: pekko-raft
data:
  node.conf: |
    pekko-raft {
      # Pods share machines and networks with others, so timeouts are longer than the defaults.
      election-timeout { min = 500ms, max = 1s }
      heartbeat-interval = 100ms
      http {
        admin-token-file = "/secrets/admin/token"
        probes-port = 9401
      }
      tls {
        certificate = "/secrets/tls/"${POD_NAME}".crt"
        private-key = "/secrets/tls/"${POD_NAME}".key"
        authority = "/secrets/tls/ca.crt"
      }
      monitoring.metrics = micrometer
    }
---
# Nodes find each other by this Service. It includes pods that are not ready, because none is ready alone.
apiVersion: v1
kind: Service
metadata:
  name: pekko-raft
  labels: { app: pekko-raft }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: pekko-raft }
  ports:
    - { name: nodes, port: 7401 }
    - { name: peers, port: 7451 }
    - { name: https, port: 8401 }
    - { name: probes, port: 9401 }
---
# For clients: the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: pekko-raft-client
  labels: { app: pekko-raft }
spec:
  selector: { app: pekko-raft }
  ports:
    - { name: https, port: 8401 }
---
# Kubernetes drains no second node while one is down.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pekko-raft
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: pekko-raft }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: pekko-raft
spec:
  serviceName: pekko-raft
  replicas: 3
  # No pod becomes ready alone, so all start at once.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  # A new version that fails on old data does so within this time, before the next pod is replaced.
  minReadySeconds: 30
  # A peer that loses its disk has to be replaced: see docs/operations/failures.md.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: { app: pekko-raft }
  template:
    metadata:
      labels: { app: pekko-raft }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9401"
        prometheus.io/path: /metrics
    spec:
      # Enough for the preStop pause, the leadership transfer and the rest of the shutdown.
      terminationGracePeriodSeconds: 60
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
                matchLabels: { app: pekko-raft }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: pekko-raft }
      containers:
        - name: node
          image: registry.example.com/pekko-raft:0.1.0
          command:
            - java
            - -XX:MaxRAMPercentage=60
            - -XX:+ExitOnOutOfMemoryError
            - -Dlogback.configurationFile=/app/logback-json.xml
            - -jar
            - /app/pekko-raft.jar
            - node
            - --id
            - $(POD_NAME)
            - --cluster
            - pekko-raft-0=pekko-raft-0.pekko-raft:7401,pekko-raft-1=pekko-raft-1.pekko-raft:7401,pekko-raft-2=pekko-raft-2.pekko-raft:7401
            - --http
            - 0.0.0.0:8401
            - --data
            - /data/journal
            - --config
            - /config/node.conf
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: nodes, containerPort: 7401 }
            - { name: peers, containerPort: 7451 }
            - { name: https, containerPort: 8401 }
            - { name: probes, containerPort: 9401 }
          # Succeeds when the peer has caught up, even if no quorum is reachable. It waits for a day,
          # because a restart does not help a group that needs an operator, and stops the healthy groups.
          startupProbe:
            httpGet: { path: /health/started, port: probes }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 43200
          # The peer has caught up and knows its leader. An election ends before three checks fail.
          readinessProbe:
            httpGet: { path: /health/ready, port: probes }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # The peer handles messages. A long garbage collection does not restart the pod.
          livenessProbe:
            httpGet: { path: /health/alive, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # Waits until the pod is out of the Service. Then the node gets SIGTERM and transfers leadership.
              exec: { command: [sleep, "5"] }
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
            - { name: tls, mountPath: /secrets/tls, readOnly: true }
            - { name: admin, mountPath: /secrets/admin, readOnly: true }
            # Netty's native library is unpacked here.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: pekko-raft }
        - name: tls
          secret: { secretName: pekko-raft-tls, defaultMode: 0440 }
        - name: admin
          secret: { secretName: pekko-raft-admin, defaultMode: 0440 }
        - name: tmp
          emptyDir: { sizeLimit: 256Mi }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        # A local disk, or a network disk with a fast sync; not NFS.
        accessModes: [ReadWriteOncePod]
        resources:
          requests: { storage: 20Gi }

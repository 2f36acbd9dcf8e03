# The reference application (samples/) on three or more pods with a volume each. samples/Dockerfile
# builds its image, which has sh, curl, the jars in /app, and the command line in /tool. Requires the
# secrets shop-admin, shop-archive and shop-tls: see docs/operations/deployment.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop
data:
  application.conf: |
    include required(classpath("application.conf"))
    include classpath("pekko-raft-tls")
    NODE = 0 # The sample numbers its nodes only to run them on one machine.
    shop { host = "0.0.0.0", port = 8100 }
    # A short name such as shop-0.shop is looked up on the Internet while its pod is missing.
    DOMAIN = "shop."${NAMESPACE}".svc.cluster.local"
    pekko {
      # HOST may not resolve yet when the pod starts.
      remote.artery { canonical { hostname = ${HOST}, port = 7400 }, bind.hostname = "0.0.0.0" }
      management.http { hostname = ${HOST}, port = 7600, bind-hostname = "0.0.0.0" }
      # Cluster Bootstrap asks the pods that are never removed by scaling down.
      discovery.config.services.shop.endpoints = [
        { host = "shop-0."${DOMAIN}, port = 7600 }
        { host = "shop-1."${DOMAIN}, port = 7600 }
        { host = "shop-2."${DOMAIN}, port = 7600 }
      ]
      cluster {
        roles = [${?STORE_ROLE}, ${?APPLICATION_ROLE}]
        sharding.role = application
        singleton.role = application
      }
    }
    pekko-raft {
      data-dir = "/data/journal"
      placement { role = store, node-name = ${POD_NAME}, zone = ${?ZONE} }
      # Pods share machines and networks with others, so timeouts are longer than the defaults.
      election-timeout { min = 500ms, max = 1s }
      heartbeat-interval = 100ms
      node.unreachable-after = 500ms
      tls {
        certificate = "/secrets/tls/tls.crt"
        private-key = "/secrets/tls/tls.key"
        authority = "/secrets/tls/ca.crt"
        http = off
      }
      # Only for pre-stop.sh and `kubectl port-forward`.
      http { host = "127.0.0.1", port = 8400, admin-token-file = "/secrets/admin/token" }
    }
  # A pod's name gets a new IP address with each start. The system property for the second setting
  # has no effect, because the JDK's own security properties take precedence.
  java.security: |
    networkaddress.cache.ttl=1
    networkaddress.cache.negative.ttl=1
  # Runs its arguments, unless the pod needs a zone and has none. The first three pods need no zone,
  # because each of them then has a replica of every group.
  require-zone.sh: |
    if [ -z "$ZONE" ] && [ "${POD_NAME##*-}" -ge 3 ]; then
      echo "$POD_NAME does not start without a zone, because two replicas of a group could share one." \
        "Kubernetes 1.35 and later give each pod the label topology.kubernetes.io/zone. With an older" \
        "version, keep three pods, or turn on the feature gate PodTopologyLabelsAdmission and delete all pods, one at a time." >&2
      exit 1
    fi
    exec "$@"
  # Runs before a pod stops. If the StatefulSet was scaled down and no longer includes this pod, it
  # first moves its replicas to other pods. A restarted pod keeps them, and waits while a quorum
  # needs it. No pod waits when the StatefulSet is deleted or scaled to 0.
  pre-stop.sh: |
    api=https://kubernetes.default.svc/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/shop/scale
    account=/var/run/secrets/kubernetes.io/serviceaccount
    has_pods() {
      pods=$(curl -sf --retry 5 --max-time 10 --cacert $account/ca.crt \
          -H "Authorization: Bearer $(cat $account/token)" $api \
        | tr -d ' \n' | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p')
      [ "${pods:-0}" -gt 0 ]
    }
    is_removed() { has_pods && [ "${POD_NAME##*-}" -ge "$pods" ]; }
    get() { curl -sf --max-time 30 http://127.0.0.1:8400/$1; }
    # A pod that stays unready for 15 rounds may be cut off, and then takes all others for down.
    # A shorter time proves nothing: the failure of another pod causes elections.
    is_needed() {
      if get health/ready > /dev/null; then unready=0; else unready=$((${unready:-0} + 1)); fi
      [ $unready -le 15 ] && ! get raft/may-stop | grep -q '"mayStop" *: *true'
    }
    placement() {
      curl -sf --max-time 30 -H "Authorization: Bearer $(cat /secrets/admin/token)" \
          -d "{\"node\": \"$POD_NAME\"}" http://127.0.0.1:8400/raft/placement/$1
    }
    is_drained() { placement drain | grep -v '"draining"' | grep -q '"drained"'; }
    while is_removed && ! is_drained; do draining=yes; sleep 2; done
    # If the StatefulSet was scaled up again meanwhile, the pod returns and needs its replicas.
    [ -z "$draining" ] || is_removed || placement undrain > /dev/null
    # A rollout stops a pod even while a pod with a lower number is down.
    while has_pods && is_needed; do sleep 2; done
    # Meanwhile, the pod leaves the Service of the clients.
    sleep 5
---
# Lets pre-stop.sh read the number of pods that the StatefulSet should have. All pods use this
# account, so that one role can give them access to the archive.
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
    - { name: management, port: 7600 }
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
    - { name: http, port: 8100 }
---
# The shop's own routes have no authentication, so only the pods named here may connect. Probes and
# `kubectl port-forward` are not affected.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop
spec:
  podSelector:
    matchExpressions: [{ key: app, operator: In, values: [shop, shop-app] }]
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchExpressions: [{ key: app, operator: In, values: [shop, shop-app] }]
      ports: [{ port: 7400 }, { port: 7450 }, { port: 7600 }]
    - from:
        - podSelector:
            matchLabels: { shop-client: "true" }
      ports: [{ port: 8100 }]
    - from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: monitoring }
      ports: [{ port: 7600 }]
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
  # The event store starts for the first time when three nodes are running. With OrderedReady the first pod
  # would never become ready, and the second one would never start.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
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
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: shop }
      containers:
        - name: shop
          image: registry.example.com/shop:1.0.0
          command:
            - sh
            - /config/require-zone.sh
            - java
            # Leaves room for RocksDB and the JVM: see docs/operations/deployment.md.
            - -XX:MaxRAMPercentage=45
            - -XX:+ExitOnOutOfMemoryError
            - -Dconfig.file=/config/application.conf
            - -Djava.security.properties=/config/java.security
            # The class path and the AOT cache: see samples/Dockerfile.
            - "@/app/shop.options"
            - shop.Shop
          # ARCHIVE, the location of the continuous archive, and the variables of the AWS SDK.
          envFrom:
            - secretRef: { name: shop-archive }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - { name: HOST, value: $(POD_NAME).shop.$(NAMESPACE).svc.cluster.local }
            - { name: STORE_ROLE, value: store }
            - { name: APPLICATION_ROLE, value: application }
            # Otherwise glibc keeps the memory that RocksDB has freed, for each thread.
            - { name: MALLOC_ARENA_MAX, value: "2" }
          ports:
            - { name: nodes, containerPort: 7400 }
            - { name: peers, containerPort: 7450 }
            - { name: http, containerPort: 8100 }
            - { name: management, containerPort: 7600 }
          # It waits for a day, because a restart does not help a group that needs an operator.
          startupProbe:
            httpGet: { path: /startup, port: management }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 43200
          readinessProbe:
            httpGet: { path: /ready, port: management }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          livenessProbe:
            httpGet: { path: /alive, port: management }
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
            - { name: tls, mountPath: /secrets/tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: shop }
        - name: admin
          secret: { secretName: shop-admin, defaultMode: 0440 }
        - name: tls
          secret: { secretName: shop-tls, defaultMode: 0440 }
        - name: tmp
          emptyDir: { sizeLimit: 256Mi }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOncePod]
        resources:
          requests: { storage: 20Gi }
---
# The restore drill: see docs/operations/backup.md. It reads only the archive, and stores its result
# there, so that no pod of the cluster gets restored data.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: shop-drill
spec:
  schedule: "30 2 * * *"
  concurrencyPolicy: Forbid
  # A finished pod keeps its volume, which has restored data if the pod was killed.
  successfulJobsHistoryLimit: 0
  jobTemplate:
    spec:
      # A repetition could pass with an older base backup, and end the alert before anybody saw it.
      backoffLimit: 0
      activeDeadlineSeconds: 79200
      ttlSecondsAfterFinished: 86400
      template:
        metadata:
          labels: { app: shop-drill }
        spec:
          serviceAccountName: shop
          restartPolicy: Never
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: drill
              image: registry.example.com/shop:1.0.0
              command: [java, -XX:MaxRAMPercentage=45, -XX:+ExitOnOutOfMemoryError, -jar, /tool/pekko-raft.jar]
              args: [backup, verify, --restore, --scratch-dir=/scratch, $(ARCHIVE)]
              envFrom:
                - secretRef: { name: shop-archive }
              env:
                - { name: MALLOC_ARENA_MAX, value: "2" }
              resources:
                requests: { cpu: "1", memory: 1Gi }
                limits: { memory: 1Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: scratch, mountPath: /scratch }
                - { name: tmp, mountPath: /tmp }
          volumes:
            # It must hold the largest event group. Kubernetes deletes it with the pod.
            - name: scratch
              ephemeral:
                volumeClaimTemplate:
                  spec:
                    accessModes: [ReadWriteOncePod]
                    resources:
                      requests: { storage: 20Gi }
            - name: tmp
              emptyDir: { sizeLimit: 256Mi }

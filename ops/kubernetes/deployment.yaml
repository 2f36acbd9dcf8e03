# The application's pods without volumes. Part of kustomization.yaml.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-app
spec:
  replicas: 2
  selector:
    matchLabels: { app: shop-app }
  template:
    metadata:
      labels: { app: shop-app }
    spec:
      serviceAccountName: shop
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: shop
          image: registry.example.com/shop:1.0.0
          command:
            - java
            # Beyond its heap, the JVM needs about 350 MiB of the limit.
            - -XX:MaxRAMPercentage=50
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
            - name: HOST
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: APPLICATION_ROLE, value: application }
          ports:
            - { name: nodes, containerPort: 7400 }
            - { name: peers, containerPort: 7450 }
            - { name: http, containerPort: 8100 }
            - { name: management, containerPort: 7600 }
          readinessProbe:
            httpGet: { path: /ready, port: management }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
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

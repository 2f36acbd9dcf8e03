# A standby for disaster recovery, or for another number of groups: see
# docs/operations/disaster-recovery.md. Each pod follows the archive of the running cluster on its
# own volume, and starts the application when the standby is promoted. Requires the secret
# shop-standby, and the command line as /tool/pekko-raft.jar in the image.
# For a planned failover, run `pekko-raft ctl close` on the running cluster before the promotion.
# Stopping its pods does not close it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../application.yaml]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: shop }
      spec:
        template:
          spec:
            initContainers:
              # It ends at once on a volume that it has finished, so a restart of the pod is safe.
              - name: standby
                image: registry.example.com/shop:1.0.0
                command:
                  - sh
                  - /config/require-zone.sh
                  - java
                  - -XX:MaxRAMPercentage=45
                  - -XX:+ExitOnOutOfMemoryError
                  - -jar
                  - /tool/pekko-raft.jar
                args:
                  - backup
                  - restore
                  - $(SOURCE)
                  - /data/journal
                  - --follow
                  # As many as the StatefulSet has pods.
                  - --nodes=3
                  - --node=$(POD_NAME)
                  - --zone=$(ZONE)
                # SOURCE, the archive of the running cluster, and the variables of the AWS SDK.
                envFrom:
                  - secretRef: { name: shop-standby }
                env:
                  - name: POD_NAME
                    valueFrom: { fieldRef: { fieldPath: metadata.name } }
                  - name: ZONE
                    valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
                  - { name: MALLOC_ARENA_MAX, value: "2" }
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
                  - { name: tmp, mountPath: /tmp }

# The variant in which the application stays a Deployment: `kubectl apply -k ops/kubernetes`. The
# three pods of the StatefulSet then only store the data.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [application.yaml, deployment.yaml]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: shop }
      spec:
        template:
          spec:
            containers:
              - name: shop
                env: [{ name: APPLICATION_ROLE, $patch: delete }]
  - patch: |
      apiVersion: v1
      kind: Service
      metadata: { name: shop-client }
      spec:
        selector: { app: shop-app }

# A gateway of three replicas, each with a volume for its queues. Applications send OTLP to
# alloy-gateway.alloy:4317 or :4318. The replicas form a cluster, so that one of them reads the events.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: alloy-gateway
  namespace: alloy
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: alloy-gateway
rules:
  - apiGroups: [""]
    resources: [pods, events]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: alloy-gateway
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: alloy-gateway}
subjects:
  - {kind: ServiceAccount, name: alloy-gateway, namespace: alloy}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: alloy-gateway
  namespace: alloy
data:
  config.alloy: |
    otelcol.receiver.otlp "applications" {
      grpc { }

      http { }

      output {
        metrics = [otelcol.processor.k8sattributes.pods.input]
        logs    = [otelcol.processor.k8sattributes.pods.input]
        traces  = [otelcol.processor.k8sattributes.pods.input]
      }
    }

    otelcol.processor.k8sattributes "pods" {
      wait_for_metadata = true

      output {
        metrics = [otelcol.exporter.otlphttp.backend.input]
        logs    = [otelcol.exporter.otlphttp.backend.input]
        traces  = [otelcol.exporter.otlphttp.backend.input]
      }
    }

    otelcol.exporter.otlphttp "backend" {
      client {
        endpoint = sys.env("OTLP_URL")
      }
    }

    loki.source.kubernetes_events "cluster" {
      forward_to = [loki.write.backend.receiver]

      clustering {
        enabled = true
      }
    }

    loki.write "backend" {
      endpoint {
        url = sys.env("LOGS_URL")
      }
    }
---
apiVersion: v1
kind: Service
metadata:
  name: alloy-gateway
  namespace: alloy
spec:
  selector: {app.kubernetes.io/name: alloy-gateway}
  ports:
    - {name: otlp-grpc, port: 4317}
    - {name: otlp-http, port: 4318}
---
# The replicas find each other through this name, also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: alloy-gateway-peers
  namespace: alloy
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: alloy-gateway}
  ports:
    - {name: http, port: 12345}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: alloy-gateway
  namespace: alloy
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: alloy-gateway}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: alloy-gateway
  namespace: alloy
spec:
  replicas: 3
  serviceName: alloy-gateway-peers
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: alloy-gateway}
  template:
    metadata:
      labels: {app.kubernetes.io/name: alloy-gateway}
    spec:
      serviceAccountName: alloy-gateway
      securityContext:
        runAsUser: 473
        runAsGroup: 473
        runAsNonRoot: true
        fsGroup: 473
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: alloy
          image: registry.example.com/alloy:latest
          args:
            - run
            - /etc/alloy/config.alloy
            - --storage.path=/var/lib/alloy/data
            - --server.http.listen-addr=0.0.0.0:12345
            - --cluster.enabled=true
            - --cluster.join-addresses=alloy-gateway-peers
          envFrom:
            - secretRef: {name: backends}
          ports:
            - {name: http, containerPort: 12345}
            - {name: otlp-grpc, containerPort: 4317}
            - {name: otlp-http, containerPort: 4318}
          readinessProbe:
            httpGet: {path: /-/ready, port: http}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/alloy, readOnly: true}
            - {name: data, mountPath: /var/lib/alloy/data}
      volumes:
        - name: config
          configMap: {name: alloy-gateway}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}

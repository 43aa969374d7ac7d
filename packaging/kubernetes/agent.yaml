# An agent on each node. It reads the log files of the node's pods, and scrapes those that have the
# annotation prometheus.io/scrape: "true". Its queues and positions are in /var/lib/alloy on the node.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: alloy-agent
  namespace: alloy
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: alloy-agent
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: alloy-agent
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: alloy-agent}
subjects:
  - {kind: ServiceAccount, name: alloy-agent, namespace: alloy}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: alloy-agent
  namespace: alloy
data:
  config.alloy: |
    discovery.kubernetes "pods" {
      role = "pod"

      selectors {
        role  = "pod"
        field = "spec.nodeName=" + sys.env("NODE_NAME")
      }
    }

    discovery.relabel "named" {
      targets = discovery.kubernetes.pods.targets

      rule {
        source_labels = ["__meta_kubernetes_namespace"]
        target_label  = "namespace"
      }

      rule {
        source_labels = ["__meta_kubernetes_pod_name"]
        target_label  = "pod"
      }

      rule {
        source_labels = ["__meta_kubernetes_pod_container_name"]
        target_label  = "container"
      }
    }

    discovery.relabel "annotated" {
      targets = discovery.relabel.named.output

      rule {
        action        = "keep"
        source_labels = ["__meta_kubernetes_pod_annotation_prometheus_io_scrape", "__meta_kubernetes_pod_phase"]
        regex         = "true;Running"
      }

      // Only the declared port that the annotation names is scraped.
      rule {
        action        = "keepequal"
        source_labels = ["__meta_kubernetes_pod_annotation_prometheus_io_port"]
        target_label  = "__meta_kubernetes_pod_container_port_number"
      }
    }

    prometheus.scrape "pods" {
      targets    = discovery.relabel.annotated.output
      forward_to = [prometheus.remote_write.backend.receiver]
    }

    prometheus.remote_write "backend" {
      endpoint {
        url = sys.env("METRICS_URL")
      }
    }

    discovery.relabel "log_files" {
      targets = discovery.relabel.named.output

      rule {
        source_labels = ["__meta_kubernetes_pod_uid", "container"]
        separator     = "/"
        target_label  = "__path__"
        replacement   = "/var/log/pods/*$1/*.log"
      }

      // The folder of a static pod has a hash in place of the uid. Any pod can set the annotation,
      // so the path also has the pod's own namespace and name.
      rule {
        source_labels = ["namespace", "pod", "__meta_kubernetes_pod_annotation_kubernetes_io_config_mirror", "container"]
        separator     = "_"
        regex         = "([^_]+_[^_]+_[0-9a-f-]+)_([^_]+)"
        target_label  = "__path__"
        replacement   = "/var/log/pods/$1/$2/*.log"
      }

      // A container with several ports is several targets, but has one log.
      rule {
        action = "labelkeep"
        regex  = "__path__|namespace|pod|container"
      }
    }

    local.file_match "pods" {
      path_targets = discovery.relabel.log_files.output
    }

    loki.source.file "pods" {
      targets    = local.file_match.pods.targets
      forward_to = [loki.process.pods.receiver]
    }

    loki.process "pods" {
      forward_to = [loki.write.backend.receiver]

      stage.cri { }
    }

    loki.write "backend" {
      endpoint {
        url = sys.env("LOGS_URL")
      }
    }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: alloy-agent
  namespace: alloy
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: alloy-agent}
  template:
    metadata:
      labels: {app.kubernetes.io/name: alloy-agent}
    spec:
      serviceAccountName: alloy-agent
      tolerations:
        - {operator: Exists, effect: NoSchedule}
      containers:
        - name: alloy
          image: registry.example.com/alloy:latest
          args:
            - run
            - /etc/alloy/config.alloy
            - --storage.path=/var/lib/alloy/data
            - --server.http.listen-addr=0.0.0.0:12345
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          envFrom:
            - secretRef: {name: backends}
          ports:
            - {name: http, containerPort: 12345}
          readinessProbe:
            httpGet: {path: /-/ready, port: http}
          resources:
            requests: {cpu: 20m, memory: 64Mi}
            limits: {memory: 256Mi}
          # The log files belong to root, so the agent is root, but without capabilities.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/alloy, readOnly: true}
            # This hides the image's folder, which only the user 473 could enter.
            - {name: data, mountPath: /var/lib/alloy}
            - {name: logs, mountPath: /var/log/pods, readOnly: true}
      volumes:
        - name: config
          configMap: {name: alloy-agent}
        - name: data
          hostPath: {path: /var/lib/alloy, type: DirectoryOrCreate}
        - name: logs
          hostPath: {path: /var/log/pods}

# The namespace of the agents and the gateway, and the addresses of your backends. Apply it first.
apiVersion: v1
kind: Namespace
metadata:
  name: alloy
  labels:
    # The agent mounts folders of its node.
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: Secret
metadata:
  name: backends
  namespace: alloy
stringData:
  METRICS_URL: https://mimir.example.com/api/v1/push
  LOGS_URL: https://loki.example.com/loki/api/v1/push
  OTLP_URL: https://otlp.example.com

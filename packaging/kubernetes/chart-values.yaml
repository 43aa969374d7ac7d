# Values for Grafana's Helm chart, to use beside your own:
#
#   helm upgrade --install alloy grafana/alloy -f chart-values.yaml -f your-values.yaml
image:
  registry: registry.example.com
  repository: alloy
  tag: YOUR_TAG

alloy:
  # The chart's default, /tmp/alloy, is lost with the container, and all that is queued with it.
  storagePath: /var/lib/alloy/data
  mounts:
    extra:
      - {name: data, mountPath: /var/lib/alloy}
  resources:
    requests: {cpu: 20m, memory: 64Mi}
    limits: {memory: 512Mi}

controller:
  # This suits the chart's default, a DaemonSet. Two installations on a node need different paths.
  volumes:
    extra:
      - name: data
        hostPath: {path: /var/lib/alloy, type: DirectoryOrCreate}
  # For `type: statefulset`, replace `volumes` by this:
  # volumeClaimTemplates:
  #   - metadata: {name: data}
  #     spec:
  #       accessModes: [ReadWriteOnce]
  #       resources:
  #         requests: {storage: 10Gi}

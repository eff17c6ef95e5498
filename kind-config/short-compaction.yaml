# The API server compacts etcd every 30 seconds (default: 5 minutes), so a watch that was
# disconnected for a minute cannot resume.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    apiServer:
      extraArgs:
        etcd-compaction-interval: 30s

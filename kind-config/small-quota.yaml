# etcd rejects writes at 32 MiB (default: 2 GiB), to test a cluster whose database is full.
# Compaction and defragmentation free the space again.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    etcd:
      local:
        extraArgs:
          quota-backend-bytes: "33554432"

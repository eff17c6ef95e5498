# The API server prints an audit log (`kubectl -n kube-system logs kube-apiserver-...`). It allows
# only 20 concurrent reads and 10 writes (default: 400 and 200), so that API Priority and
# Fairness takes effect.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - role: control-plane
    extraMounts:
      # Relative to the working directory of kind or kab, which must be the repository root.
      - hostPath: kind-config/audit-policy.yaml
        containerPath: /etc/kubernetes/audit-policy.yaml
        readOnly: true
kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    apiServer:
      extraArgs:
        audit-policy-file: /etc/kubernetes/audit-policy.yaml
        audit-log-path: "-"
        max-requests-inflight: "20"
        max-mutating-requests-inflight: "10"
      extraVolumes:
        - name: audit-policy
          hostPath: /etc/kubernetes/audit-policy.yaml
          mountPath: /etc/kubernetes/audit-policy.yaml
          readOnly: true
          pathType: File

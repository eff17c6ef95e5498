# The permissions of `kab inspect`. It lists what it could not see without one of them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kab-inspect
rules:
  - { nonResourceURLs: [/metrics], verbs: [get] }
  - { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, list] }
  - apiGroups: [admissionregistration.k8s.io]
    resources:
      - mutatingwebhookconfigurations
      - validatingwebhookconfigurations
      - validatingadmissionpolicies
      - validatingadmissionpolicybindings
    verbs: [list]
  - { apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles, clusterrolebindings], verbs: [list] }
  - { apiGroups: [apiregistration.k8s.io], resources: [apiservices], verbs: [get] }
  - { apiGroups: [flowcontrol.apiserver.k8s.io], resources: [flowschemas, prioritylevelconfigurations], verbs: [list] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list] }
  - { apiGroups: [""], resources: [services], verbs: [get] }
  - { apiGroups: [""], resources: [resourcequotas], verbs: [list] }
  # For finalizers, owner references and the API server's memory limit. RBAC cannot limit a role to metadata.
  - { apiGroups: [""], resources: [configmaps, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, serviceaccounts, services], verbs: [list] }
  - { apiGroups: ["apps"], resources: [daemonsets, deployments, replicasets, statefulsets], verbs: [list] }
  - { apiGroups: ["batch"], resources: [cronjobs, jobs], verbs: [list] }
  - { apiGroups: ["shop.example.com"], resources: [orders], verbs: [get, list, watch] }

# The webhook that gives each namespace a budget for writes. It needs no permission in the cluster.
# docs/update-loops.md has the commands that fill in the image, and create the Secret with the certificate.
apiVersion: v1
kind: Namespace
metadata: { name: write-budget, labels: { pod-security.kubernetes.io/enforce: restricted } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: write-budget, namespace: write-budget }
data:
  # Each replica gives this budget to each namespace.
  webhook.json: |
    {
      "budget": { "bytesPerSecond": 25000, "burstBytes": 3000000 },
      "certificate": "/etc/kab-tls/tls.crt",
      "key": "/etc/kab-tls/tls.key",
      "listen": "0.0.0.0:8443"
    }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: write-budget, namespace: write-budget }
spec:
  replicas: 2
  selector: &pods { matchLabels: { app.kubernetes.io/name: write-budget } }
  template:
    metadata: { labels: { app.kubernetes.io/name: write-budget } }
    spec:
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      topologySpreadConstraints:
        - { topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: *pods }
      containers:
        - name: webhook
          image: "{image}"
          args: [app, webhook, --config, /etc/kab/webhook.json]
          ports: [{ name: https, containerPort: 8443 }]
          readinessProbe: { tcpSocket: { port: https }, periodSeconds: 2 }
          # The Service still sends requests to a pod for a moment after its deletion.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          resources: { requests: { cpu: 100m, memory: 64Mi } }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: config, mountPath: /etc/kab }, { name: tls, mountPath: /etc/kab-tls }]
      volumes:
        - { name: config, configMap: { name: write-budget } }
        - { name: tls, secret: { secretName: write-budget } }
---
apiVersion: v1
kind: Service
metadata: { name: write-budget, namespace: write-budget }
spec:
  selector: { app.kubernetes.io/name: write-budget }
  ports: [{ port: 443, targetPort: https }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: write-budget, namespace: write-budget }
spec:
  selector: { matchLabels: { app.kubernetes.io/name: write-budget } }
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow

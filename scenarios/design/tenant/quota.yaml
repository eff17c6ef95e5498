# Apply this in the namespace of each tenant. docs/design.md shows how to choose the number.
apiVersion: v1
kind: ResourceQuota
metadata: { name: orders }
spec:
  hard: { count/orders.shop.example.com: "20000" }

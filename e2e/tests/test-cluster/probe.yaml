# Two probes on different nodes. Each has a DNS name and a volume, and they share the Service
# probe-any.
apiVersion: v1
kind: Service
metadata: {name: probe}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: probe}
  ports: [{name: probe, port: 8080}]
---
apiVersion: v1
kind: Service
metadata: {name: probe-any}
spec:
  selector: {app: probe}
  ports: [{name: probe, port: 8080}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: probe}
spec:
  serviceName: probe
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: probe}}
  template:
    metadata: {labels: {app: probe}}
    spec:
      # The program does not handle SIGTERM.
      terminationGracePeriodSeconds: 0
      automountServiceAccountToken: false
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        labelSelector: {matchLabels: {app: probe}}
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: probe
        image: leat.dev/probe:test
        imagePullPolicy: Never
        securityContext:
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
          readOnlyRootFilesystem: true
        readinessProbe:
          tcpSocket: {port: 8080}
          periodSeconds: 1
        resources:
          requests: {cpu: 10m, memory: 16Mi}
        volumeMounts:
        - {name: data, mountPath: /data}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 1Gi}}

apiVersion: v1
data:
  node.json: |-
    {
      "format": 1,
      "statefulSet": "clicks-stream",
      "dataDir": "/data",
      "tlsDir": "/etc/leat/node-secret",
      "encryptionKeyFile": "/etc/leat/node-secret/encryption.keys",
      "memory": {
        "tail": 64,
        "reads": 64
      }
    }
kind: ConfigMap
metadata:
  annotations:
    leat.dev/applied: f801b251
  labels:
    app.kubernetes.io/component: stream
    app.kubernetes.io/instance: clicks-stream
    app.kubernetes.io/managed-by: leat-operator
    app.kubernetes.io/name: leat
  name: clicks-stream
  namespace: shop
  ownerReferences:
  - apiVersion: leat.dev/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Stream
    name: clicks
    uid: uid-1
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  annotations:
    leat.dev/applied: ae6ecb59
  labels:
    app.kubernetes.io/component: stream
    app.kubernetes.io/instance: clicks-stream
    app.kubernetes.io/managed-by: leat-operator
    app.kubernetes.io/name: leat
  name: clicks-stream
  namespace: shop
  ownerReferences:
  - apiVersion: leat.dev/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Stream
    name: clicks
    uid: uid-1
spec:
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: leat-system
      podSelector:
        matchLabels:
          app.kubernetes.io/name: leat
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: delivery
          app.kubernetes.io/name: leat
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: analytics
          app.kubernetes.io/name: leat
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: video
          app.kubernetes.io/name: leat
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: stream
          app.kubernetes.io/instance: clicks-stream
          app.kubernetes.io/name: leat
    ports:
    - port: 7400
  - ports:
    - port: 8080
  podSelector:
    matchLabels:
      app.kubernetes.io/component: stream
      app.kubernetes.io/instance: clicks-stream
      app.kubernetes.io/name: leat
  policyTypes:
  - Ingress
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  annotations:
    leat.dev/applied: 5a52b3c8
  labels:
    app.kubernetes.io/component: stream
    app.kubernetes.io/instance: clicks-stream
    app.kubernetes.io/managed-by: leat-operator
    app.kubernetes.io/name: leat
  name: clicks-stream
  namespace: shop
  ownerReferences:
  - apiVersion: leat.dev/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Stream
    name: clicks
    uid: uid-1
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: stream
      app.kubernetes.io/instance: clicks-stream
      app.kubernetes.io/name: leat
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  annotations:
    leat.dev/applied: 9608a072
  labels:
    app.kubernetes.io/component: stream
    app.kubernetes.io/instance: clicks-stream
    app.kubernetes.io/managed-by: leat-operator
    app.kubernetes.io/name: leat
  name: clicks-stream
  namespace: shop
  ownerReferences:
  - apiVersion: leat.dev/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Stream
    name: clicks
    uid: uid-1
rules:
- apiGroups:
  - leat.dev
  resources:
  - streams
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  annotations:
    leat.dev/applied: '05868827'
  labels:
    app.kubernetes.io/component: stream
    app.kubernetes.io/instance: clicks-stream
    app.kubernetes.io/managed-by: leat-operator
    app.kubernetes.io/name: leat
  name: clicks-stream
  namespace: shop
  ownerReferences:
  - apiVersion: leat.dev/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Stream
    name: clicks
    uid: uid-1
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: clicks-stream
subjects:
- kind: ServiceAccount
  name: clicks-stream
  namespace: shop
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    leat.dev/applied: 998b8f03
  labels:
    app.kubernetes.io/component: stream
    app.kubernetes.io/instance: clicks-stream
    app.kubernetes.io/managed-by: leat-operator
    app.kubernetes.io/name: leat
  name: clicks-stream
  namespace: shop
  ownerReferences:
  - apiVersion: leat.dev/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Stream
    name: clicks
    uid: uid-1
spec:
  clusterIP: None
  ports:
  - name: wire
    port: 7400
  - name: admin
    port: 8080
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: stream
    app.kubernetes.io/instance: clicks-stream
    app.kubernetes.io/name: leat
---
apiVersion: v1
kind: ServiceAccount
metadata:
  annotations:
    leat.dev/applied: 6b0dd3c1
  labels:
    app.kubernetes.io/component: stream
    app.kubernetes.io/instance: clicks-stream
    app.kubernetes.io/managed-by: leat-operator
    app.kubernetes.io/name: leat
  name: clicks-stream
  namespace: shop
  ownerReferences:
  - apiVersion: leat.dev/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Stream
    name: clicks
    uid: uid-1
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    leat.dev/applied: bd3eb1eb
  labels:
    app.kubernetes.io/component: stream
    app.kubernetes.io/instance: clicks-stream
    app.kubernetes.io/managed-by: leat-operator
    app.kubernetes.io/name: leat
  name: clicks-stream
  namespace: shop
  ownerReferences:
  - apiVersion: leat.dev/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Stream
    name: clicks
    uid: uid-1
spec:
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Delete
  podManagementPolicy: Parallel
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: stream
      app.kubernetes.io/instance: clicks-stream
      app.kubernetes.io/name: leat
  serviceName: clicks-stream
  template:
    metadata:
      labels:
        app.kubernetes.io/component: stream
        app.kubernetes.io/instance: clicks-stream
        app.kubernetes.io/managed-by: leat-operator
        app.kubernetes.io/name: leat
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: stream
                  app.kubernetes.io/instance: clicks-stream
                  app.kubernetes.io/name: leat
              topologyKey: kubernetes.io/hostname
            weight: 100
      containers:
      - args:
        - stream
        - --config
        - /etc/leat/node/node.json
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: MIMALLOC_PURGE_DELAY
          value: '10000'
        image: leat:test
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /livez
            port: 8080
          periodSeconds: 10
          timeoutSeconds: 2
        name: leat
        ports:
        - containerPort: 7400
          name: wire
        - containerPort: 8080
          name: admin
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /readyz
            port: 8080
          periodSeconds: 2
          timeoutSeconds: 2
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 50m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 60
          httpGet:
            path: /livez
            port: 8080
          periodSeconds: 2
          timeoutSeconds: 2
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /data
          name: data
        - mountPath: /etc/leat/node
          name: config
          readOnly: true
        - mountPath: /etc/leat/node-secret
          name: secret
          readOnly: true
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: clicks-stream
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: stream
            app.kubernetes.io/instance: clicks-stream
            app.kubernetes.io/name: leat
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          name: clicks-stream
        name: config
      - name: secret
        secret:
          defaultMode: 288
          secretName: clicks-stream-node
  updateStrategy:
    rollingUpdate: {}
    type: RollingUpdate
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      labels:
        app.kubernetes.io/component: stream
        app.kubernetes.io/instance: clicks-stream
        app.kubernetes.io/name: leat
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi

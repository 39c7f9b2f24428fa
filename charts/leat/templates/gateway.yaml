apiVersion: apps/v1
kind: Deployment
metadata:
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
spec:
  {{- if not .Values.gateway.autoscaling.enabled }}
  replicas: {{ .Values.gateway.replicas }}
  {{- else }}
  {{- with (lookup "apps/v1" "Deployment" .Release.Namespace "leat-gateway").spec }}
  # The current number. An upgrade that removed this field would reset it to one.
  replicas: {{ .replicas }}
  {{- end }}
  {{- end }}
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      {{- include "leat.selector" (list . "gateway") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "leat.labels" (list . "gateway") | nindent 8 }}
      {{- with .Values.gateway.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: leat-gateway
      # The gateway completes current requests before it exits.
      terminationGracePeriodSeconds: 30
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.gateway.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        {{- include "leat.podSecurity" . | nindent 8 }}
      {{- include "leat.spread" (list . "gateway") | nindent 6 }}
      {{- with .Values.gateway.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.gateway.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
      - name: gateway
        image: {{ include "leat.image" . }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command:
        - leat
        - gateway
        - --region={{ .Values.region }}
        {{- if eq (toString .Values.gateway.console) "false" }}
        - --no-console
        {{- end }}
        {{- if eq (toString .Values.gateway.tokenSignIn) "false" }}
        - --no-token-sign-in
        {{- end }}
        - --video-endpoint={{ include "leat.videoEndpoint" . }}
        {{- range .Values.gateway.turn.servers }}
        - --turn-server={{ . }}
        {{- end }}
        {{- if .Values.gateway.turn.servers }}
        - --turn-secret-file=/etc/leat/turn/secret
        {{- end }}
        {{- if include "leat.tlsSecret" . }}
        - --tls-cert=/etc/leat/tls/tls.crt
        - --tls-key=/etc/leat/tls/tls.key
        {{- if .Values.tls.allowPlainText }}
        - --allow-plain-text
        {{- end }}
        {{- end }}
        - --node-tls-dir=/etc/leat/node-tls
        - --encryption-key-file=/etc/leat/keys/encryption.keys
        - --catalog-copy=/var/lib/leat
        env:
        {{- if not .Values.flink.storage.bucket }}
        - name: LEAT_NO_FLINK_BUCKET
          value: "true"
        {{- end }}
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: RUST_LOG
          value: {{ .Values.log | quote }}
        {{- with include "leat.destinations" . | trim }}
        {{- . | nindent 8 }}
        {{- end }}
        # The milliseconds for which the allocator keeps free memory. Its default causes many page faults under load.
        - name: MIMALLOC_PURGE_DELAY
          value: "10000"
        ports:
        - name: aws
          containerPort: 4567
        - name: signaling
          containerPort: 7401
        - name: admin
          containerPort: 8080
        # The gateway also works while the Kubernetes API is unavailable, so the probes do not check
        # the API.
        livenessProbe:
          httpGet:
            path: /livez
            port: aws
            scheme: {{ include "leat.scheme" . | upper }}
          periodSeconds: 10
          failureThreshold: 6
          timeoutSeconds: 2
        readinessProbe:
          httpGet:
            path: /readyz
            port: aws
            scheme: {{ include "leat.scheme" . | upper }}
          periodSeconds: 2
          failureThreshold: 2
          timeoutSeconds: 2
        resources:
          {{- toYaml .Values.gateway.resources | nindent 10 }}
        securityContext:
          {{- include "leat.containerSecurity" . | nindent 10 }}
        volumeMounts:
        - name: node-tls
          mountPath: /etc/leat/node-tls
          readOnly: true
        - name: keys
          mountPath: /etc/leat/keys
          readOnly: true
        {{- if include "leat.tlsSecret" . }}
        - name: tls
          mountPath: /etc/leat/tls
          readOnly: true
        {{- end }}
        {{- if .Values.gateway.turn.servers }}
        - name: turn
          mountPath: /etc/leat/turn
          readOnly: true
        {{- end }}
        - name: catalog
          mountPath: /var/lib/leat
        - name: models
          mountPath: /var/lib/leat/models
      volumes:
      # The operator creates the first two Secrets, and the third in mode selfSigned, a few seconds after the
      # installation. The pods wait for them.
      - name: node-tls
        secret:
          secretName: leat-gateway-tls
          defaultMode: 288 # 0440
      - name: keys
        secret:
          secretName: leat-encryption-keys
          defaultMode: 288 # 0440
      {{- with include "leat.tlsSecret" . }}
      - name: tls
        secret:
          secretName: {{ . }}
          defaultMode: 288 # 0440
      {{- end }}
      {{- if .Values.gateway.turn.servers }}
      - name: turn
        secret:
          secretName: {{ required "gateway.turn.servers requires gateway.turn.secretName" .Values.gateway.turn.secretName }}
          defaultMode: 288 # 0440
      {{- end }}
      - name: catalog
        emptyDir:
          sizeLimit: 256Mi
      # The downloaded models of face collections. The gateway keeps them below this limit.
      - name: models
        emptyDir:
          sizeLimit: 1Gi
---
apiVersion: v1
kind: Service
metadata:
  name: leat
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
  {{- with .Values.gateway.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.gateway.service.type }}
  {{- with .Values.gateway.service.sourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    {{- include "leat.selector" (list . "gateway") | nindent 4 }}
  ports:
  - name: aws
    port: 4567
    targetPort: aws
---
# For metrics only. They need no access key, and the Service above can be open to the outside.
apiVersion: v1
kind: Service
metadata:
  name: leat-gateway-metrics
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- include "leat.selector" (list . "gateway") | nindent 4 }}
  ports:
  - name: admin
    port: 8080
    targetPort: admin
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "leat.selector" (list . "gateway") | nindent 6 }}
{{- if .Values.gateway.autoscaling.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: leat-gateway
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "gateway") | nindent 4 }}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: leat-gateway
  minReplicas: {{ .Values.gateway.autoscaling.minReplicas }}
  maxReplicas: {{ .Values.gateway.autoscaling.maxReplicas }}
  metrics:
  - type: Resource
    resource:
      name: cpu
      target:
        type: Utilization
        averageUtilization: {{ .Values.gateway.autoscaling.targetCPU }}
{{- end }}

apiVersion: apps/v1
kind: Deployment
metadata:
  name: leat-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
spec:
  replicas: {{ .Values.operator.replicas }}
  selector:
    matchLabels:
      {{- include "leat.selector" (list . "operator") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "leat.labels" (list . "operator") | nindent 8 }}
      {{- with .Values.operator.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: leat-operator
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        {{- include "leat.podSecurity" . | nindent 8 }}
      {{- include "leat.spread" (list . "operator") | nindent 6 }}
      {{- with .Values.operator.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
      - name: operator
        image: {{ include "leat.image" . }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command:
        - leat-operator
        - run
        - --namespace=$(POD_NAMESPACE)
        # Settings for the pods of streams.
        - --image={{ include "leat.image" . }}
        - --image-pull-policy={{ .Values.image.pullPolicy }}
        {{- $defaults := dict }}
        {{- range $name, $value := .Values.pods }}
        {{- if $value }}
        {{- $_ := set $defaults $name $value }}
        {{- end }}
        {{- end }}
        {{- with $defaults }}
        - {{ printf "--pod-defaults=%s" (toJson .) | quote }}
        {{- end }}
        {{- with .Values.defaultReplicas }}
        - --default-replicas={{ . }}
        {{- end }}
        {{- with .Values.formatLevel }}
        - --format-level={{ . }}
        {{- end }}
        {{- if .Values.seccomp.installer.enabled }}
        - --log-seccomp-profile=Localhost/leat.json
        {{- end }}
        {{- if .Values.clusterAssignsUserIds }}
        - --cluster-assigns-user-ids
        {{- end }}
        - --pool-shards-per-pod={{ .Values.operator.pools.shardsPerPod }}
        - --pool-volume-size={{ .Values.operator.pools.volumeSize }}
        {{- if hasKey .Values.operator "lostVolumeDelaySeconds" }}
        - --lost-volume-delay={{ int .Values.operator.lostVolumeDelaySeconds }}
        {{- end }}
        {{- if hasKey .Values "keepDeletedHours" }}
        - --keep-deleted={{ int .Values.keepDeletedHours }}
        {{- end }}
        - --region={{ .Values.region }}
        - --endpoint={{ include "leat.endpoint" . }}
        {{- if eq .Values.tls.mode "selfSigned" }}
        {{- $names := concat (include "leat.names" . | fromYamlArray) (list "localhost" "127.0.0.1" "::1") | uniq }}
        - {{ printf "--endpoint-names=%s" (join "," $names) | quote }}
        - --endpoint-authority-days={{ .Values.tls.selfSigned.days }}
        {{- else if ne .Values.tls.mode "none" }}
        - --endpoint-secret={{ include "leat.tlsSecret" . }}
        {{- end }}
        - --flink-image={{ .Values.flink.image }}
        {{- with .Values.flink.storage }}
        {{- if .bucket }}
        - --flink-bucket={{ .bucket }}
        - --flink-prefix={{ .prefix }}
        {{- with .region }}
        - --flink-bucket-region={{ . }}
        {{- end }}
        {{- with .endpoint }}
        - --flink-bucket-endpoint={{ . }}
        {{- end }}
        {{- with .namespaceSecret }}
        - --flink-secret={{ . }}
        {{- end }}
        {{- end }}
        {{- end }}
        - --on-demand-interval={{ .Values.operator.onDemand.intervalSeconds }}
        - --on-demand-quiet={{ .Values.operator.onDemand.quietSeconds }}
        env:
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
        ports:
        - name: admin
          containerPort: 8080
        livenessProbe:
          httpGet:
            path: /livez
            port: admin
          periodSeconds: 10
          failureThreshold: 6
          timeoutSeconds: 2
        readinessProbe:
          httpGet:
            path: /readyz
            port: admin
          periodSeconds: 5
          timeoutSeconds: 2
        resources:
          {{- toYaml .Values.operator.resources | nindent 10 }}
        securityContext:
          {{- include "leat.containerSecurity" . | nindent 10 }}
---
# For metrics only.
apiVersion: v1
kind: Service
metadata:
  name: leat-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- include "leat.selector" (list . "operator") | nindent 4 }}
  ports:
  - name: admin
    port: 8080
    targetPort: admin
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: leat-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "leat.labels" (list . "operator") | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "leat.selector" (list . "operator") | nindent 6 }}

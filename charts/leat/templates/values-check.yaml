{{- /* Helm renders this file before the others, which would fail with a nil pointer. */}}
{{- if not (and .Values.flink .Values.gateway.turn) }}
{{- fail "the values lack defaults of this version: use --reset-then-reuse-values instead of --reuse-values" }}
{{- end }}
{{- with .Values.formatLevel }}
{{- $current := dig "data" "level" "1" (lookup "v1" "ConfigMap" $.Release.Namespace "leat-format") }}
{{- if lt (int .) (int $current) }}
{{- fail (printf "formatLevel: the installation has level %s, which cannot be lowered" $current) }}
{{- end }}
{{- end }}
{{- if and .Values.rbac.viewReadsData (not .Values.rbac.aggregate) }}
{{- fail "rbac.viewReadsData requires rbac.aggregate" }}
{{- end }}
{{- if and (eq .Values.tls.mode "none") (eq (toString .Values.tls.allowPlainText) "false") }}
{{- fail "tls.allowPlainText: false requires a tls.mode other than none" }}
{{- end }}
{{- with .Values.flink.storage.secretName }}
{{- fail (print "flink.storage.secretName would give all namespaces the same key. Create the Secret " . " in each namespace with applications on Flink or their snapshots, and set flink.storage.namespaceSecret=" . " and flink.storage.secretName=\"\"") }}
{{- end }}

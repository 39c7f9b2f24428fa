{{- /* Helm renders this file before the others, which would fail with a nil pointer. */}}
{{- if not (and .Values.flink .Values.gateway.turn) }}
{{- fail "the values lack defaults of this version: use --reset-then-reuse-values instead of --reuse-values" }}
{{- end }}

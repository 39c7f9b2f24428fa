{{- /*
An upgrade stops if it could cut off clients, until the values have a choice. Each question is empty once it has its answer.
Where Helm cannot read the cluster, the Job in crds.yaml makes the first two checks.
*/}}
{{- define "leat.plainTextQuestion" -}}
{{- if and (ne .Values.tls.mode "none") (kindIs "invalid" .Values.tls.allowPlainText) -}}
The gateways accept requests without TLS, and would refuse them. Set tls.allowPlainText=true while your clients change to
{{- " " }}https://, or tls.allowPlainText=false if they all have. To go on without TLS, set tls.mode=none.
{{- end }}
{{- end }}

{{- define "leat.viewQuestion" -}}
{{- if and .Values.rbac.aggregate (kindIs "invalid" .Values.rbac.viewReadsData) -}}
Kubernetes' role view can read records, video and leases, and would lose that. Set rbac.viewReadsData=true to keep it, or
{{- " " }}rbac.viewReadsData=false once all readers have the role leat-view.
{{- end }}
{{- end }}

{{- $stops := list }}
{{- with (lookup "apps/v1" "Deployment" .Release.Namespace "leat-gateway").spec }}
{{- if or (not (contains "--tls-cert" (toJson .))) (contains "--allow-plain-text" (toJson .)) }}
{{- $stops = append $stops (include "leat.plainTextQuestion" $) }}
{{- end }}
{{- end }}
{{- $role := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "leat-view" }}
{{- if dig "metadata" "labels" "rbac.authorization.k8s.io/aggregate-to-view" "" $role }}
{{- $stops = append $stops (include "leat.viewQuestion" .) }}
{{- end }}
{{- $secret := lookup "v1" "Secret" .Release.Namespace "leat-tls" }}
{{- $isOfHelm := eq (dig "metadata" "labels" "app.kubernetes.io/managed-by" "" $secret) "Helm" }}
{{- $isKept := eq (dig "metadata" "annotations" "helm.sh/resource-policy" "" $secret) "keep" }}
{{- $isUsed := eq (include "leat.tlsSecret" .) "leat-tls" }}
{{- if and $isOfHelm (or (eq .Values.tls.mode "selfSigned") (and $isUsed (eq .Values.tls.mode "secret") (not $isKept))) }}
{{- $stops = append $stops (print
  "Clients trust the authority in the Secret leat-tls, which would be replaced. To keep it, run `kubectl annotate secret "
  "leat-tls -n " .Release.Namespace " helm.sh/resource-policy=keep`, and set tls.mode=secret and tls.secretName=leat-tls. "
  "For an authority that the operator renews, delete that Secret, and give clients the new one after the upgrade.") }}
{{- end }}
{{- with compact $stops }}
{{- fail (printf "nothing was changed, because this upgrade could cut off clients.\n- %s" (join "\n- " .)) }}
{{- end }}

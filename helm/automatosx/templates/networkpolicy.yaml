{{- /* All traffic not listed here is denied. Policies cannot match the host names of backends, so their ports are allowed
       instead. Kubelet probes need no rule. */}}
{{- define "automatosx.portOf" -}}
{{- with regexFind ":[0-9]+(/|$)" . }}{{ . | trimPrefix ":" | trimSuffix "/" }}
{{- else }}{{ ternary 80 443 (hasPrefix "http://" .) }}{{ end }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
{{- $config := .Values.config }}
{{- $front := include "automatosx.front" . }}
{{- $own := dict "podSelector" (dict "matchLabels" (include "automatosx.selector" (list . "") | fromYaml)) }}
{{- $everywhere := dict "namespaceSelector" dict }}
{{- $signIn := include "automatosx.signIn" . }}
{{- /* Metrics share ports with searches and webhooks, so allowing every pod to read them would defeat `clients`. They also
       reveal repositories that some signed-in users may not see. */}}
{{- $monitoring := $policy.monitoring | default (list (ternary $everywhere $own (empty (or $policy.clients $signIn)))) }}
{{- $ports := list }}
{{- range splitList "," (dig "changes" "bootstrap" "" $config) }}
{{- with trim . }}{{ $ports = append $ports (regexFind ":[0-9]+/?$" . | trimAll ":/" | default "9092" | int) }}{{ end }}
{{- end }}
{{- range dig "coordination" "endpoints" list $config }}
{{- $ports = append $ports (include "automatosx.portOf" . | int) }}
{{- end }}
{{- range list (dig "store" "endpoint" "" $config) (dig "telemetry" "otlp_endpoint" "" $config) (dig "changes" "token_url" "" $config) }}
{{- if . }}{{ $ports = append $ports (include "automatosx.portOf" . | int) }}{{ end }}
{{- end }}
{{- $remote := false }}
{{- range prepend (dig "store" "others" list $config | default list) (dig "store" "url" "" $config | default "") }}
{{- if and (contains "://" .) (not (hasPrefix "file:" .)) }}
{{- $remote = true }}
{{- $endpoint := dig "store" "endpoint" "" $config | default "" }}
{{- with regexFind "[?&]endpoint=[^&]*" . }}{{ $endpoint = (splitn "=" 2 .)._1 }}{{ end }}
{{- $ports = append $ports (include "automatosx.portOf" $endpoint | int) }}
{{- end }}
{{- end }}
{{- range $role := splitList " " (include "automatosx.roles" .) }}
{{- $http := include "automatosx.port" $role | int }}
{{- $reads := has $role (list "ingest" "standalone") }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "automatosx.workload" (list $ $role) }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "automatosx.labels" (list $ $role) | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "automatosx.selector" (list $ $role) | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- if eq $role $front }}
    - ports: [{port: {{ $http }}}]
      {{- with $policy.clients }}
      from: {{- concat . (ternary $monitoring list (empty $signIn)) (list $own) | uniq | toYaml | nindent 8 }}
      {{- end }}
    {{- if $signIn }}
    - ports: [{port: 7087}]
      from: {{- toYaml $monitoring | nindent 8 }}
    {{- end }}
    {{- else }}
    - ports: [{port: {{ $http }}}]
      from: {{- toYaml $monitoring | nindent 8 }}
    {{- end }}
    {{- if and $reads $.Values.secrets.ingest.webhook_secret }}
    - ports: [{port: 7083}]
      {{- with $policy.clients }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if eq $role "ingest" }}
    - ports: [{port: 7083}{{ if include "automatosx.historyTLS" $ }}, {port: 7082}{{ end }}]
      from: [{podSelector: {matchLabels: {{ include "automatosx.selector" (list $ "query") | fromYaml | toJson }}}}]
    {{- end }}
    {{- if eq $role "query" }}
    - ports: [{port: 7081}]
      from: [{podSelector: {matchLabels: {{ include "automatosx.selector" (list $ $role) | fromYaml | toJson }}}}]
    {{- end }}
    {{- if and (eq $role "coordinator") (include "automatosx.quorum" $) }}
    - ports: [{port: 7086}]
      from: [{{ toJson $own }}]
    {{- end }}
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- if include "automatosx.quorum" $ }}
    - ports: [{port: 7086}]
      to: [{podSelector: {matchLabels: {{ include "automatosx.selector" (list $ "coordinator") | fromYaml | toJson }}}}]
    {{- end }}
    {{- with $ports | uniq }}
    - ports:
        {{- range . }}
        - port: {{ . }}
        {{- end }}
    {{- end }}
    {{- if eq $role "query" }}
    - ports: [{port: 7083}{{ if include "automatosx.historyTLS" $ }}, {port: 7082}{{ end }}]
      to: [{podSelector: {matchLabels: {{ include "automatosx.selector" (list $ "ingest") | fromYaml | toJson }}}}]
    - ports: [{port: 7081}]
      to: [{podSelector: {matchLabels: {{ include "automatosx.selector" (list $ $role) | fromYaml | toJson }}}}]
    {{- end }}
    {{- if $reads }}
    {{- /* Remote repositories, at user-supplied addresses. The cloud's metadata service is always excluded. Some
           network plugins do not match pods with `ipBlock`. */}}
    - ports: [{port: 443}, {port: 22}, {port: 80}, {port: 9418}{{ include "automatosx.remotePorts" $ }}]
      to:
        - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}
        - ipBlock: {cidr: "::/0", except: ["fe80::/10", "fd00:ec2::/32"]}
        - namespaceSelector: {}
    {{- end }}
    {{- with and (eq $role $front) (include "automatosx.signInPorts" $) }}
    {{- /* The identity provider and the code hosts. */}}
    - ports: {{ . }}
      to:
        - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}
        - ipBlock: {cidr: "::/0", except: ["fe80::/10", "fd00:ec2::/32"]}
        - namespaceSelector: {}
    {{- end }}
    {{- if and $remote (not $.Values.secrets.store.access_key) }}
    {{- /* The services that issue service account credentials to pods. */}}
    - ports: [{port: 80}, {port: 988}]
      to:
        {{- range list "169.254.169.254" "169.254.169.252" "169.254.170.2" "169.254.170.23" }}
        - ipBlock: {cidr: {{ . }}/32}
        {{- end }}
        {{- if $.Values.ipv6 }}
        {{- /* EKS Pod Identity, and the EC2 instance metadata service. */}}
        - ipBlock: {cidr: "fd00:ec2::23/128"}
        - ipBlock: {cidr: "fd00:ec2::254/128"}
        {{- end }}
    {{- end }}
    {{- with $policy.egress }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "automatosx.fullname" . }}-clients
  namespace: {{ .Release.Namespace }}
  labels: {{- include "automatosx.labels" (list . "test") | nindent 4 }}
spec:
  {{- /* The jobs and the test connect to the search service, and accept no connections. */}}
  podSelector:
    matchLabels: {{- include "automatosx.selector" (list . "") | nindent 6 }}
    matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: [repositories, monitors, test]}]
  policyTypes: [Ingress, Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - ports: [{port: 7080}]
      to: [{podSelector: {matchLabels: {{ include "automatosx.selector" (list . $front) | fromYaml | toJson }}}}]
{{- end }}

variable "values" {
  description = "Output `values` of modules/aws, modules/gcp or modules/azure. The chart checks them."
  type        = any
}

variable "kafka_password" {
  description = "Output `kafka_password` of the module that made Kafka."
  type        = string
  default     = null
  sensitive   = true
}

variable "kafka_secret_exists" {
  description = "Whether the secret with Kafka's password is there already. Otherwise it is made here."
  type        = bool
  default     = false
}

variable "namespace" {
  description = "Kubernetes namespace: the one that the module of the cloud was told, or pods would get no rights."
  type        = string
  default     = "automatosx"
}

variable "create_namespace" {
  description = "Whether to make the namespace, with pod security `restricted`."
  type        = bool
  default     = true
}

variable "release" {
  description = "Name of the Helm release, and what the names of its objects begin with."
  type        = string
  default     = "automatosx"

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{0,38}[a-z0-9]$", var.release))
    error_message = "The name has 2 to 40 lower-case letters, digits and dashes, and begins with a letter."
  }
}

variable "chart" {
  description = <<-EOT
    Chart to install: a folder, or an address such as oci://registry.example.org/charts/automatosx. By default the
    one beside this module.
  EOT
  type        = string
  default     = null
}

variable "chart_version" {
  description = "Version of a chart that comes from a registry."
  type        = string
  default     = null

  validation {
    condition     = !startswith(coalesce(var.chart, "-"), "oci://") || var.chart_version != null
    error_message = "Say which version of the chart the registry shall give, or each run may bring another one."
  }
}

variable "image" {
  description = "Image of AutomatosX in your registry. By default that of the chart."
  type = object({
    repository = string
    tag        = optional(string, "")
    digest     = optional(string, "")
  })
  default = null

  validation {
    condition     = can(regex("^(sha256:[0-9a-f]{64})?$", try(var.image.digest, "")))
    error_message = "A digest is sha256: and 64 digits."
  }
}

variable "repositories" {
  description = "Repositories to search. What is taken out of the list goes from the index."
  type = list(object({
    source   = string
    name     = optional(string)
    branches = optional(list(string))
  }))
  default = []
}

variable "sign_in" {
  description = <<-EOT
    Who gets in: oidc, proxy, keys, or none for whoever reaches the service. A new release needs it; one that is there
    stays open without it. The settings of oidc and proxy, and grants, go into `extra_values`.
  EOT
  type        = string
  default     = null

  validation {
    condition     = var.sign_in == null ? true : contains(["oidc", "proxy", "keys", "none"], var.sign_in)
    error_message = "It is oidc, proxy, keys or none."
  }
}

variable "ingress" {
  description = <<-EOT
    Exposes the web UI through the cluster's ingress controller. `tls_secret` names the Secret with the certificate.
    Set `controller` to `traefik`, `alb` or `ingress-nginx` to add the settings that this controller needs.
  EOT
  type = object({
    host        = string
    class_name  = optional(string, "")
    controller  = optional(string, "")
    tls_secret  = optional(string, "")
    annotations = optional(map(string), {})
  })
  default = null

  validation {
    condition     = contains(["", "traefik", "alb", "ingress-nginx"], try(var.ingress.controller, ""))
    error_message = "ingress.controller must be traefik, alb, ingress-nginx or empty."
  }
}

variable "storage_class" {
  description = "Storage class of all volumes. By default that of the cluster, if it has one."
  type        = string
  default     = ""
}

variable "etcd" {
  description = <<-EOT
    The etcd that is installed in the namespace if the values name no other one. With `tls = "required"`, it accepts only
    clients that have its certificate. An existing etcd without TLS needs one apply with "migrating" first (see
    docs/guides/etcd.md), or can stay unauthenticated with "disabled".
  EOT
  type = object({
    replicas = optional(number, 3)
    storage  = optional(string, "8Gi")
    image    = optional(string, "quay.io/coreos/etcd:v3.6.12")
    tls      = optional(string, "required")
  })
  default = {}

  validation {
    condition     = contains([1, 3, 5], var.etcd.replicas)
    error_message = "etcd has 1, 3 or 5 members, since it needs a majority."
  }
  validation {
    condition     = contains(["required", "migrating", "disabled"], var.etcd.tls)
    error_message = "etcd.tls must be required, migrating or disabled."
  }
}

variable "extra_values" {
  description = "Further values for the chart as YAML, as in [file(\"values.yaml\")]. The last one counts."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for text in var.extra_values : can(keys(yamldecode(text)))])
    error_message = "Each text is a values file in YAML."
  }
}

variable "timeout_seconds" {
  description = "How long to wait until the pods are ready."
  type        = number
  default     = 900
}

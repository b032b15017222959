variable "project" {
  description = "ID of the project with the GKE cluster."
  type        = string
}

variable "region" {
  description = "Region of the GKE cluster."
  type        = string
}

variable "gke_cluster" {
  description = "Name of the GKE cluster. It needs Workload Identity, as each of Autopilot has."
  type        = string
}

variable "location" {
  description = "Zone of a GKE cluster that is in one only."
  type        = string
  default     = null
}

variable "subnet" {
  description = "Name of the cluster's subnet, in which Kafka gets its addresses."
  type        = string
  default     = "default"
}

variable "shards" {
  description = "Initial number of shards: four times your initial number of indexers. Do not change it; add shards with `ax generation start`."
  type        = number
  default     = 16
}

variable "image" {
  description = "Image of AutomatosX in a registry of yours: `make image` builds it. By default the one that the chart names."
  type = object({
    repository = string
    tag        = optional(string, "")
  })
  default = null
}

variable "repositories" {
  description = "Repositories to search."
  type        = list(object({ source = string, branches = optional(list(string)) }))
  default     = [{ source = "https://github.com/BurntSushi/ripgrep" }]
}

variable "storage_class" {
  description = "Storage class of the volumes. By default that of the cluster, if it has one."
  type        = string
  default     = ""
}

variable "sign_in" {
  description = "Who gets in: oidc, proxy, keys, or none for whoever reaches the service. A new release needs it."
  type        = string
  default     = null
}

variable "extra_values" {
  description = "Further values for the chart as YAML, such as the settings of sign-in."
  type        = list(string)
  default     = []
}

variable "kafka_bootstrap_address" {
  description = "Host name of Kafka, without a port. Set it only if your Google provider is too old to report it."
  type        = string
  default     = null
}

variable "force_destroy" {
  description = "Allow Terraform to delete the bucket with all its objects. Apply this setting before you destroy or replace the bucket."
  type        = bool
  default     = false
}

variable "etcd_tls" {
  description = "TLS mode of the bundled etcd: required, migrating or disabled. See docs/guides/etcd.md to migrate an existing etcd."
  type        = string
  default     = "required"
}

variable "ingress" {
  description = "Exposes the web UI through the cluster's ingress controller. See `ingress` in modules/helm."
  type = object({
    host        = string
    class_name  = optional(string, "")
    controller  = optional(string, "")
    tls_secret  = optional(string, "")
    annotations = optional(map(string), {})
  })
  default = null
}

variable "aks_cluster" {
  description = "Name of the AKS cluster. It needs the OIDC issuer and workload identity."
  type        = string
}

variable "resource_group" {
  description = "Resource group of the AKS cluster."
  type        = string
}

variable "confluent_environment" {
  description = "ID of an environment in Confluent Cloud, as in env-abc123."
  type        = string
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

variable "replication" {
  description = "Redundancy of the storage account: ZRS, or LRS in a region without zones. Choose it before the first apply."
  type        = string
  default     = "ZRS"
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

variable "region" {
  description = "Region of the EKS cluster."
  type        = string
}

variable "eks_cluster" {
  description = "Name of the EKS cluster. It needs the add-on eks-pod-identity-agent, or EKS Auto Mode."
  type        = string
}

variable "subnet_ids" {
  description = "One private subnet of the cluster's VPC in each of three zones, for Kafka."
  type        = list(string)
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

variable "kafka_volume_gb" {
  description = "Initial disk size of each Kafka broker. It must fit the first import: allow 0.7 GB per GB of text."
  type        = number
  default     = 100
}

variable "kafka_max_volume_gb" {
  description = "Maximum size to which MSK grows each disk. To turn autoscaling off, set it to `kafka_volume_gb`."
  type        = number
  default     = 1000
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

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
  description = "Number of shards: four times the indexers that you will ever want. Fixed from the first start on."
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

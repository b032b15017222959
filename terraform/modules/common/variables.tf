variable "name" {
  description = "What the names of all objects begin with."
  type        = string
}

variable "shards" {
  description = "Number of shards."
  type        = number
  default     = 16
}

variable "kafka" {
  description = "How Kafka is reached. `sasl` is empty for a Kafka without passwords."
  type = object({
    bootstrap = string
    tls       = optional(bool, true)
    sasl      = optional(string, "")
    username  = optional(string, "")
  })
  default = { bootstrap = "" }
}

variable "etcd_endpoints" {
  description = "Addresses of etcd."
  type        = list(string)
  default     = []
}

variable "store" {
  description = "Settings of the object store, by the keys of `[store]` in docs/reference/configuration.md."
  type        = map(string)
  default     = {}
}

variable "annotations" {
  description = "Annotations of the service accounts, by role."
  type        = map(map(string))
  default     = {}
}

variable "pod_labels" {
  description = "Labels of all pods."
  type        = map(string)
  default     = {}
}

variable "aks_cluster" {
  description = "The AKS cluster that AutomatosX is to run in. It needs the OIDC issuer and workload identity."
  type = object({
    name           = string
    resource_group = string
  })
}

variable "resource_group" {
  description = "Resource group for what is created. By default it is that of the AKS cluster."
  type        = string
  default     = null
}

variable "name" {
  description = "What the names of all resources begin with, and the service accounts in Kubernetes."
  type        = string
  default     = "automatosx"

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{0,28}[a-z0-9]$", var.name))
    error_message = "The name has 2 to 30 lower-case letters, digits and dashes, and begins with a letter."
  }
}

variable "namespace" {
  description = "Kubernetes namespace of the release."
  type        = string
  default     = "automatosx"

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$", var.namespace))
    error_message = "This is no name of a Kubernetes namespace."
  }
}

variable "shards" {
  description = "Number of shards: four times the indexers that you begin with. Keep it: `ax generation start` multiplies it."
  type        = number
  default     = 16

  validation {
    condition     = var.shards >= 1 && var.shards <= 4096 && floor(var.shards) == var.shards
    error_message = "There are 1 to 4096 shards."
  }
}

variable "storage_account" {
  description = "Name of the storage account to create. By default it is `name` with something random behind it."
  type        = string
  default     = null

  validation {
    condition     = var.storage_account == null || can(regex("^[a-z0-9]{3,24}$", var.storage_account))
    error_message = "The name has 3 to 24 lower-case letters and digits."
  }
}

variable "replication" {
  description = <<-EOT
    Redundancy of the storage account: ZRS, or LRS in a region without zones, or their geo-redundant forms GZRS and GRS.
    To add or remove zone redundancy later, convert the account in Azure first. Otherwise, Terraform rejects the plan.
  EOT
  type        = string
  default     = "ZRS"

  validation {
    condition     = contains(["LRS", "ZRS", "GRS", "GZRS"], var.replication)
    error_message = "Replication is LRS, ZRS, GRS or GZRS."
  }
}

variable "keep_deleted_days" {
  description = <<-EOT
    How long the bucket keeps what was deleted or replaced, so that people can undo a mistake. AutomatosX deletes
    much itself while it merges segments: each day costs about as much room as a day's changes, several times over.
  EOT
  type        = number
  default     = 3

  validation {
    condition     = var.keep_deleted_days >= 1 && var.keep_deleted_days <= 365
    error_message = "Deleted objects are kept for 1 to 365 days."
  }
}

variable "kafka" {
  description = <<-EOT
    How Kafka is reached: the output `kafka` of modules/confluent, or a Kafka of yours. Its password goes into the
    Kubernetes secret NAME-kafka, under `password`. With an empty `sasl` there is none. Kafka must accept messages
    of 4 MB, which rules out all tiers of Event Hubs except Dedicated.
  EOT
  type = object({
    bootstrap = string
    tls       = optional(bool, true)
    sasl      = optional(string, "scram-sha-512")
    username  = optional(string, "")
  })

  validation {
    condition = contains(
      ["", "plain", "scram-sha-256", "scram-sha-512", "oauthbearer"], try(var.kafka.sasl, "")
    )
    error_message = "kafka.sasl is plain, scram-sha-256, scram-sha-512, oauthbearer or empty."
  }
}

variable "etcd_endpoints" {
  description = "Addresses of etcd. With the default, modules/helm installs etcd and switches the pods to its HTTPS address."
  type        = list(string)
  default     = ["http://automatosx-etcd:2379"]

  validation {
    condition = (
      length(var.etcd_endpoints) > 0 && alltrue([for url in var.etcd_endpoints : can(regex("^https?://[^/]+$", url))])
    )
    error_message = "Addresses of etcd look like https://etcd-1.example.org:2379."
  }
}

variable "tags" {
  description = "Tags for all resources."
  type        = map(string)
  default     = {}
}

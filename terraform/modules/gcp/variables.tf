variable "project" {
  description = "ID of the project with the GKE cluster, which needs Workload Identity. Autopilot has it."
  type        = string

  validation {
    condition     = can(regex("^[a-z]([a-z0-9-]{4,28}[a-z0-9])$", var.project))
    error_message = "This is not the ID of a project, which has 6 to 30 lower-case letters, digits and dashes."
  }
}

variable "region" {
  description = "Region of the bucket and of Kafka: that of the GKE cluster."
  type        = string

  validation {
    condition     = can(regex("^[a-z]+-[a-z]+[0-9]+$", var.region))
    error_message = "A region looks like europe-west3."
  }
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

variable "bucket" {
  description = "Name of the bucket to create. By default it is `name` with something random behind it."
  type        = string
  default     = null

  validation {
    condition     = var.bucket == null || can(regex("^[a-z0-9][a-z0-9_-]{1,61}[a-z0-9]$", var.bucket))
    error_message = "The name has 3 to 63 lower-case letters, digits, dashes and underscores."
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

variable "force_destroy" {
  description = "Allow Terraform to delete the bucket with all its objects. Apply this setting before you destroy or replace the bucket."
  type        = bool
  default     = false
}

variable "kms_key" {
  description = <<-EOT
    Key of Cloud KMS for the bucket and Kafka's disks. The service agents of Cloud Storage and of Managed Service for
    Apache Kafka have to be allowed to use it. Without one, they take keys of Google.
  EOT
  type        = string
  default     = null

  validation {
    condition = (
      var.kms_key == null || can(regex("^projects/.+/locations/.+/keyRings/.+/cryptoKeys/[^/]+$", var.kms_key))
    )
    error_message = "This is not a key: projects/PROJECT/locations/REGION/keyRings/RING/cryptoKeys/KEY"
  }
}

variable "kafka" {
  description = <<-EOT
    Kafka to create in Managed Service for Apache Kafka. `subnet` is one that the GKE cluster reaches, in the region, as
    in projects/PROJECT/regions/REGION/subnetworks/SUBNET. `bootstrap_address` is the cluster's host name, without a
    port. Set it only if your Google provider is too old to report it.
  EOT
  type = object({
    subnet            = string
    vcpus             = optional(number, 3)
    memory_gb         = optional(number, 12)
    bootstrap_address = optional(string)
  })
  default = null

  validation {
    condition = (
      var.kafka == null || can(regex("^projects/[^/]+/regions/[^/]+/subnetworks/[^/]+$", var.kafka.subnet))
    )
    error_message = "kafka.subnet looks like projects/PROJECT/regions/REGION/subnetworks/SUBNET."
  }
  validation {
    condition = var.kafka == null || try(
      var.kafka.vcpus >= 3 && var.kafka.memory_gb >= var.kafka.vcpus && var.kafka.memory_gb <= 8 * var.kafka.vcpus,
      false,
    )
    error_message = "Kafka has at least 3 vCPUs, and 1 to 8 GB of memory for each."
  }
  validation {
    condition     = try(!strcontains(var.kafka.bootstrap_address, ":"), true)
    error_message = "kafka.bootstrap_address must be a host name without a port."
  }
}

variable "existing_kafka" {
  description = <<-EOT
    A Kafka that is there already, instead of `kafka`. Its password goes into the Kubernetes secret NAME-kafka,
    under `password`. With an empty `sasl` there is none.
  EOT
  type = object({
    bootstrap = string
    tls       = optional(bool, true)
    sasl      = optional(string, "scram-sha-512")
    username  = optional(string, "")
  })
  default = null

  validation {
    condition     = (var.existing_kafka == null) != (var.kafka == null)
    error_message = "Set either kafka, which creates one, or existing_kafka."
  }
  validation {
    condition = contains(
      ["", "plain", "scram-sha-256", "scram-sha-512", "oauthbearer"], try(var.existing_kafka.sasl, "")
    )
    error_message = "existing_kafka.sasl is plain, scram-sha-256, scram-sha-512, oauthbearer or empty."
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

variable "labels" {
  description = "Labels for the bucket and Kafka."
  type        = map(string)
  default     = {}
}

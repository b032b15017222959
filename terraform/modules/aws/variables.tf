variable "eks_cluster" {
  description = "Name of the EKS cluster that AutomatosX is to run in."
  type        = string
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

variable "oidc_provider_arn" {
  description = <<-EOT
    ARN of the cluster's OIDC provider. With it, pods get their roles by their service accounts (IRSA). Without it
    they do by EKS Pod Identity, which needs the add-on `eks-pod-identity-agent`, or EKS Auto Mode.
  EOT
  type        = string
  default     = null

  validation {
    condition = (
      var.oidc_provider_arn == null || can(regex("^arn:[^:]+:iam::[0-9]{12}:oidc-provider/.+", var.oidc_provider_arn))
    )
    error_message = "This is not the ARN of an OIDC provider: arn:aws:iam::123456789012:oidc-provider/…"
  }
}

variable "bucket" {
  description = "Name of the bucket to create. By default it is `name` with something random behind it."
  type        = string
  default     = null

  validation {
    condition     = var.bucket == null || can(regex("^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$", var.bucket))
    error_message = "The name has 3 to 63 lower-case letters, digits and dashes. No certificate fits one with dots."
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

variable "kms_key_arn" {
  description = <<-EOT
    KMS key for the bucket, Kafka's disks and its password. Without one, the bucket and the disks take the keys of
    AWS, and the password gets a key of its own, since MSK accepts no other.
  EOT
  type        = string
  default     = null

  validation {
    condition     = var.kms_key_arn == null || can(regex("^arn:[^:]+:kms:[^:]+:[0-9]{12}:key/.+", var.kms_key_arn))
    error_message = "This is not the ARN of a KMS key: arn:aws:kms:REGION:123456789012:key/…"
  }
}

variable "kafka" {
  description = <<-EOT
    Kafka to create in MSK. `subnet_ids` are one subnet in each of two or three zones, private ones. `volume_gb` is the
    initial disk size of each broker, and must fit the first import: allow 0.7 GB per GB of text. MSK grows the disks at
    most once in six hours, up to `max_volume_gb`. Equal values turn autoscaling off. Nodes that do not have the
    cluster's own security group need theirs in `client_security_group_ids`.
  EOT
  type = object({
    subnet_ids                = list(string)
    instance_type             = optional(string, "kafka.m7g.large")
    brokers_per_zone          = optional(number, 1)
    version                   = optional(string, "3.9.x.kraft")
    volume_gb                 = optional(number, 100)
    max_volume_gb             = optional(number, 1000)
    client_security_group_ids = optional(list(string), [])
  })
  default = null

  validation {
    condition     = var.kafka == null || contains([2, 3], length(distinct(try(var.kafka.subnet_ids, []))))
    error_message = "Kafka needs two or three subnets, each in a zone of its own."
  }
  validation {
    condition     = var.kafka == null || try(var.kafka.brokers_per_zone, 1) >= 1
    error_message = "Kafka needs at least one broker in each zone."
  }
  validation {
    condition = var.kafka == null || try(
      var.kafka.volume_gb >= 1 && var.kafka.max_volume_gb >= var.kafka.volume_gb && var.kafka.max_volume_gb <= 16384,
      false,
    )
    error_message = "Kafka's disks have 1 GB up to max_volume_gb, which is at most 16384."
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

variable "tags" {
  description = "Tags for all resources."
  type        = map(string)
  default     = {}
}

# Kafka in Confluent Cloud, as an alternative to the Kafka service of a cloud.

resource "confluent_kafka_cluster" "this" {
  display_name = var.name
  cloud        = var.cloud
  region       = var.region
  availability = "HIGH"

  # Smaller ones know no rights for single topics.
  standard {}

  environment {
    id = var.environment
  }
}

# One user makes the topic, the other one works with it.
resource "confluent_service_account" "this" {
  for_each = { admin = "Makes the topic", pods = "Reads and writes changes" }

  display_name = "${var.name}-${each.key}"
  description  = each.value
}

locals {
  topic_crn = "${confluent_kafka_cluster.this.rbac_crn}/kafka=${confluent_kafka_cluster.this.id}/topic=${var.topic}"
}

resource "confluent_role_binding" "this" {
  for_each = {
    CloudClusterAdmin = { user = "admin", crn = confluent_kafka_cluster.this.rbac_crn }
    DeveloperRead     = { user = "pods", crn = local.topic_crn }
    DeveloperWrite    = { user = "pods", crn = local.topic_crn }
  }

  principal   = "User:${confluent_service_account.this[each.value.user].id}"
  role_name   = each.key
  crn_pattern = each.value.crn
}

resource "confluent_api_key" "this" {
  for_each = confluent_service_account.this

  display_name = each.value.display_name

  owner {
    id          = each.value.id
    api_version = each.value.api_version
    kind        = each.value.kind
  }

  managed_resource {
    id          = confluent_kafka_cluster.this.id
    api_version = confluent_kafka_cluster.this.api_version
    kind        = confluent_kafka_cluster.this.kind

    environment {
      id = var.environment
    }
  }

  depends_on = [confluent_role_binding.this]
}

# `ax` would make the topic itself, but with settings that nobody may choose in Confluent Cloud. These are the others,
# as in docs/guides/kafka.md.
resource "confluent_kafka_topic" "changes" {
  topic_name       = var.topic
  partitions_count = var.shards
  rest_endpoint    = confluent_kafka_cluster.this.rest_endpoint

  kafka_cluster {
    id = confluent_kafka_cluster.this.id
  }

  config = {
    "cleanup.policy"         = "compact"
    "delete.retention.ms"    = "604800000"
    "max.message.bytes"      = "4259840"
    "message.timestamp.type" = "LogAppendTime"
    "segment.bytes"          = "268435456"
    "segment.ms"             = "86400000"
  }

  credentials {
    key    = confluent_api_key.this["admin"].id
    secret = confluent_api_key.this["admin"].secret
  }
}

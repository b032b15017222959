# Managed Service for Apache Kafka. Clients come over TLS. A service account is the user, and its key the password.

locals {
  create = var.kafka == null ? 0 : 1

  # Google assigns the address. Providers up to 7.45 lack the attribute, and would reject a direct reference to it.
  reported_address = one([for cluster in google_managed_kafka_cluster.this : lookup(cluster, "bootstrap_address", "")])
  # Only older clusters have an address in this format.
  legacy_address = "bootstrap.${var.name}.${var.region}.managedkafka.${var.project}.cloud.goog"

  kafka = var.kafka == null ? var.existing_kafka : {
    bootstrap = "${coalesce(var.kafka.bootstrap_address, local.reported_address, local.legacy_address)}:9092"
    tls       = true
    sasl      = "plain"
    username  = google_service_account.kafka[0].email
  }
}

# This is only a warning, because installations with a legacy address still work.
check "kafka_address" {
  assert {
    condition = var.kafka == null ? true : can(coalesce(var.kafka.bootstrap_address, local.reported_address))
    error_message = join(" ", [
      "This Google provider does not report Kafka's address, so the pods get ${local.legacy_address}, which newer",
      "clusters do not have. Run `terraform init -upgrade`, or set kafka.bootstrap_address.",
    ])
  }
}

resource "google_managed_kafka_cluster" "this" {
  count = local.create

  project    = var.project
  location   = var.region
  cluster_id = var.name
  labels     = var.labels

  capacity_config {
    vcpu_count   = var.kafka.vcpus
    memory_bytes = var.kafka.memory_gb * 1024 * 1024 * 1024
  }

  gcp_config {
    kms_key = var.kms_key

    access_config {
      network_configs {
        subnet = var.kafka.subnet
      }
    }
  }

  rebalance_config {
    mode = "AUTO_REBALANCE_ON_SCALE_UP"
  }
}

resource "google_service_account" "kafka" {
  count = local.create

  project      = var.project
  account_id   = "${substr(var.name, 0, 24)}-kafka"
  display_name = "Kafka's user for ${var.name}"
}

resource "google_project_iam_member" "kafka" {
  count = local.create

  project = var.project
  role    = "roles/managedkafka.client"
  member  = google_service_account.kafka[0].member
}

resource "google_service_account_key" "kafka" {
  count = local.create

  service_account_id = google_service_account.kafka[0].name
}

# From a GKE cluster to a search page.
#
#   gcloud services enable managedkafka.googleapis.com
#   terraform init
#   terraform apply -var project=shop-prod -var region=europe-west3 -var gke_cluster=prod -var subnet=default \
#     -var sign_in=none

terraform {
  required_version = ">= 1.9, < 2.0"

  required_providers {
    google = {
      source  = "hashicorp/google"
      version = ">= 7.20, < 9.0"
    }
    helm = {
      source  = "hashicorp/helm"
      version = "~> 3.0"
    }
    kubernetes = {
      source  = "hashicorp/kubernetes"
      version = "~> 3.0"
    }
    random = {
      source  = "hashicorp/random"
      version = "~> 3.7"
    }
  }
}

provider "google" {
  project = var.project
  region  = var.region
}

data "google_client_config" "me" {}

data "google_container_cluster" "this" {
  name     = var.gke_cluster
  location = coalesce(var.location, var.region)
}

locals {
  kubernetes = {
    host                   = "https://${data.google_container_cluster.this.endpoint}"
    cluster_ca_certificate = base64decode(data.google_container_cluster.this.master_auth[0].cluster_ca_certificate)
    token                  = data.google_client_config.me.access_token
  }
}

provider "helm" {
  kubernetes = local.kubernetes
}

provider "kubernetes" {
  host                   = local.kubernetes.host
  cluster_ca_certificate = local.kubernetes.cluster_ca_certificate
  token                  = local.kubernetes.token
}

module "cloud" {
  source = "../../modules/gcp"

  project       = var.project
  region        = var.region
  shards        = var.shards
  force_destroy = var.force_destroy
  kafka = {
    subnet            = "projects/${var.project}/regions/${var.region}/subnetworks/${var.subnet}"
    bootstrap_address = var.kafka_bootstrap_address
  }
}

module "release" {
  source = "../../modules/helm"

  values         = module.cloud.values
  kafka_password = module.cloud.kafka_password
  image          = var.image
  repositories   = var.repositories
  storage_class  = var.storage_class
  etcd           = { tls = var.etcd_tls }
  sign_in        = var.sign_in
  ingress        = var.ingress
  extra_values   = var.extra_values
}

output "search_page" {
  description = "Where the search page is."
  value       = module.release.search_page
}

output "values_yaml" {
  description = "The chart's values that follow from the cloud."
  value       = module.cloud.values_yaml
}

# From an AKS cluster to a search page, with Kafka in Confluent Cloud.
#
#   export ARM_SUBSCRIPTION_ID=… CONFLUENT_CLOUD_API_KEY=… CONFLUENT_CLOUD_API_SECRET=…
#   terraform init
#   terraform apply -var aks_cluster=prod -var resource_group=shop -var confluent_environment=env-abc123 \
#     -var sign_in=none

terraform {
  required_version = ">= 1.9, < 2.0"

  required_providers {
    azurerm = {
      source  = "hashicorp/azurerm"
      version = "~> 5.0"
    }
    confluent = {
      source  = "confluentinc/confluent"
      version = "~> 2.60"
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

provider "azurerm" {
  # The storage account has no keys that anybody could use.
  storage_use_azuread = true
  features {}
}

provider "confluent" {}

data "azurerm_kubernetes_cluster" "this" {
  name                = var.aks_cluster
  resource_group_name = var.resource_group
}

locals {
  access = data.azurerm_kubernetes_cluster.this.kube_config[0]
  # For a cluster that uses Entra ID, the certificate in `kube_config` is empty, even if local accounts are enabled.
  uses_entra_id = length(data.azurerm_kubernetes_cluster.this.azure_active_directory_role_based_access_control) > 0
  kubelogin = {
    api_version = "client.authentication.k8s.io/v1beta1"
    command     = "kubelogin"
    # The application ID of the AKS API server is the same in every tenant.
    args = ["get-token", "--login", "azurecli", "--server-id", "6dae42f8-4368-4678-94ff-3960e28e3630"]
  }
  kubernetes = {
    host                   = local.access.host
    cluster_ca_certificate = base64decode(local.access.cluster_ca_certificate)
    client_certificate     = local.uses_entra_id ? null : base64decode(local.access.client_certificate)
    client_key             = local.uses_entra_id ? null : base64decode(local.access.client_key)
    exec                   = local.uses_entra_id ? local.kubelogin : null
  }
}

provider "helm" {
  kubernetes = local.kubernetes
}

provider "kubernetes" {
  host                   = local.kubernetes.host
  cluster_ca_certificate = local.kubernetes.cluster_ca_certificate
  client_certificate     = local.kubernetes.client_certificate
  client_key             = local.kubernetes.client_key

  dynamic "exec" {
    for_each = local.kubernetes.exec[*]
    content {
      api_version = exec.value.api_version
      command     = exec.value.command
      args        = exec.value.args
    }
  }
}

module "kafka" {
  source = "../../modules/confluent"

  cloud       = "AZURE"
  region      = data.azurerm_kubernetes_cluster.this.location
  environment = var.confluent_environment
  shards      = var.shards
}

module "cloud" {
  source = "../../modules/azure"

  aks_cluster = { name = var.aks_cluster, resource_group = var.resource_group }
  shards      = var.shards
  kafka       = module.kafka.kafka
  replication = var.replication
}

module "release" {
  source = "../../modules/helm"

  values         = module.cloud.values
  kafka_password = module.kafka.kafka_password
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

output "storage_account" {
  description = "Name of the storage account."
  value       = module.cloud.storage_account
}

output "values_yaml" {
  description = "The chart's values that follow from the cloud."
  value       = module.cloud.values_yaml
}

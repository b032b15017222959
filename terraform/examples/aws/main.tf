# From an EKS cluster to a search page.
#
#   terraform init
#   terraform apply -var region=eu-central-1 -var eks_cluster=prod -var 'subnet_ids=["subnet-a","subnet-b","subnet-c"]' \
#     -var sign_in=none

terraform {
  required_version = ">= 1.9, < 2.0"

  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.20"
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

provider "aws" {
  region = var.region
}

data "aws_eks_cluster" "this" {
  name = var.eks_cluster
}

locals {
  kubernetes = {
    host                   = data.aws_eks_cluster.this.endpoint
    cluster_ca_certificate = base64decode(data.aws_eks_cluster.this.certificate_authority[0].data)
    exec = {
      api_version = "client.authentication.k8s.io/v1beta1"
      command     = "aws"
      args        = ["eks", "get-token", "--region", var.region, "--cluster-name", var.eks_cluster]
    }
  }
}

provider "helm" {
  kubernetes = local.kubernetes
}

provider "kubernetes" {
  host                   = local.kubernetes.host
  cluster_ca_certificate = local.kubernetes.cluster_ca_certificate

  exec {
    api_version = local.kubernetes.exec.api_version
    command     = local.kubernetes.exec.command
    args        = local.kubernetes.exec.args
  }
}

module "cloud" {
  source = "../../modules/aws"

  eks_cluster   = var.eks_cluster
  shards        = var.shards
  force_destroy = var.force_destroy
  kafka = {
    subnet_ids    = var.subnet_ids
    volume_gb     = var.kafka_volume_gb
    max_volume_gb = var.kafka_max_volume_gb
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

output "bucket" {
  description = "Name of the bucket."
  value       = module.cloud.bucket
}

output "values_yaml" {
  description = "The chart's values that follow from the cloud."
  value       = module.cloud.values_yaml
}

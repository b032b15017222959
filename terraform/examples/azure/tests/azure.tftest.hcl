mock_provider "random" {}
mock_provider "helm" {}
mock_provider "kubernetes" {}

mock_provider "confluent" {
  mock_resource "confluent_kafka_cluster" {
    defaults = { bootstrap_endpoint = "SASL_SSL://pkc-1.westeurope.azure.confluent.cloud:9092" }
  }
}

mock_provider "azurerm" {
  mock_data "azurerm_kubernetes_cluster" {
    defaults = {
      location            = "westeurope"
      oidc_issuer_enabled = true
      kube_config = [{
        host                   = "https://aks.example.org"
        cluster_ca_certificate = "YQ=="
        client_certificate     = "YQ=="
        client_key             = "YQ=="
      }]
    }
  }
}

run "ends_in_a_search_page" {
  variables {
    aks_cluster           = "prod"
    resource_group        = "shop"
    confluent_environment = "env-abc123"
    sign_in               = "keys"
  }
  assert {
    condition     = strcontains(output.search_page, "port-forward service/automatosx")
    error_message = "Nobody would find it: ${output.search_page}"
  }
}

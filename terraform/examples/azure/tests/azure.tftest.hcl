mock_provider "helm" {}
mock_provider "kubernetes" {}

mock_provider "random" {
  mock_resource "random_string" {
    defaults = { result = "x7k2p9" }
  }
}

mock_provider "confluent" {
  mock_resource "confluent_kafka_cluster" {
    defaults = { bootstrap_endpoint = "SASL_SSL://pkc-1.westeurope.azure.confluent.cloud:9092" }
  }
}

mock_provider "azurerm" {
  source = "../../modules/azure/tests/mocks"
}

variables {
  aks_cluster           = "prod"
  resource_group        = "shop"
  confluent_environment = "env-abc123"
  sign_in               = "keys"
}

run "ends_in_a_search_page" {
  assert {
    condition     = strcontains(output.search_page, "port-forward service/automatosx")
    error_message = "Nobody would find it: ${output.search_page}"
  }
}

run "passes_ingress_to_the_release" {
  variables {
    ingress = { host = "search.example.org", controller = "traefik", tls_secret = "search" }
  }
  assert {
    condition     = output.search_page == "https://search.example.org/"
    error_message = "modules/helm does not receive the ingress variable."
  }
}

run "cluster_without_entra_id_uses_the_certificate" {
  assert {
    condition     = local.kubernetes.client_certificate == "a" && local.kubernetes.exec == null
    error_message = "Terraform could not sign in to the cluster."
  }
}

run "cluster_with_entra_id_uses_kubelogin" {
  override_data {
    target = data.azurerm_kubernetes_cluster.this
    values = {
      location                                         = "westeurope"
      azure_active_directory_role_based_access_control = [{ azure_rbac_enabled = true }]
      kube_config = [{
        host = "https://aks.example.org", cluster_ca_certificate = "YQ==", client_certificate = "", client_key = ""
      }]
    }
  }
  assert {
    condition     = local.kubernetes.client_certificate == null && local.kubernetes.exec.command == "kubelogin"
    error_message = "Terraform could not sign in to the cluster."
  }
}

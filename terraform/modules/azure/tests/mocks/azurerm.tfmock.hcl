# The provider validates resource IDs, so the random strings that Terraform generates for mocks are not enough.
mock_data "azurerm_kubernetes_cluster" {
  defaults = {
    location            = "westeurope"
    oidc_issuer_enabled = true
    oidc_issuer_url     = "https://issuer.example.org/"
    kube_config = [{
      host                   = "https://aks.example.org"
      cluster_ca_certificate = "YQ=="
      client_certificate     = "YQ=="
      client_key             = "YQ=="
    }]
  }
}
mock_data "azurerm_resource_group" {
  defaults = { id = "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/shop" }
}
mock_resource "azurerm_storage_account" {
  defaults = { id = "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/shop/providers/Microsoft.Storage/storageAccounts/code" }
}
mock_resource "azurerm_storage_container" {
  defaults = {
    id = "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/shop/providers/Microsoft.Storage/storageAccounts/code/blobServices/default/containers/store"
  }
}
mock_resource "azurerm_user_assigned_identity" {
  defaults = {
    id        = "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/shop/providers/Microsoft.ManagedIdentity/userAssignedIdentities/pods"
    client_id = "11111111-2222-3333-4444-555555555555"
  }
}

# What AutomatosX needs in Azure: a container for objects, and an identity for the pods of each role.

data "azurerm_kubernetes_cluster" "this" {
  name                = var.aks_cluster.name
  resource_group_name = var.aks_cluster.resource_group

  lifecycle {
    postcondition {
      condition     = self.oidc_issuer_enabled
      error_message = "Pods get no identity here: az aks update --enable-oidc-issuer --enable-workload-identity"
    }
  }
}

data "azurerm_resource_group" "this" {
  name = coalesce(var.resource_group, var.aks_cluster.resource_group)
}

locals {
  resource_group = data.azurerm_resource_group.this.name
  location       = data.azurerm_kubernetes_cluster.this.location
}

# This is only a warning, because the address does not reveal the tier.
check "event_hubs" {
  assert {
    condition     = !strcontains(var.kafka.bootstrap, "servicebus.windows.net")
    error_message = "AutomatosX needs messages of 4 MB. Event Hubs allows them only in a Dedicated cluster, which is untested."
  }
}

module "common" {
  source = "../common"

  name           = var.name
  shards         = var.shards
  kafka          = var.kafka
  etcd_endpoints = var.etcd_endpoints
  store = {
    url     = "az://${azurerm_storage_container.store.name}"
    account = azurerm_storage_account.store.name
  }
  annotations = {
    for role, identity in azurerm_user_assigned_identity.this : role => {
      "azure.workload.identity/client-id" = identity.client_id
    }
  }
  pod_labels = { "azure.workload.identity/use" = "true" }
}

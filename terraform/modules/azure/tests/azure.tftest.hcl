mock_provider "random" {
  mock_resource "random_string" {
    defaults = { result = "x7k2p9" }
  }
}

mock_provider "azurerm" {
  source = "./tests/mocks"
}

variables {
  aks_cluster = { name = "prod", resource_group = "shop" }
  kafka       = { bootstrap = "kafka.example.org:9092", sasl = "plain", username = "ax" }
}

run "values_are_complete" {
  assert {
    condition = jsonencode(output.values.config.store) == jsonencode({
      account = "automatosxx7k2p9", url = "az://store"
    })
    error_message = "The store is ${jsonencode(output.values.config.store)}."
  }
  assert {
    condition = jsonencode(output.values.config.changes) == jsonencode({
      bootstrap = "kafka.example.org:9092", sasl = "plain", tls = true, username = "ax"
    })
    error_message = "Kafka is ${jsonencode(output.values.config.changes)}."
  }
  assert {
    condition = (
      output.values.query.serviceAccount.annotations["azure.workload.identity/client-id"] ==
      "11111111-2222-3333-4444-555555555555" && output.values.pods.labels["azure.workload.identity/use"] == "true"
    )
    error_message = "Pods would get no identity."
  }
  assert {
    condition     = jsonencode(yamldecode(output.values_yaml)) == jsonencode(output.values)
    error_message = "The file has other values than the map."
  }
}

run "each_role_has_its_own_rights" {
  assert {
    condition = {
      for key, grant in azurerm_role_assignment.change : key => [
        for term in split(" OR ", grant.condition) : regex("blobs:path\\] StringLike '(.*)'$", term)[0]
      ]
      } == {
      coordinator-write = ["accounts/*", "g*/s*/archive/*", "g*/s*/boundary/*", "eras/*", "g*/s*/manifests/*", "plugins/*", "probe/*", "records/*", "scip/*", "g*/s*/segments/*", "snapshots/*"]
      coordinator-delete = [
        "accounts/*", "g*/s*/archive/*", "blobs/*", "g*/s*/boundary/*", "copies/*", "eras/*", "g*/s*/manifests/*", "probe/*",
        "g*/s*/quarantine/*", "records/*", "g*/s*/repairs/*", "scip/*", "g*/s*/segments/*", "snapshots/*",
      ]
      indexer-write  = ["g*/s*/manifests/*", "probe/*", "g*/s*/quarantine/*", "records/*", "g*/s*/segments/*"]
      indexer-delete = ["g*/s*/manifests/*", "probe/*", "g*/s*/repairs/*", "g*/s*/segments/*"]
      ingest-write   = ["blobs/*", "copies/*", "probe/*", "records/*"]
      ingest-delete  = ["probe/*"]
      query-write    = ["accounts/*", "plugins/*", "g*/s*/repairs/*", "scip/*"]
      query-delete   = ["g*/s*/quarantine/*", "scip/*"]
    }
    error_message = "Rights have changed: ${jsonencode(azurerm_role_assignment.change)}"
  }
}

run "every_role_can_send_blob_batches" {
  assert {
    condition = (
      join(" ", azurerm_role_definition.batch.permissions[0].actions) ==
      "Microsoft.Storage/storageAccounts/blobServices/containers/write"
    )
    error_message = "Azure would reject every deletion."
  }
  assert {
    condition = alltrue([
      for role, identity in azurerm_user_assigned_identity.this : (
        azurerm_role_assignment.batch[role].principal_id == identity.principal_id &&
        azurerm_role_assignment.batch[role].role_definition_id == azurerm_role_definition.batch.role_definition_resource_id &&
        azurerm_role_assignment.batch[role].scope == azurerm_storage_container.store.id &&
        azurerm_role_assignment.batch[role].condition == null
      )
    ])
    error_message = "Each role needs an unconditional assignment on the container."
  }
}

run "event_hubs_warns" {
  command = plan
  variables {
    kafka = { bootstrap = "shop.servicebus.windows.net:9093" }
  }
  expect_failures = [check.event_hubs]
}

run "life_cycle_rules_spare_current_blobs" {
  assert {
    condition     = length(flatten(azurerm_storage_management_policy.store.rule[*].actions[*].base_blob)) == 0
    error_message = "A segment is needed until it is merged, however old it is."
  }
}

run "refuses_a_cluster_without_identities" {
  command = plan
  override_data {
    target = data.azurerm_kubernetes_cluster.this
    values = { oidc_issuer_enabled = false }
  }
  expect_failures = [data.azurerm_kubernetes_cluster.this]
}

run "refuses_bad_input" {
  command = plan
  variables {
    storage_account = "Code-Search"
    replication     = "three"
    kafka           = { bootstrap = "kafka.example.org:9092", sasl = "gssapi" }
  }
  expect_failures = [var.storage_account, var.replication, var.kafka]
}

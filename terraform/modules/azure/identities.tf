# An identity for the pods of each role, with the rights of modules/common.

locals {
  blobs = "Microsoft.Storage/storageAccounts/blobServices/containers/blobs"
  # Two roles that allow one thing each, so that a condition needs to speak of folders only.
  actions = {
    write  = ["${local.blobs}/write", "${local.blobs}/add/action"]
    delete = ["${local.blobs}/delete"]
  }
  grants = merge([
    for role, may in module.common.rights : {
      for action, folders in { write = distinct(concat(may.create, may.replace)), delete = may.delete } :
      "${role}-${action}" => { role = role, action = action, folders = folders } if length(folders) > 0
    }
  ]...)
}

resource "azurerm_user_assigned_identity" "this" {
  for_each = module.common.service_accounts

  name                = each.value
  resource_group_name = local.resource_group
  location            = local.location
  tags                = var.tags
}

resource "azurerm_federated_identity_credential" "this" {
  for_each = module.common.service_accounts

  name                      = "kubernetes"
  user_assigned_identity_id = azurerm_user_assigned_identity.this[each.key].id
  issuer                    = data.azurerm_kubernetes_cluster.this.oidc_issuer_url
  subject                   = "system:serviceaccount:${var.namespace}:${each.value}"
  audience                  = ["api://AzureADTokenExchange"]
}

resource "azurerm_role_definition" "this" {
  for_each = local.actions

  name        = "${azurerm_storage_account.store.name}: ${each.key} blobs"
  description = "For the pods of ${var.name}"
  scope       = data.azurerm_resource_group.this.id

  permissions {
    data_actions = each.value
  }
}

resource "azurerm_role_assignment" "read" {
  for_each = azurerm_user_assigned_identity.this

  scope                = azurerm_storage_container.store.id
  role_definition_name = "Storage Blob Data Reader"
  principal_id         = each.value.principal_id
  principal_type       = "ServicePrincipal"
}

resource "azurerm_role_assignment" "change" {
  for_each = local.grants

  scope              = azurerm_storage_container.store.id
  role_definition_id = azurerm_role_definition.this[each.value.action].role_definition_resource_id
  principal_id       = azurerm_user_assigned_identity.this[each.value.role].principal_id
  principal_type     = "ServicePrincipal"
  condition_version  = "2.0"
  condition = join(" OR ", [
    for folder in each.value.folders : "@Resource[${local.blobs}:path] StringLike '${module.common.folders[folder]}*'"
  ])
}

# AutomatosX sends every deletion as a Blob Batch request. Azure authorises the batch itself with this action on the
# container, and then each deletion in the batch with the conditions above. The batch has no blob path, so a condition on
# paths would reject it. See https://learn.microsoft.com/rest/api/storageservices/authorize-with-azure-active-directory
resource "azurerm_role_definition" "batch" {
  name        = "${azurerm_storage_account.store.name}: send blob batches"
  description = "For the pods of ${var.name}"
  scope       = data.azurerm_resource_group.this.id

  permissions {
    actions = ["Microsoft.Storage/storageAccounts/blobServices/containers/write"]
  }
}

resource "azurerm_role_assignment" "batch" {
  for_each = toset([for grant in local.grants : grant.role if grant.action == "delete"])

  scope              = azurerm_storage_container.store.id
  role_definition_id = azurerm_role_definition.batch.role_definition_resource_id
  principal_id       = azurerm_user_assigned_identity.this[each.key].principal_id
  principal_type     = "ServicePrincipal"
}

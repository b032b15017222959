# The container for objects, which is all that has to be backed up.
#
# AutomatosX collects its own garbage. A rule that deletes blobs by their age would delete what it still needs: a
# segment lives until it is merged, however old it is. An immutability policy would keep it from deleting anything. So
# the rule concerns only what is deleted already. Azure itself drops the parts of unfinished uploads after a week.

resource "random_string" "account" {
  length  = 6
  special = false
  upper   = false
}

resource "azurerm_storage_account" "store" {
  name = coalesce(
    var.storage_account, "${substr(replace(var.name, "-", ""), 0, 18)}${random_string.account.result}",
  )
  resource_group_name             = local.resource_group
  location                        = local.location
  account_tier                    = "Standard"
  account_replication_type        = var.replication
  allow_nested_items_to_be_public = false
  # Pods have identities, so that nobody needs the account's keys.
  shared_access_key_enabled       = false
  default_to_oauth_authentication = true
  local_user_enabled              = false
  tags                            = var.tags

  blob_properties {
    versioning_enabled = true

    delete_retention_policy {
      days = var.keep_deleted_days
    }
    container_delete_retention_policy {
      days = var.keep_deleted_days
    }
  }

  # Unlike S3 and Cloud Storage, Azure deletes an account or a container even if it holds data. A new name, resource group
  # or region replaces the account, and so can a change of `replication`. A management lock in this module would not
  # help, because Terraform would remove the lock first. docs/guides/deploy/azure.md explains how to delete the account.
  lifecycle {
    prevent_destroy = true
  }
}

resource "azurerm_storage_container" "store" {
  name                  = "store"
  storage_account_id    = azurerm_storage_account.store.id
  container_access_type = "private"

  lifecycle {
    prevent_destroy = true
  }
}

resource "azurerm_storage_management_policy" "store" {
  storage_account_id = azurerm_storage_account.store.id

  # A deleted or replaced blob becomes a version. Azure can only tell how long ago a version was written, and not since
  # when it is one. So versions go the next day, and from then on they can be restored for `keep_deleted_days`.
  rule {
    name    = "deleted-objects"
    enabled = true

    filters {
      blob_types = ["blockBlob"]
    }

    actions {
      version {
        delete_after_days_since_creation = 1
      }
    }
  }
}

output "values" {
  description = "Values for the chart helm/automatosx, as a map."
  value       = module.common.values
  # Pods would only wait for what is not there yet.
  depends_on = [
    azurerm_federated_identity_credential.this, azurerm_role_assignment.batch, azurerm_role_assignment.change,
    azurerm_role_assignment.read,
  ]
}

output "values_yaml" {
  description = "The same as a values file: terraform output -raw values_yaml >values.yaml"
  value       = yamlencode(module.common.values)
}

output "storage_account" {
  description = "Name of the storage account."
  value       = azurerm_storage_account.store.name
}

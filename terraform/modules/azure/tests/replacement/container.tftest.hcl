# The second run must fail, which a test file cannot express. tests/terraform/terraform.sh checks the errors.
mock_provider "random" {}

mock_provider "azurerm" {
  source = "./tests/mocks"
}

variables {
  aks_cluster     = { name = "prod", resource_group = "shop" }
  kafka           = { bootstrap = "kafka.example.org:9092" }
  storage_account = "code"
}

run "create" {}

# A mock does not know which attributes force a replacement, so this run requests the replacement directly.
run "replace" {
  command = plan
  plan_options {
    replace = [azurerm_storage_container.store]
  }
}

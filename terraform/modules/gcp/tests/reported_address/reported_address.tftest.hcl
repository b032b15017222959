# This test needs a provider that has `bootstrap_address`. tests/terraform/terraform.sh runs it with a stub.
mock_provider "random" {}

mock_provider "google" {
  mock_resource "google_managed_kafka_cluster" {
    defaults = { bootstrap_address = "bootstrap-a1.b2.europe-west3.managedkafka.s.cloud.goog" }
  }
}

run "pods_get_the_address_that_google_reports" {
  variables {
    project = "shop-prod"
    region  = "europe-west3"
    kafka   = { subnet = "projects/shop-prod/regions/europe-west3/subnetworks/gke" }
  }
  assert {
    condition     = output.values.config.changes.bootstrap == "bootstrap-a1.b2.europe-west3.managedkafka.s.cloud.goog:9092"
    error_message = "Kafka's address is ${output.values.config.changes.bootstrap}."
  }
}

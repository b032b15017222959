# The provider validates members and names, so the random strings that Terraform generates for mocks are not enough.
mock_data "google_project" {
  defaults = { number = "42" }
}
mock_data "google_container_cluster" {
  defaults = { endpoint = "gke.example.org", master_auth = [{ cluster_ca_certificate = "Y2VydGlmaWNhdGU=" }] }
}
mock_resource "google_service_account" {
  defaults = {
    email  = "automatosx-kafka@shop-prod.iam.gserviceaccount.com"
    member = "serviceAccount:automatosx-kafka@shop-prod.iam.gserviceaccount.com"
    name   = "projects/shop-prod/serviceAccounts/automatosx-kafka@shop-prod.iam.gserviceaccount.com"
  }
}

mock_provider "random" {}
mock_provider "helm" {}
mock_provider "kubernetes" {}

mock_provider "google" {
  mock_data "google_container_cluster" {
    defaults = { endpoint = "gke.example.org", master_auth = [{ cluster_ca_certificate = "Y2VydGlmaWNhdGU=" }] }
  }
}

run "ends_in_a_search_page" {
  variables {
    project     = "shop-prod"
    region      = "europe-west3"
    gke_cluster = "prod"
    sign_in     = "oidc"
    extra_values = [<<-END
      config:
        access: {url: "https://search.example.org"}
        oidc: {issuer: "https://id.example.org", client_id: code-search}
    END
    ]
  }
  assert {
    condition     = strcontains(output.search_page, "port-forward service/automatosx")
    error_message = "Nobody would find it: ${output.search_page}"
  }
}

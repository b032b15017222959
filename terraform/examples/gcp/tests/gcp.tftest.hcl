mock_provider "helm" {}
mock_provider "kubernetes" {}

mock_provider "random" {
  mock_resource "random_string" {
    defaults = { result = "x7k2p9" }
  }
}

mock_provider "google" {
  source = "../../modules/gcp/tests/mocks"
}

run "ends_in_a_search_page" {
  variables {
    project     = "shop-prod"
    region      = "europe-west3"
    gke_cluster = "prod"
    sign_in     = "oidc"

    kafka_bootstrap_address = "bootstrap-a1.b2.europe-west3.managedkafka.s.cloud.goog"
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

run "passes_ingress_to_the_release" {
  variables {
    project     = "shop-prod"
    region      = "europe-west3"
    gke_cluster = "prod"
    sign_in     = "oidc"

    kafka_bootstrap_address = "bootstrap-a1.b2.europe-west3.managedkafka.s.cloud.goog"
    extra_values = [<<-END
      config:
        access: {url: "https://search.example.org"}
        oidc: {issuer: "https://id.example.org", client_id: code-search}
    END
    ]

    ingress = { host = "search.example.org", controller = "traefik", tls_secret = "search" }
  }
  assert {
    condition     = output.search_page == "https://search.example.org/"
    error_message = "modules/helm does not receive the ingress variable."
  }
}

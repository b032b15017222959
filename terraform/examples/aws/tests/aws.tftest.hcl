mock_provider "helm" {}
mock_provider "kubernetes" {}

mock_provider "random" {
  mock_resource "random_string" {
    defaults = { result = "x7k2p9" }
  }
}

mock_provider "aws" {
  source = "../../modules/aws/tests/mocks"
}

run "ends_in_a_search_page" {
  variables {
    region      = "eu-central-1"
    eks_cluster = "prod"
    subnet_ids  = ["subnet-a", "subnet-b", "subnet-c"]
    sign_in     = "none"
  }
  assert {
    condition     = strcontains(output.search_page, "port-forward service/automatosx")
    error_message = "Nobody would find it: ${output.search_page}"
  }
}

run "passes_ingress_to_the_release" {
  variables {
    region      = "eu-central-1"
    eks_cluster = "prod"
    subnet_ids  = ["subnet-a", "subnet-b", "subnet-c"]
    sign_in     = "none"

    ingress = { host = "search.example.org", controller = "traefik", tls_secret = "search" }
  }
  assert {
    condition     = output.search_page == "https://search.example.org/"
    error_message = "modules/helm does not receive the ingress variable."
  }
}

mock_provider "random" {}
mock_provider "helm" {}
mock_provider "kubernetes" {}

mock_provider "aws" {
  mock_resource "aws_msk_cluster" {
    defaults = { bootstrap_brokers_sasl_scram = "b-1.example.org:9096,b-2.example.org:9096" }
  }
  mock_data "aws_eks_cluster" {
    defaults = {
      endpoint              = "https://eks.example.org"
      certificate_authority = [{ data = "Y2VydGlmaWNhdGU=" }]
      vpc_config            = [{ vpc_id = "vpc-1", cluster_security_group_id = "sg-1" }]
    }
  }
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

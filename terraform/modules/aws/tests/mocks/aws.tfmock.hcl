# The provider validates ARNs, so the random strings that Terraform generates for mocks are not enough.
mock_data "aws_region" {
  defaults = { region = "eu-central-1" }
}
mock_data "aws_eks_cluster" {
  defaults = {
    endpoint              = "https://eks.example.org"
    certificate_authority = [{ data = "Y2VydGlmaWNhdGU=" }]
    vpc_config            = [{ vpc_id = "vpc-1", cluster_security_group_id = "sg-cluster" }]
  }
}
mock_resource "aws_s3_bucket" {
  defaults = { arn = "arn:aws:s3:::code", bucket = "code" }
}
mock_resource "aws_iam_role" {
  defaults = { arn = "arn:aws:iam::123456789012:role/of-a-pod" }
}
mock_resource "aws_msk_cluster" {
  defaults = {
    arn                          = "arn:aws:kafka:eu-central-1:123456789012:cluster/automatosx/1"
    bootstrap_brokers_sasl_scram = "b-1.example.org:9096"
  }
}
mock_resource "aws_kms_key" {
  defaults = { arn = "arn:aws:kms:eu-central-1:123456789012:key/generated" }
}
mock_resource "aws_secretsmanager_secret" {
  defaults = { arn = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:AmazonMSK_automatosx-1" }
}

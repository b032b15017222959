output "kafka" {
  description = "How Kafka is reached: `kafka` of modules/azure, or `existing_kafka` of the other clouds."
  value = {
    bootstrap = replace(confluent_kafka_cluster.this.bootstrap_endpoint, "/^.*:[/][/]/", "")
    tls       = true
    sasl      = "plain"
    username  = confluent_api_key.this["pods"].id
  }
  depends_on = [confluent_kafka_topic.changes]
}

output "kafka_password" {
  description = "Password of Kafka, for the Kubernetes secret NAME-kafka."
  value       = confluent_api_key.this["pods"].secret
  sensitive   = true
}

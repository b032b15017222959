mock_provider "random" {
  mock_resource "random_string" {
    defaults = { result = "x7k2p9" }
  }
}

mock_provider "google" {
  source = "./tests/mocks"
}

variables {
  project = "shop-prod"
  region  = "europe-west3"
  kafka = {
    subnet            = "projects/shop-prod/regions/europe-west3/subnetworks/gke"
    bootstrap_address = "bootstrap-a1.b2.europe-west3.managedkafka.s.cloud.goog"
  }
}

run "values_are_complete" {
  assert {
    condition     = jsonencode(output.values.config.store) == jsonencode({ url = "gs://automatosx-x7k2p9" })
    error_message = "The store is ${jsonencode(output.values.config.store)}."
  }
  assert {
    condition = jsonencode(output.values.config.changes) == jsonencode({
      bootstrap = "bootstrap-a1.b2.europe-west3.managedkafka.s.cloud.goog:9092"
      sasl      = "plain"
      tls       = true
      username  = "automatosx-kafka@shop-prod.iam.gserviceaccount.com"
    })
    error_message = "Kafka is ${jsonencode(output.values.config.changes)}."
  }
  assert {
    condition     = jsonencode(yamldecode(output.values_yaml)) == jsonencode(output.values)
    error_message = "The file has other values than the map."
  }
}

run "each_role_has_its_own_rights" {
  assert {
    condition = {
      for key, grant in google_storage_bucket_iam_member.write : key => replace(
        grant.condition[0].expression, "projects/_/buckets/automatosx-x7k2p9/objects/", ""
      )
      if contains(["query-delete", "ingest-create", "ingest-delete", "indexer-delete"], key)
      } == {
      query-delete = "resource.name.extract('g{shard}/quarantine/') != '' || resource.name.startsWith('scip/')"
      ingest-create = join(" || ", [
        for f in ["blobs", "copies", "probe", "records"] : "resource.name.startsWith('${f}/')"
      ])
      ingest-delete = join(" || ", [for f in ["blobs", "copies", "probe"] : "resource.name.startsWith('${f}/')"])
      indexer-delete = join(" || ", [
        "resource.name.extract('g{shard}/quarantine/') != ''", "resource.name.extract('g{shard}/manifests/') != ''",
        "resource.name.startsWith('probe/')", "resource.name.extract('g{shard}/repairs/') != ''",
        "resource.name.extract('g{shard}/segments/') != ''",
      ])
    }
    error_message = "Rights have changed: ${jsonencode(google_storage_bucket_iam_member.write)}"
  }
  assert {
    condition     = strcontains(google_storage_bucket_iam_member.write["query-create"].condition[0].expression, "/plugins/')")
    error_message = "Query nodes write plugins."
  }
  assert {
    condition = alltrue([
      for grant in google_storage_bucket_iam_member.write : length(split("||", grant.condition[0].expression)) <= 13
    ])
    error_message = "Google takes no condition with more than 12 operators."
  }
  assert {
    condition = google_storage_bucket_iam_member.read["query"].member == join("/", [
      "principal://iam.googleapis.com/projects/42/locations/global/workloadIdentityPools",
      "shop-prod.svc.id.goog/subject/ns/automatosx/sa/automatosx-query",
    ])
    error_message = "Nobody has the rights of ${google_storage_bucket_iam_member.read["query"].member}."
  }
}

run "life_cycle_rules_spare_live_objects" {
  assert {
    condition = alltrue([
      for rule in google_storage_bucket.store.lifecycle_rule :
      one(rule.action).type != "Delete" || one(rule.condition).with_state == "ARCHIVED"
    ])
    error_message = "A segment is needed until it is merged, however old it is."
  }
}

run "bucket_with_objects_is_kept_by_default" {
  assert {
    condition     = google_storage_bucket.store.force_destroy == false
    error_message = "Terraform would empty and delete the bucket."
  }
}

run "unreported_address_warns_and_stays_in_the_legacy_format" {
  variables {
    kafka = { subnet = "projects/shop-prod/regions/europe-west3/subnetworks/gke" }
  }
  assert {
    condition = (
      output.values.config.changes.bootstrap == "bootstrap.automatosx.europe-west3.managedkafka.shop-prod.cloud.goog:9092"
    )
    error_message = "Existing installations would get the address ${output.values.config.changes.bootstrap}."
  }
  expect_failures = [check.kafka_address]
}

run "existing_kafka_creates_no_cluster" {
  variables {
    kafka          = null
    existing_kafka = { bootstrap = "kafka:9092" }
  }
  assert {
    condition     = length(google_managed_kafka_cluster.this) == 0 && output.values.config.changes.bootstrap == "kafka:9092"
    error_message = "Kafka is ${jsonencode(output.values.config.changes)}."
  }
}

run "address_with_a_port_is_rejected" {
  command = plan
  variables {
    kafka = { subnet = "projects/shop-prod/regions/europe-west3/subnetworks/gke", bootstrap_address = "kafka:9092" }
  }
  expect_failures = [var.kafka]
}

run "refuses_bad_input" {
  command = plan
  variables {
    project        = "Shop"
    region         = "europe"
    kms_key        = "code"
    kafka          = { subnet = "gke", vcpus = 1 }
    bucket         = "Code"
    existing_kafka = null
  }
  expect_failures = [var.project, var.region, var.kms_key, var.kafka, var.bucket]
}

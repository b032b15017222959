mock_provider "random" {}

mock_provider "aws" {
  source = "./tests/mocks"
}

variables {
  eks_cluster = "prod"
  kafka       = { subnet_ids = ["subnet-a", "subnet-b", "subnet-c"] }
}

run "values_are_complete" {
  assert {
    condition     = output.values.mode == "cluster" && output.values.config.cluster.shards == 16
    error_message = "The chart would not start a cluster."
  }
  assert {
    condition     = jsonencode(output.values.config.store) == jsonencode({ url = "s3://code", region = "eu-central-1" })
    error_message = "The store is ${jsonencode(output.values.config.store)}."
  }
  assert {
    condition = (
      jsonencode(output.values.config.changes) ==
      jsonencode({ bootstrap = "b-1.example.org:9096", sasl = "scram-sha-512", tls = true, username = "automatosx" })
    )
    error_message = "Kafka is ${jsonencode(output.values.config.changes)}."
  }
  assert {
    condition     = output.values.secrets.changes.password == { existingSecret = "automatosx-kafka", key = "password" }
    error_message = "The password of Kafka is missing."
  }
  assert {
    condition     = jsonencode(yamldecode(output.values_yaml)) == jsonencode(output.values)
    error_message = "The file has other values than the map."
  }
}

run "each_role_has_its_own_rights" {
  assert {
    condition = {
      for role, policy in aws_iam_role_policy.store : role => {
        for statement in jsondecode(policy.policy).Statement : statement.Sid => [
          for arn in statement.Resource : trimprefix(arn, "arn:aws:s3:::code")
        ]
      }
      } == {
      query = {
        List   = [""]
        Read   = ["/*"]
        Write  = ["/accounts/*", "/plugins/*", "/g*/s*/repairs/*", "/scip/*"]
        Delete = ["/g*/s*/quarantine/*", "/scip/*"]
      }
      ingest = {
        List   = [""]
        Read   = ["/*"]
        Write  = ["/blobs/*", "/copies/*", "/probe/*", "/records/*"]
        Delete = ["/probe/*"]
      }
      indexer = {
        List   = [""]
        Read   = ["/*"]
        Write  = ["/g*/s*/manifests/*", "/probe/*", "/g*/s*/quarantine/*", "/records/*", "/g*/s*/segments/*"]
        Delete = ["/g*/s*/manifests/*", "/probe/*", "/g*/s*/repairs/*", "/g*/s*/segments/*"]
      }
      coordinator = {
        List  = [""]
        Read  = ["/*"]
        Write = ["/accounts/*", "/g*/s*/archive/*", "/g*/s*/boundary/*", "/eras/*", "/g*/s*/manifests/*", "/plugins/*", "/probe/*", "/records/*", "/scip/*", "/g*/s*/segments/*", "/snapshots/*"]
        Delete = [
          "/accounts/*", "/g*/s*/archive/*", "/blobs/*", "/g*/s*/boundary/*", "/copies/*", "/eras/*", "/g*/s*/manifests/*", "/probe/*",
          "/g*/s*/quarantine/*", "/records/*", "/g*/s*/repairs/*", "/scip/*", "/g*/s*/segments/*", "/snapshots/*",
        ]
      }
    }
    error_message = "Rights have changed: ${jsonencode(values(aws_iam_role_policy.store)[*].policy)}"
  }
  assert {
    condition     = !strcontains(jsonencode(values(aws_iam_role_policy.store)[*].policy), "DeleteObjectVersion")
    error_message = "A pod could delete versions for good."
  }
}

run "life_cycle_rules_spare_current_objects" {
  assert {
    # The mock reports 0 if `days` is not set.
    condition = alltrue([
      for when in flatten(aws_s3_bucket_lifecycle_configuration.store.rule[*].expiration) :
      coalesce(when.days, 0) == 0 && when.date == null
    ])
    error_message = "A segment is needed until it is merged, however old it is."
  }
}

run "bucket_with_objects_is_kept_by_default" {
  assert {
    condition     = aws_s3_bucket.store.force_destroy == false
    error_message = "Terraform would empty and delete the bucket."
  }
}

run "larger_volume_of_existing_cluster_warns" {
  command = plan
  variables {
    kafka = { subnet_ids = ["subnet-a", "subnet-b", "subnet-c"], volume_gb = 700 }
  }
  expect_failures = [check.kafka_volume]
}

run "equal_volume_sizes_turn_autoscaling_off" {
  variables {
    kafka = { subnet_ids = ["subnet-a", "subnet-b", "subnet-c"], max_volume_gb = 100 }
  }
  assert {
    condition     = length(aws_appautoscaling_target.volume) + length(aws_appautoscaling_policy.volume) == 0
    error_message = "The apply would fail in a region without storage autoscaling."
  }
}

run "volumes_grow_by_default" {
  assert {
    condition     = aws_appautoscaling_target.volume[0].max_capacity == 1000 && length(aws_appautoscaling_policy.volume) == 1
    error_message = "Kafka's disks would not grow."
  }
}

run "pods_get_roles_by_pod_identity" {
  assert {
    condition = (
      [for role, link in aws_eks_pod_identity_association.this : "${link.namespace}/${link.service_account}"] ==
      [for role in ["coordinator", "indexer", "ingest", "query"] : "automatosx/automatosx-${role}"]
    )
    error_message = "A service account has no role."
  }
  assert {
    condition = (
      jsonencode(output.values.query.serviceAccount) ==
      jsonencode({ name = "automatosx-query", annotations = {} })
    )
    error_message = "The chart would make another service account: ${jsonencode(output.values.query)}."
  }
}

run "pods_get_roles_by_service_account" {
  variables {
    namespace         = "search"
    oidc_provider_arn = "arn:aws:iam::123456789012:oidc-provider/oidc/ABC"
  }
  assert {
    condition     = length(aws_eks_pod_identity_association.this) == 0
    error_message = "One way is enough."
  }
  assert {
    condition = (
      jsondecode(aws_iam_role.this["query"].assume_role_policy).Statement[0].Condition.StringEquals["oidc/ABC:sub"] ==
      "system:serviceaccount:search:automatosx-query"
    )
    error_message = "Another service account could take the role."
  }
  assert {
    condition = (
      output.values.query.serviceAccount.annotations ==
      tomap({ "eks.amazonaws.com/role-arn" = "arn:aws:iam::123456789012:role/of-a-pod" })
    )
    error_message = "The service account does not name its role."
  }
}

run "a_key_of_your_own" {
  variables {
    kms_key_arn = "arn:aws:kms:eu-central-1:123456789012:key/k"
  }
  assert {
    condition     = length(aws_kms_key.kafka) == 0 && aws_secretsmanager_secret.kafka[0].kms_key_id == var.kms_key_arn
    error_message = "The password has another key."
  }
  assert {
    condition = (
      [for s in jsondecode(aws_iam_role_policy.store["query"].policy).Statement : s.Action if s.Sid == "Key"] ==
      [["kms:Decrypt", "kms:GenerateDataKey"]]
    )
    error_message = "Query nodes read, and write plugins."
  }
}

run "an_existing_kafka" {
  variables {
    kafka          = null
    existing_kafka = { bootstrap = "kafka:9092", tls = false, sasl = "" }
  }
  assert {
    condition     = length(aws_msk_cluster.this) == 0 && output.kafka_password == null
    error_message = "Another Kafka was created."
  }
  assert {
    condition = (
      jsonencode([output.values.config.changes, output.values.secrets.changes]) ==
      jsonencode([{ bootstrap = "kafka:9092", tls = false }, {}])
    )
    error_message = "Kafka is ${jsonencode(output.values.config.changes)}."
  }
}

run "refuses_bad_input" {
  command = plan
  variables {
    name              = "Code_Search"
    shards            = 0
    bucket            = "code.search"
    keep_deleted_days = 0
    kms_key_arn       = "alias/code"
    oidc_provider_arn = "https://oidc.eks.eu-central-1.amazonaws.com/id/ABC"
    etcd_endpoints    = ["etcd:2379"]
    kafka             = { subnet_ids = ["subnet-a", "subnet-a"] }
  }
  expect_failures = [
    var.name, var.shards, var.bucket, var.keep_deleted_days, var.kms_key_arn, var.oidc_provider_arn, var.etcd_endpoints,
    var.kafka,
  ]
}

run "refuses_two_kafkas" {
  command = plan
  variables {
    existing_kafka = { bootstrap = "kafka:9092" }
  }
  expect_failures = [var.existing_kafka]
}

run "refuses_no_kafka" {
  command = plan
  variables {
    kafka = null
  }
  expect_failures = [var.existing_kafka]
}

# Kafka in MSK. Clients come over TLS with a user and a password (SCRAM), which MSK takes from a secret. That secret's
# name has to begin with AmazonMSK_, and its key must not be the default one.

locals {
  create = var.kafka == null ? 0 : 1
  user   = var.name
  kafka = var.kafka == null ? var.existing_kafka : {
    bootstrap = one(aws_msk_cluster.this[*].bootstrap_brokers_sasl_scram)
    tls       = true
    sasl      = "scram-sha-512"
    username  = local.user
  }
  # Some regions have no storage autoscaling, so it must be possible to do without it.
  autoscale = try(var.kafka.max_volume_gb > var.kafka.volume_gb, false) ? 1 : 0
  # Port of SCRAM over TLS.
  port = 9096
  # The cluster's own security group is on nodes of managed groups and of EKS Auto Mode.
  clients = var.kafka == null ? {} : merge(
    { cluster = one(data.aws_eks_cluster.this.vpc_config).cluster_security_group_id },
    { for i, group in var.kafka.client_security_group_ids : "client-${i}" => group },
  )
}

resource "aws_security_group" "kafka" {
  count = local.create

  name_prefix = "${var.name}-kafka-"
  description = "Kafka of ${var.name}"
  vpc_id      = one(data.aws_eks_cluster.this.vpc_config).vpc_id
  tags        = var.tags

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_vpc_security_group_ingress_rule" "kafka" {
  for_each = local.clients

  security_group_id            = aws_security_group.kafka[0].id
  referenced_security_group_id = each.value
  description                  = "Pods of ${var.eks_cluster}"
  ip_protocol                  = "tcp"
  from_port                    = local.port
  to_port                      = local.port
  tags                         = var.tags
}

resource "aws_msk_cluster" "this" {
  count = local.create

  cluster_name           = var.name
  kafka_version          = var.kafka.version
  number_of_broker_nodes = length(var.kafka.subnet_ids) * var.kafka.brokers_per_zone
  tags                   = var.tags

  broker_node_group_info {
    instance_type   = var.kafka.instance_type
    client_subnets  = var.kafka.subnet_ids
    security_groups = [aws_security_group.kafka[0].id]

    storage_info {
      ebs_storage_info {
        volume_size = var.kafka.volume_gb
      }
    }
  }

  client_authentication {
    sasl {
      scram = true
    }
  }

  encryption_info {
    encryption_at_rest_kms_key_arn = var.kms_key_arn

    encryption_in_transit {
      client_broker = "TLS"
      in_cluster    = true
    }
  }

  lifecycle {
    # After autoscaling, Terraform would otherwise try to shrink the disks, which MSK rejects.
    ignore_changes = [broker_node_group_info[0].storage_info[0].ebs_storage_info[0].volume_size]
  }
}

check "kafka_volume" {
  assert {
    condition = alltrue([
      for cluster in aws_msk_cluster.this :
      cluster.broker_node_group_info[0].storage_info[0].ebs_storage_info[0].volume_size >= var.kafka.volume_gb
    ])
    error_message = join(" ", [
      "Kafka's disks are smaller than kafka.volume_gb, which applies only to a new cluster.",
      "Grow them with `aws kafka update-broker-storage`, as described in docs/guides/deploy/aws.md.",
    ])
  }
}

resource "aws_appautoscaling_target" "volume" {
  count = local.autoscale

  service_namespace  = "kafka"
  scalable_dimension = "kafka:broker-storage:VolumeSize"
  resource_id        = aws_msk_cluster.this[0].arn
  min_capacity       = 1
  max_capacity       = var.kafka.max_volume_gb
}

resource "aws_appautoscaling_policy" "volume" {
  count = local.autoscale

  name               = "${var.name}-kafka-volume"
  policy_type        = "TargetTrackingScaling"
  service_namespace  = aws_appautoscaling_target.volume[0].service_namespace
  scalable_dimension = aws_appautoscaling_target.volume[0].scalable_dimension
  resource_id        = aws_appautoscaling_target.volume[0].resource_id

  target_tracking_scaling_policy_configuration {
    target_value     = 60
    disable_scale_in = true

    predefined_metric_specification {
      predefined_metric_type = "KafkaBrokerStorageUtilization"
    }
  }
}

resource "random_password" "kafka" {
  count = local.create

  length  = 40
  special = false
}

resource "aws_kms_key" "kafka" {
  count = var.kafka != null && var.kms_key_arn == null ? 1 : 0

  description         = "Password of Kafka for ${var.name}"
  enable_key_rotation = true
  tags                = var.tags
}

resource "aws_secretsmanager_secret" "kafka" {
  count = local.create

  name_prefix = "AmazonMSK_${var.name}-"
  description = "User and password of Kafka for ${var.name}"
  kms_key_id  = coalesce(var.kms_key_arn, one(aws_kms_key.kafka[*].arn))
  tags        = var.tags
}

resource "aws_secretsmanager_secret_version" "kafka" {
  count = local.create

  secret_id     = aws_secretsmanager_secret.kafka[0].id
  secret_string = jsonencode({ username = local.user, password = random_password.kafka[0].result })
}

# MSK would attach the same policy by itself, and each later plan would want to remove it.
resource "aws_secretsmanager_secret_policy" "kafka" {
  count = local.create

  secret_arn = aws_secretsmanager_secret.kafka[0].arn
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "AWSKafkaResourcePolicy"
      Effect    = "Allow"
      Principal = { Service = "kafka.amazonaws.com" }
      Action    = "secretsmanager:getSecretValue"
      Resource  = aws_secretsmanager_secret.kafka[0].arn
    }]
  })
}

resource "aws_msk_scram_secret_association" "kafka" {
  count = local.create

  cluster_arn     = aws_msk_cluster.this[0].arn
  secret_arn_list = [aws_secretsmanager_secret.kafka[0].arn]
  depends_on      = [aws_secretsmanager_secret_version.kafka, aws_secretsmanager_secret_policy.kafka]
}

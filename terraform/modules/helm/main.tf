# The release of the chart helm/automatosx, on what a module of a cloud made.

locals {
  # The address that the modules of the clouds take by default.
  own_etcd     = "automatosx-etcd"
  install_etcd = contains(var.values.config.coordination.endpoints, "http://${local.own_etcd}:2379")
  has_password = can(var.values.secrets.changes.password.key)
  namespace    = var.create_namespace ? kubernetes_namespace_v1.this[0].metadata[0].name : var.namespace

  etcd_client_values = local.install_etcd && var.etcd.tls != "disabled" ? [file("${path.module}/etcd/client-values.yaml")] : []

  values = merge(
    {
      # So that all names are known here.
      fullnameOverride = var.release
      repositories = [
        for repository in var.repositories : { for key, value in repository : key => value if value != null }
      ]
      # Pods read the password when they start. A few digits of its hash change with it, and do not tell it.
      pods = {
        annotations = { "checksum/kafka" = nonsensitive(substr(sha256(coalesce(var.kafka_password, "-")), 0, 8)) }
      }
    },
    var.sign_in == null ? {} : { signIn = var.sign_in },
    var.image == null ? {} : { image = var.image },
    var.storage_class == "" ? {} : {
      for role in ["indexer", "ingest", "query"] : role => { persistence = { storageClass = var.storage_class } }
    },
    var.ingress == null ? {} : {
      ingress = merge(
        {
          enabled     = true
          host        = var.ingress.host
          className   = var.ingress.class_name
          tlsSecret   = var.ingress.tls_secret
          annotations = var.ingress.annotations
        },
        # An empty controller is omitted, so that it does not override a controller in `values`.
        var.ingress.controller == "" ? {} : { controller = var.ingress.controller },
      )
    },
  )
}

# A warning and no error, so that releases from before sign-in go on. The chart itself refuses a new one, but only after
# Kafka is made.
check "sign_in" {
  assert {
    condition = anytrue(concat(
      [var.sign_in != null, can(var.values.signIn)], [for text in var.extra_values : can(yamldecode(text).signIn)]
    ))
    error_message = "Set sign_in to oidc, proxy, keys or none. Without it a new release is refused, and one that is there lets whoever reaches it read all code."
  }
}

check "etcd_tls" {
  assert {
    condition = !local.install_etcd || var.etcd.tls == "required"
    error_message = join(" ", [
      "With etcd.tls = \"${var.etcd.tls}\", any pod that can reach etcd can make itself an admin of AutomatosX.",
      "See docs/guides/etcd.md for the steps to \"required\".",
    ])
  }
}

resource "kubernetes_namespace_v1" "this" {
  count = var.create_namespace ? 1 : 0

  metadata {
    name   = var.namespace
    labels = { "pod-security.kubernetes.io/enforce" = "restricted" }
  }
}

resource "kubernetes_secret_v1" "kafka" {
  count = local.has_password && !var.kafka_secret_exists ? 1 : 0

  metadata {
    name      = var.values.secrets.changes.password.existingSecret
    namespace = local.namespace
  }
  data = { (var.values.secrets.changes.password.key) = var.kafka_password }

  lifecycle {
    precondition {
      condition     = var.kafka_password != null
      error_message = "Set kafka_password, or kafka_secret_exists if the secret with it is there already."
    }
  }
}

resource "helm_release" "etcd" {
  count = local.install_etcd ? 1 : 0

  name      = local.own_etcd
  namespace = local.namespace
  chart     = "${path.module}/etcd"
  timeout   = var.timeout_seconds
  values    = [yamlencode(merge(var.etcd, { storageClass = var.storage_class }))]
}

resource "helm_release" "this" {
  name      = var.release
  namespace = local.namespace
  chart     = coalesce(var.chart, "${path.module}/../../../helm/automatosx")
  version   = var.chart_version
  timeout   = var.timeout_seconds
  values    = concat([yamlencode(var.values), yamlencode(local.values)], local.etcd_client_values, var.extra_values)

  depends_on = [helm_release.etcd, kubernetes_secret_v1.kafka]
}

mock_provider "helm" {}
mock_provider "kubernetes" {}

variables {
  values = {
    mode    = "cluster"
    config  = { coordination = { endpoints = ["http://automatosx-etcd:2379"] } }
    secrets = { changes = { password = { existingSecret = "automatosx-kafka", key = "password" } } }
  }
  kafka_password = "hush"
  sign_in        = "keys"
}

run "installs_the_chart_beside_it" {
  assert {
    condition     = endswith(abspath(helm_release.this.chart), "/helm/automatosx")
    error_message = "The chart is ${helm_release.this.chart}."
  }
  assert {
    condition     = length(helm_release.etcd) == 1 && helm_release.etcd[0].name == "automatosx-etcd"
    error_message = "The values name an etcd that nobody installs."
  }
  assert {
    condition     = kubernetes_secret_v1.kafka[0].data == tomap({ password = "hush" })
    error_message = "The pods would not find the password of Kafka."
  }
  assert {
    condition = startswith(
      sha256("hush"), yamldecode(helm_release.this.values[1]).pods.annotations["checksum/kafka"]
    )
    error_message = "The pods would go on with an old password."
  }
  assert {
    condition     = !strcontains(join("", helm_release.this.values), "hush")
    error_message = "The password stands in the release."
  }
}

run "bundled_etcd_requires_tls_by_default" {
  assert {
    condition     = yamldecode(helm_release.etcd[0].values[0]).tls == "required"
    error_message = "etcd would accept any client."
  }
  assert {
    condition     = yamldecode(helm_release.this.values[2]).config.coordination.endpoints == ["https://automatosx-etcd:2379"]
    error_message = "The pods would not use TLS."
  }
}

run "migrating_etcd_warns_and_moves_the_pods_to_tls" {
  variables {
    etcd = { tls = "migrating" }
  }
  assert {
    condition     = yamldecode(helm_release.this.values[2]).certificates.coordination.existingSecret == "automatosx-etcd-client"
    error_message = "The pods would have no certificate when etcd starts to require it."
  }
  expect_failures = [check.etcd_tls]
}

run "etcd_without_tls_warns_and_leaves_the_pods_unchanged" {
  variables {
    etcd = { tls = "disabled" }
  }
  assert {
    condition     = length(helm_release.this.values) == 2
    error_message = "The pods would use TLS with an etcd that has none."
  }
  expect_failures = [check.etcd_tls]
}

run "unknown_tls_mode_is_rejected" {
  command = plan
  variables {
    etcd = { tls = "true" }
  }
  expect_failures = [var.etcd]
}

run "an_etcd_of_your_own" {
  variables {
    values = {
      mode    = "cluster"
      config  = { coordination = { endpoints = ["https://etcd.example.org:2379"] } }
      secrets = { changes = {} }
    }
    kafka_password = null
  }
  assert {
    condition     = length(helm_release.etcd) == 0 && length(kubernetes_secret_v1.kafka) == 0
    error_message = "Something was installed that nobody needs."
  }
  assert {
    condition     = !strcontains(join("", helm_release.this.values), "automatosx-etcd")
    error_message = "The pods would get the address or the certificate of the bundled etcd."
  }
}

run "a_password_that_is_there" {
  variables {
    kafka_password      = null
    kafka_secret_exists = true
  }
  assert {
    condition     = length(kubernetes_secret_v1.kafka) == 0
    error_message = "The secret of somebody else would be replaced."
  }
}

run "refuses_a_kafka_without_its_password" {
  command = plan
  variables {
    kafka_password = null
  }
  expect_failures = [kubernetes_secret_v1.kafka]
}

run "an_address_for_people" {
  variables {
    ingress = { host = "search.example.org", class_name = "nginx", tls_secret = "search" }
  }
  assert {
    condition     = output.search_page == "https://search.example.org/"
    error_message = "Nobody would find it: ${output.search_page}"
  }
  assert {
    condition     = !contains(keys(yamldecode(helm_release.this.values[1]).ingress), "controller")
    error_message = "An unset controller must not be passed to the chart."
  }
}

run "passes_the_ingress_controller_to_the_chart" {
  variables {
    ingress = { host = "search.example.org", class_name = "public", controller = "alb" }
  }
  assert {
    condition     = yamldecode(helm_release.this.values[1]).ingress.controller == "alb"
    error_message = "The chart does not receive ingress.controller."
  }
}

run "rejects_an_unknown_ingress_controller" {
  command = plan
  variables {
    ingress = { host = "search.example.org", controller = "nginx" }
  }
  expect_failures = [var.ingress]
}

run "says_who_gets_in" {
  assert {
    condition     = yamldecode(helm_release.this.values[1]).signIn == "keys"
    error_message = "The chart is not told."
  }
}

run "warns_of_no_choice_and_makes_none" {
  variables {
    sign_in = null
  }
  assert {
    condition     = !strcontains(join("", helm_release.this.values), "signIn")
    error_message = "The module has chosen for the operator."
  }
  expect_failures = [check.sign_in]
}

run "takes_the_choice_from_further_values" {
  variables {
    sign_in      = null
    extra_values = ["signIn: keys"]
  }
}

run "refuses_bad_input" {
  command = plan
  variables {
    release      = "Search"
    chart        = "oci://registry.example.org/charts/automatosx"
    image        = { repository = "ax", digest = "latest" }
    etcd         = { replicas = 2 }
    extra_values = ["values.yaml"]
    sign_in      = "saml"
  }
  expect_failures = [var.release, var.chart_version, var.image, var.etcd, var.extra_values, var.sign_in]
}

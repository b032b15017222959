output "search_page" {
  description = "Where the search page is, or the command that opens a way to it."
  value = (
    var.ingress != null
    ? "${var.ingress.tls_secret == "" ? "http" : "https"}://${var.ingress.host}/"
    : "kubectl -n ${var.namespace} port-forward service/${var.release} 7080:80   # then http://127.0.0.1:7080"
  )
  depends_on = [helm_release.this]
}

output "admin_token" {
  description = "The command that prints the admin token, which may do everything."
  value       = "kubectl -n ${var.namespace} get secret ${var.release}-admin -o 'jsonpath={.data.token}' | base64 -d"
}

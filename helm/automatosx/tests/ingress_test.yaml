suite: ingress controllers and gateways
release: {name: automatosx, namespace: search}
templates: [ingress.yaml, services.yaml, config.yaml, NOTES.txt]
tests:
  - it: accepts a wildcard host with a certificate
    template: ingress.yaml
    set: {ingress: {enabled: true, host: "*.example.org", tlsSecret: wildcard}}
    asserts:
      - equal: {path: spec.tls, value: [{secretName: wildcard, hosts: ["*.example.org"]}]}

  - it: routes extra hosts like the first host
    template: ingress.yaml
    set: {ingress: {enabled: true, host: a.example.org, extraHosts: [b.example.org], tlsSecret: both}}
    asserts:
      - equal: {path: "spec.tls[0].hosts", value: [a.example.org, b.example.org]}
      - equal: {path: "spec.rules[0].host", value: a.example.org}
      - equal: {path: "spec.rules[1].host", value: b.example.org}
      - equal: {path: "spec.rules[1].http.paths[0].backend.service.name", value: automatosx}

  - it: lets nodes accept the extra hosts
    template: config.yaml
    documentSelector: {path: kind, value: ConfigMap}
    set:
      config.access.url: https://a.example.org
      ingress: {enabled: true, host: a.example.org, extraHosts: [b.example.org, "*.example.net"]}
    asserts:
      - matchRegex: {path: 'data["ax.toml"]', pattern: 'hosts = \["automatosx.search.svc","b.example.org"\]'}

  - it: marks the service's port as HTTPS, and warns if the controller is not named
    set: {ingress.enabled: true, certificates.query.existingSecret: page}
    asserts:
      - {template: services.yaml, equal: {path: "spec.ports[0].appProtocol", value: https}}
      - {template: ingress.yaml, notExists: {path: metadata.annotations}}
      - {template: NOTES.txt, matchRegexRaw: {pattern: "ingress.controller"}}

  - it: leaves the health probe of a load balancer service on TCP
    template: services.yaml
    set: {ingress.enabled: true, certificates.query.existingSecret: page, service.type: LoadBalancer}
    asserts:
      - notExists: {path: "spec.ports[0].appProtocol"}

  - it: raises the body limit of ingress-nginx to the size of a plugin
    template: ingress.yaml
    set: {ingress: {enabled: true, controller: ingress-nginx}}
    asserts:
      - equal: {path: metadata.annotations, value: {nginx.ingress.kubernetes.io/proxy-body-size: 64m}}

  - it: prefers the user's annotations
    template: ingress.yaml
    set: {ingress: {enabled: true, controller: ingress-nginx, annotations: {nginx.ingress.kubernetes.io/proxy-body-size: 8m}}}
    asserts:
      - equal: {path: metadata.annotations, value: {nginx.ingress.kubernetes.io/proxy-body-size: 8m}}

  - it: makes ingress-nginx use HTTPS for searches
    template: ingress.yaml
    documentSelector: {path: metadata.name, value: automatosx}
    set: &nginx
      ingress: {enabled: true, controller: ingress-nginx, host: search.example.org, tlsSecret: public}
      certificates.query.existingSecret: page
      secrets.ingest.webhook_secret.value: secret
    asserts:
      - equal: {path: 'metadata.annotations["nginx.ingress.kubernetes.io/backend-protocol"]', value: HTTPS}
      - lengthEqual: {path: "spec.rules[0].http.paths", count: 1}

  - it: keeps ingress-nginx on HTTP for webhooks
    template: ingress.yaml
    documentSelector: {path: metadata.name, value: automatosx-webhooks}
    set: *nginx
    asserts:
      - equal: {path: 'metadata.annotations["nginx.ingress.kubernetes.io/backend-protocol"]', value: HTTP}
      - notExists: {path: spec.tls}
      - equal:
          path: spec.rules
          value:
            - host: search.example.org
              http:
                paths:
                  - {path: /webhooks/, pathType: Prefix, backend: {service: {name: automatosx-webhooks, port: {number: 7083}}}}

  - it: makes Traefik use HTTPS for searches
    template: services.yaml
    documentSelector: {path: metadata.name, value: automatosx}
    set: &traefik
      ingress: {enabled: true, controller: traefik}
      certificates.query: {existingSecret: page, ca: ca.crt}
      secrets.ingest.webhook_secret.value: secret
    asserts:
      - equal:
          path: metadata.annotations
          value:
            traefik.ingress.kubernetes.io/service.serversscheme: https
            traefik.ingress.kubernetes.io/service.serverstransport: search-automatosx@kubernetescrd

  - it: makes Traefik verify the service's name
    template: ingress.yaml
    documentSelector: {path: kind, value: ServersTransport}
    set: *traefik
    asserts:
      - equal: {path: metadata.name, value: automatosx}
      - equal: {path: spec, value: {serverName: automatosx.search.svc, rootCAsSecrets: [page]}}

  - it: gives the webhooks of one pod a service without the HTTPS annotations
    template: services.yaml
    documentSelector: {path: metadata.name, value: automatosx-webhooks}
    set: *traefik
    asserts:
      - notExists: {path: metadata.annotations}
      - equal: {path: spec.ports, value: [{name: webhooks, port: 7083, targetPort: webhooks}]}

  - it: makes an ALB check readiness
    template: ingress.yaml
    set: {ingress: {enabled: true, controller: alb}}
    asserts:
      - equal:
          path: metadata.annotations
          value: {alb.ingress.kubernetes.io/healthcheck-path: /readyz, alb.ingress.kubernetes.io/target-type: ip}

  - it: makes an ALB use HTTPS for searches and their health check
    template: services.yaml
    set: {ingress: {enabled: true, controller: alb}, certificates.query.existingSecret: page}
    asserts:
      - equal:
          path: metadata.annotations
          value: {alb.ingress.kubernetes.io/backend-protocol: HTTPS, alb.ingress.kubernetes.io/healthcheck-protocol: HTTPS}

  - it: makes an ALB accept the webhook port of one pod, which has no health route
    template: services.yaml
    documentSelector: {path: metadata.name, value: automatosx-webhooks}
    set: {ingress: {enabled: true, controller: alb}, secrets.ingest.webhook_secret.value: secret}
    asserts:
      - equal: {path: metadata.annotations, value: {alb.ingress.kubernetes.io/success-codes: "200,404"}}

  - it: makes a gateway use HTTPS for searches only
    template: ingress.yaml
    documentSelector: {path: kind, value: BackendTLSPolicy}
    set:
      certificates.query.existingSecret: page
      gateway: {enabled: true, parentRefs: [{name: public}], backendTLS: {enabled: true, caConfigMap: authority}}
    asserts:
      - equal:
          path: spec
          value:
            targetRefs: [{group: "", kind: Service, name: automatosx, sectionName: http}]
            validation: {hostname: automatosx.search.svc, caCertificateRefs: [{group: "", kind: ConfigMap, name: authority}]}

  - it: makes a gateway trust the system CAs if no CA is named
    template: ingress.yaml
    documentSelector: {path: kind, value: BackendTLSPolicy}
    set:
      certificates.query.existingSecret: page
      gateway: {enabled: true, parentRefs: [{name: public}], backendTLS: {enabled: true}}
    asserts:
      - equal: {path: spec.validation, value: {hostname: automatosx.search.svc, wellKnownCACertificates: System}}

  - it: adds no policy to a gateway by default, and warns
    set: {certificates.query.existingSecret: page, gateway: {enabled: true, parentRefs: [{name: public}]}}
    asserts:
      - {template: ingress.yaml, hasDocuments: {count: 1}}
      - {template: NOTES.txt, matchRegexRaw: {pattern: "gateway.backendTLS"}}

  - it: restricts the clients of a load balancer
    template: services.yaml
    set: {service: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0/8]}}
    asserts:
      - equal: {path: spec.loadBalancerSourceRanges, value: [10.0.0.0/8]}

  - it: routes only the sub-path of the public URL
    template: ingress.yaml
    set:
      config.access.url: https://tools.example.org/code/
      ingress: {enabled: true, host: tools.example.org, path: /code}
    asserts:
      - equal: {path: "spec.rules[0].http.paths[0].path", value: /code}

  - it: routes webhooks under the sub-path at a gateway
    template: ingress.yaml
    set:
      config.access.url: https://tools.example.org/code
      secrets.ingest.webhook_secret: {existingSecret: hooks, key: secret}
      gateway: {enabled: true, parentRefs: [{name: public}]}
    asserts:
      - equal: {path: "spec.rules[0].matches[0].path.value", value: /code/webhooks/}
      - equal: {path: "spec.rules[1].matches[0].path.value", value: /code}

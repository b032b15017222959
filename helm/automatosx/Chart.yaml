apiVersion: v2
name: automatosx
description: Code search over all your repositories, on one pod or on a cluster
type: application
version: 0.6.0
appVersion: 0.1.0
kubeVersion: ">=1.27.0-0"
keywords: [search, code, git]
annotations:
  category: Developer tools
  licenses: Apache-2.0

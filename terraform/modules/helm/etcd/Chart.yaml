apiVersion: v2
name: etcd
description: The etcd of AutomatosX, for clusters that have no other one
type: application
version: 0.2.0
kubeVersion: ">=1.27.0-0"

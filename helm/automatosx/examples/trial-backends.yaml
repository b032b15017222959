# Kafka, etcd and an S3 server for a trial of `mode: cluster`: one small pod each, open to the whole Kubernetes cluster.
#
#   kubectl apply -f helm/automatosx/examples/trial-backends.yaml
#   helm install automatosx helm/automatosx -f helm/automatosx/examples/trial.yaml --set image.repository=YOURS
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: Service
    metadata: {name: trial-kafka}
    spec: {selector: {app: trial-kafka}, ports: [{port: 9092}]}
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: trial-kafka}
    data:
      server.properties: |
        process.roles=broker,controller
        node.id=1
        controller.quorum.voters=1@localhost:9093
        listeners=CLIENTS://:9092,CONTROLLER://localhost:9093
        advertised.listeners=CLIENTS://trial-kafka:9092
        listener.security.protocol.map=CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT
        inter.broker.listener.name=CLIENTS
        controller.listener.names=CONTROLLER
        log.dirs=/data/log
        offsets.topic.replication.factor=1
        auto.create.topics.enable=false
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: trial-kafka}
    spec:
      serviceName: trial-kafka
      selector: {matchLabels: {app: trial-kafka}}
      template:
        metadata: {labels: {app: trial-kafka}}
        spec:
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: &pod
            {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
          initContainers:
            - name: format
              image: &kafka apache/kafka:4.1.1
              command: [java, -cp, "/opt/kafka/libs/*", kafka.tools.StorageTool, format, --ignore-formatted]
              args: [--cluster-id, dHJpYWwtb2YtYS1jbHVzdA, --config, /config/server.properties]
              securityContext: &container
                {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts: &kafkaMounts
                - {name: data, mountPath: /data}
                - {name: config, mountPath: /config}
                - {name: tmp, mountPath: /tmp}
          containers:
            - name: kafka
              image: *kafka
              command: [java, -Xmx512m, -cp, "/opt/kafka/libs/*", kafka.Kafka, /config/server.properties]
              readinessProbe: {tcpSocket: {port: 9092}, periodSeconds: 2}
              resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 1Gi}}
              securityContext: *container
              volumeMounts: *kafkaMounts
          volumes:
            - {name: config, configMap: {name: trial-kafka}}
            - {name: tmp, emptyDir: {}}
      volumeClaimTemplates: &data
        - metadata: {name: data}
          spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}

  - apiVersion: v1
    kind: Service
    metadata: {name: trial-etcd}
    spec: {selector: {app: trial-etcd}, ports: [{port: 2379}]}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: trial-etcd}
    spec:
      serviceName: trial-etcd
      selector: {matchLabels: {app: trial-etcd}}
      template:
        metadata: {labels: {app: trial-etcd}}
        spec:
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: *pod
          containers:
            - name: etcd
              image: quay.io/coreos/etcd:v3.6.12
              command: [/usr/local/bin/etcd, --data-dir=/data/etcd]
              args: ["--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://trial-etcd:2379"]
              readinessProbe: {httpGet: {path: /health, port: 2379}, periodSeconds: 2}
              resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}
              securityContext: *container
              volumeMounts: [{name: data, mountPath: /data}]
      volumeClaimTemplates: *data

  - apiVersion: v1
    kind: Secret
    metadata: {name: trial-s3}
    stringData: {access-key: trial, secret-key: trial-secret}
  - apiVersion: v1
    kind: Service
    metadata: {name: trial-s3}
    spec: {selector: {app: trial-s3}, ports: [{port: 9000}]}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: trial-s3}
    spec:
      serviceName: trial-s3
      selector: {matchLabels: {app: trial-s3}}
      template:
        metadata: {labels: {app: trial-s3}}
        spec:
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: *pod
          containers:
            - name: s3
              image: ghcr.io/versity/versitygw:v1.8.0
              command: [/usr/local/bin/versitygw, --port, ":9000", --health, /health, posix, /buckets]
              env:
                - {name: ROOT_ACCESS_KEY, valueFrom: {secretKeyRef: {name: trial-s3, key: access-key}}}
                - {name: ROOT_SECRET_KEY, valueFrom: {secretKeyRef: {name: trial-s3, key: secret-key}}}
              readinessProbe: {httpGet: {path: /health, port: 9000}, periodSeconds: 2}
              resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}
              securityContext: *container
              volumeMounts:
                - {name: data, mountPath: /buckets}
                - {name: data, mountPath: /buckets/code-search, subPath: code-search}   # creates the bucket's directory
      volumeClaimTemplates: *data

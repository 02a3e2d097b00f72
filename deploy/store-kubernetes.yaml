# A store of three members; see docs/guide/kubernetes.md. Build the image with `mvn -Pimage package`, and set `image` to its
# location in your registry.
#
# The pods start only when their Secret exists:
#   coracle tls init cluster.pem --host store-clients && kubectl create secret generic store-tls --from-file=cluster.pem
#
# Do not apply this file to a cluster that runs without TLS, because a rolling update cannot enable TLS. To upgrade such a cluster,
# keep its manifest, and add the variable CORACLE_INSECURE: "true" before you change the image. That also survives a rollback.
# A cluster with TLS needs that variable too, as long as it serves etcd's API at an http URL.

# The members' DNS names. They must resolve for unready pods too, because a member is ready only after it has found the others.
apiVersion: v1
kind: Service
metadata:
  name: store
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: coracle-store}
  ports:
    - {name: raft, port: 60061}
---
# Routes etcd clients and the read-only status page to any ready member.
apiVersion: v1
kind: Service
metadata:
  name: store-clients
spec:
  selector: {app: coracle-store}
  ports:
    - {name: etcd, port: 2379}
    - {name: web, port: 8001}
---
# Admits only the members, and pods with the label store-client: "true".
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: store
spec:
  podSelector:
    matchLabels: {app: coracle-store}
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: coracle-store}
        - podSelector:
            matchLabels: {store-client: "true"}
---
# A node drain may evict only one member at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: store
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: coracle-store}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: store
spec:
  # To add members, change only this number.
  replicas: 3
  serviceName: store
  # With OrderedReady, the first pod would wait for the other pods, which would not start until the first is ready.
  # Without the feature gate MaxUnavailableStatefulSet, a Parallel rolling update stops the last pod even if an earlier pod
  # is down. Start an update only while all pods are ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: coracle-store}
  template:
    metadata:
      labels: {app: coracle-store}
    spec:
      # After the preStop hook, a member needs a few seconds to transfer its leadership, complete its requests and close its log.
      terminationGracePeriodSeconds: 35
      # The environment variables of services whose names begin with "coracle" would be mistaken for misspelled options.
      enableServiceLinks: false
      # Spread the members, because members on the same node fail together.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: coracle-store}
      # Together with the container's securityContext, this satisfies the Pod Security Standard "restricted".
      securityContext:
        runAsNonRoot: true
        # Makes the volume writable for the image's user.
        fsGroup: 65532
        # Without this policy, every mount gives that group access to all files.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: store
          image: coracle:0.1.0-SNAPSHOT
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: CORACLE_TLS_FILE, value: /tls/cluster.pem}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: DOMAIN, value: store.$(NAMESPACE).svc}
            # The store's default limits need this heap size.
            # With less than 2 GiB or two CPUs, Java may default to the Serial collector, which pauses the process for a whole collection.
            - {name: JAVA_TOOL_OPTIONS, value: "-Xmx1g -XX:+UseG1GC"}
          # Kubernetes expands $(NAME).
          args:
            - store
            - --founders=store-0.$(DOMAIN):60061,store-1.$(DOMAIN):60061,store-2.$(DOMAIN):60061
            - --raft-address=0.0.0.0:60061
            - --advertise-address=$(POD).$(DOMAIN):60061
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://$(POD).$(DOMAIN):2379
            - --web-server=0.0.0.0:8001
            - --data-directory=/data
          ports:
            - {name: raft, containerPort: 60061}
            - {name: etcd, containerPort: 2379}
            - {name: web, containerPort: 8001}
          # A pod that is waiting for the other members is live but not ready.
          livenessProbe:
            httpGet: {path: /health/live, port: web}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /health/ready, port: web}
            timeoutSeconds: 5
          # Keeps the pod serving while Kubernetes takes it out of its Service. Needs Kubernetes 1.30.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          # There is no CPU limit, because throttling would delay heartbeats.
          resources:
            requests: {cpu: 500m, memory: 1536Mi}
            limits: {memory: 1536Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            # Do not use subPath, which would hide updates of the Secret.
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: store-tls, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}

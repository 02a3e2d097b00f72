# A store of three members; docs/guide/kubernetes.md explains it. Set `image` to where your cluster finds the image of
# `mvn -Pimage package`.

# The members' names. They have to resolve before members are ready: no member is ready before it has found the others.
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
# For etcd's clients and the status page: any member that is ready.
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
# Without TLS, whoever reaches a port is trusted. So only the members may, and pods with the label store-client: "true".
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
# Draining nodes takes one member at a time.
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
  # For more members, change only this number.
  replicas: 3
  serviceName: store
  # Otherwise the first pod would wait for the others, which are not started before it is ready.
  # NB: without the feature gate MaxUnavailableStatefulSet, a rolling update then stops the last pod although an earlier one
  # is down. Begin an update only while all pods are ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: coracle-store}
  template:
    metadata:
      labels: {app: coracle-store}
    spec:
      # A member hands over leadership, ends its requests and closes its log, which takes a few seconds.
      terminationGracePeriodSeconds: 30
      # Variables for services whose names begin with "coracle" would look like misspelled options.
      enableServiceLinks: false
      # Members on one node fail together.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: coracle-store}
      # With the container's securityContext, this is what the Pod Security Standard "restricted" asks for.
      securityContext:
        runAsNonRoot: true
        # Makes the volume writable for the image's user.
        fsGroup: 65532
        # Otherwise each mount opens all files to that group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: store
          image: coracle:0.1.0-SNAPSHOT
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: DOMAIN, value: store.$(NAMESPACE).svc}
            # The heap that the store's default limits need.
            # With less than 2 GiB or two processors, Java may choose the Serial collector, which stops the process for a whole collection.
            - {name: JAVA_TOOL_OPTIONS, value: "-Xmx1g -XX:+UseG1GC"}
          # Kubernetes itself replaces $(NAME).
          args:
            - store
            - --founders=store-0.$(DOMAIN):60061,store-1.$(DOMAIN):60061,store-2.$(DOMAIN):60061
            - --raft-address=0.0.0.0:60061
            - --advertise-address=$(POD).$(DOMAIN):60061
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(POD).$(DOMAIN):2379
            - --web-server=0.0.0.0:8001
            - --data-directory=/data
          ports:
            - {name: raft, containerPort: 60061}
            - {name: etcd, containerPort: 2379}
            - {name: web, containerPort: 8001}
          # A pod that waits for the others is live, and not ready.
          livenessProbe:
            httpGet: {path: /health/live, port: web}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /health/ready, port: web}
            timeoutSeconds: 5
          # A limit for the processor would delay heartbeats.
          resources:
            requests: {cpu: 500m, memory: 1536Mi}
            limits: {memory: 1536Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}

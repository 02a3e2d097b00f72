# A memstore of three members. Set `image` to where your cluster finds the image of `mvn -Pimage package`.

# The members' names. They have to resolve before members are ready: no member is ready before it has found the others.
apiVersion: v1
kind: Service
metadata:
  name: coracle
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: coracle}
  ports:
    - {name: raft, port: 60061}
---
# For clients: any member that is ready.
apiVersion: v1
kind: Service
metadata:
  name: coracle-web
spec:
  selector: {app: coracle}
  ports:
    - {name: web, port: 8001}
---
# Whoever reaches the port of the members is trusted as one of them. For TLS (see SECURITY.md), mount a Secret without
# subPath, which would hide renewals, and point CORACLE_CACERT, CORACLE_CERT and CORACLE_KEY at its files. The certificate
# needs CA:FALSE, the names coracle-0.coracle to coracle-2.coracle, and the usages "server auth" and "client auth".
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coracle
spec:
  podSelector:
    matchLabels: {app: coracle}
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: coracle}
        # For backup-kubernetes.yaml.
        - podSelector:
            matchLabels: {coracle-client: "true"}
      ports:
        - {port: 60061}
    - ports:
        - {port: 8001}
---
# Draining nodes takes one member at a time: of three, two have to run.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coracle
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: coracle}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coracle
spec:
  replicas: 3
  serviceName: coracle
  # One after the other, the first member would wait for a majority that is not started before the first is ready.
  # NB: without the feature gate MaxUnavailableStatefulSet, a rolling update then stops the last pod although an earlier one
  # is down. Begin an update only while all pods are ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: coracle}
  template:
    metadata:
      labels: {app: coracle}
    spec:
      # A member hands over leadership, ends its requests and closes its log, which takes a few seconds.
      terminationGracePeriodSeconds: 30
      # Members on one node fail together.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: coracle}
      # With the container's securityContext, this is what the Pod Security Standard "restricted" asks for.
      securityContext:
        runAsNonRoot: true
        # Makes the volume writable for the image's user.
        fsGroup: 65532
        # Otherwise each mount opens all files to that group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: coracle
          image: coracle:0.1.0-SNAPSHOT
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # With less than 2 GiB or two processors, Java may choose the Serial collector, which stops the process for a whole collection.
            - {name: JAVA_TOOL_OPTIONS, value: "-XX:+UseG1GC"}
          # Only coracle-0 may begin a cluster. If its volume was lost, it joins the others instead.
          command:
            - sh
            - -c
            - |
              case $POD_NAME in
                coracle-0) others="--companions coracle-1.coracle:60061,coracle-2.coracle:60061" ;;
                *) others="--peer-addr coracle-0.coracle:60061" ;;
              esac
              exec coracle memstore --raft-addr 0.0.0.0:60061 --advertise-addr "$POD_NAME.coracle:60061" \
                --web-server 0.0.0.0:8001 --data-dir /data $others
          ports:
            - {name: raft, containerPort: 60061}
            - {name: web, containerPort: 8001}
          livenessProbe:
            httpGet: {path: /health/live, port: web}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /health/ready, port: web}
            timeoutSeconds: 5
          # Java takes a quarter of the memory for its heap. A limit for the processor would delay heartbeats.
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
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

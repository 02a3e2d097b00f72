# A memstore of three members. Build the image with `mvn -Pimage package`, and set `image` to its location in your registry.
#
# The pods start only when their Secret exists:
#   coracle tls init cluster.pem && kubectl create secret generic coracle-tls --from-file=cluster.pem
#
# Do not apply this file to a cluster that runs without TLS, because a rolling update cannot enable TLS. To upgrade such a cluster,
# keep its manifest, and add the variable CORACLE_INSECURE: "true" before you change the image. That also survives a rollback.
#
# The web port has no authentication, so it serves only probes, metrics and a read-only status page. To open the data API (/store) and
# the other routes, enable CORACLE_INSECURE below. Every pod that the network policy admits can then change the data and the members.

# The members' DNS names. They must resolve for unready pods too, because a member is ready only after it has found the others.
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
# Routes clients to any ready member.
apiVersion: v1
kind: Service
metadata:
  name: coracle-web
spec:
  selector: {app: coracle}
  ports:
    - {name: web, port: 8001}
---
# Admits only the members, and pods with the label coracle-client: "true", such as the job in backup-kubernetes.yaml.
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
        - podSelector:
            matchLabels: {coracle-client: "true"}
---
# A node drain may evict only one member at a time, because two of the three must keep running.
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
  # With OrderedReady, the first pod would wait for a majority, but the other pods would not start until the first is ready.
  # Without the feature gate MaxUnavailableStatefulSet, a Parallel rolling update stops the last pod even if an earlier pod
  # is down. Start an update only while all pods are ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: coracle}
  template:
    metadata:
      labels: {app: coracle}
    spec:
      # After the preStop hook, a member needs a few seconds to transfer its leadership, complete its requests and close its log.
      terminationGracePeriodSeconds: 35
      # Spread the members, because members on the same node fail together.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: coracle}
      # Together with the container's securityContext, this satisfies the Pod Security Standard "restricted".
      securityContext:
        runAsNonRoot: true
        # Makes the volume writable for the image's user.
        fsGroup: 65532
        # Without this policy, every mount gives that group access to all files.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: coracle
          image: coracle:0.1.0-SNAPSHOT
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: CORACLE_TLS_FILE, value: /tls/cluster.pem}
            # Opens the whole web API. The members still use TLS among themselves.
            #- {name: CORACLE_INSECURE, value: "true"}
            # With less than 2 GiB or two CPUs, Java may default to the Serial collector, which pauses the process for a whole collection.
            - {name: JAVA_TOOL_OPTIONS, value: "-XX:+UseG1GC"}
          args:
            - memstore
            - --founders=coracle-0.coracle:60061,coracle-1.coracle:60061,coracle-2.coracle:60061
            - --raft-address=0.0.0.0:60061
            - --advertise-address=$(POD_NAME).coracle:60061
            - --web-server=0.0.0.0:8001
            - --data-directory=/data
          ports:
            - {name: raft, containerPort: 60061}
            - {name: web, containerPort: 8001}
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
          # Java uses a quarter of the memory for its heap. There is no CPU limit, because throttling would delay heartbeats.
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            # Do not use subPath, which would hide updates of the Secret.
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: coracle-tls, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}

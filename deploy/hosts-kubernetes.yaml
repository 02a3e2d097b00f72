# A cluster with one host per pod; see docs/guide/kubernetes-hosts.md. Set `image` to your own application: Spring Boot with
# coracle-spring-boot-starter, Actuator, a web server on port 8080, and GroupType beans with replicas(3).
#
# The pods start only when their Secret exists:
#   coracle tls init cluster.pem && kubectl create secret generic shop-tls --from-file=cluster.pem
#
# Do not apply this file to a cluster that runs without TLS, because a rolling update cannot enable TLS. To upgrade such a cluster,
# keep its manifest, and add the variable CORACLE_INSECURE: "true" before you change the image. That also survives a rollback.

# The hosts' DNS names. They must resolve for unready pods too, because a host is ready only after it has found the others.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: shop}
  ports:
    - {name: raft, port: 60061}
---
# Routes the application's users to any ready pod. Every host can reach all groups.
apiVersion: v1
kind: Service
metadata:
  name: shop-web
spec:
  selector: {app: shop}
  ports:
    - {name: web, port: 8080}
---
# The hosts' port admits only the hosts, and pods with the label shop-client: "true".
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop
spec:
  podSelector:
    matchLabels: {app: shop}
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: shop}
        - podSelector:
            matchLabels: {shop-client: "true"}
      ports:
        - {port: 60061}
    - ports:
        - {port: 8080}
---
# Evict only one host at a time in a cluster of any size, because any two hosts may form the majority of some group.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: shop}
---
# Restarted pods get new IP addresses, so Java must cache DNS results only briefly. These are security properties, which -D cannot set.
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-java
data:
  dns.properties: |
    networkaddress.cache.ttl=2
    networkaddress.cache.negative.ttl=2
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  # From 3 to 32. To scale up, change only this number. Before you scale down, run `coracle cluster drain` for the last pod's host.
  replicas: 3
  serviceName: shop
  # With OrderedReady, the first pod would wait for the other pods, which would not start until the first is ready.
  # Without the feature gate MaxUnavailableStatefulSet, a Parallel rolling update stops the last pod even if an earlier pod
  # is down. Start an update only while all pods are ready.
  podManagementPolicy: Parallel
  # Scaling down keeps the pod's volume claim. Delete the claim only after `coracle cluster remove`.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      # After the preStop hook, the host waits up to 20 seconds for its running tasks (coracle.host.task-handover-timeout), and
      # transfers its leaderships. Spring then completes its requests for up to 30 seconds, and closes the host.
      terminationGracePeriodSeconds: 85
      # The environment variables of services whose names begin with "coracle" would be mistaken for settings.
      enableServiceLinks: false
      # Spread the hosts, because the failure of a node with two hosts can cost a group its majority.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: shop}
      # For zones, also see CORACLE_HOST_ZONE below.
      #topologySpreadConstraints:
      #  - maxSkew: 1
      #    topologyKey: topology.kubernetes.io/zone
      #    whenUnsatisfiable: DoNotSchedule
      #    # Without minDomains, pods and volumes end up in two zones if only two zones have nodes.
      #    minDomains: 3
      #    labelSelector:
      #      matchLabels: {app: shop}
      # Together with the container's securityContext, this satisfies the Pod Security Standard "restricted".
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        # Makes the volume writable for that user.
        fsGroup: 65532
        # Without this policy, every mount gives that group access to all files.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: shop
          image: shop:1
          # Kubernetes expands $(NAME).
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: CORACLE_TLS_FILE, value: /tls/cluster.pem}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: DOMAIN, value: shop.$(NAMESPACE).svc}
            - {name: CORACLE_HOST_ENABLED, value: "true"}
            - name: CORACLE_FOUNDERS
              value: shop-0.$(DOMAIN):60061,shop-1.$(DOMAIN):60061,shop-2.$(DOMAIN):60061
            - {name: CORACLE_RAFT_ADDRESS, value: "0.0.0.0:60061"}
            - {name: CORACLE_ADVERTISE_ADDRESS, value: "$(POD).$(DOMAIN):60061"}
            - {name: CORACLE_DATA_DIRECTORY, value: /data}
            # To set the number of shards of an entity type such as order-lines, add CORACLE_HOST_ENTITY_SHARDS_ORDER_LINES.
            # Kubernetes 1.35 and later copy this label from the node. Without the label, the variable is empty and the start fails.
            #- name: CORACLE_HOST_ZONE
            #  valueFrom:
            #    fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            - {name: MANAGEMENT_ENDPOINT_HEALTH_PROBES_ENABLED, value: "true"}
            # The default since Spring Boot 3.4.
            - {name: SERVER_SHUTDOWN, value: graceful}
            # With less than 2 GiB or two CPUs, Java may default to the Serial collector, which pauses the process for a whole collection.
            - name: JAVA_TOOL_OPTIONS
              value: -Xmx1g -XX:+UseG1GC -Djava.security.properties=/etc/shop-java/dns.properties
          ports:
            - {name: raft, containerPort: 60061}
            - {name: web, containerPort: 8080}
          # Spring starts its web server after the host, which may wait for the other pods. A restart during that wait is harmless.
          startupProbe:
            httpGet: {path: /actuator/health/liveness, port: web}
            timeoutSeconds: 5
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: web}
            timeoutSeconds: 5
          # After a start, a host is ready when its replicas have caught up. Rolling updates and evictions wait for readiness.
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: web}
            timeoutSeconds: 5
          # Keeps the pod serving while Kubernetes takes it out of its Service. Needs Kubernetes 1.30.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          # There is no CPU limit, because throttling would delay heartbeats.
          # The memory is the heap plus 1 GiB, which covers 256 entity shards; see docs/guide/sizing.md.
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            # Do not use subPath, which would hide updates of the Secret.
            - {name: tls, mountPath: /tls, readOnly: true}
            - {name: java, mountPath: /etc/shop-java, readOnly: true}
      volumes:
        - name: java
          configMap: {name: shop-java}
        - name: tls
          secret: {secretName: shop-tls, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}

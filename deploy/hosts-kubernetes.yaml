# Hosts whose number is the replica count; docs/guide/kubernetes.md explains it. The pods run your own application: Spring Boot
# with coracle-spring-boot-starter, Actuator, a web server on port 8080, and GroupType beans with replicas(3). Set `image` to it.

# The hosts' names. They have to resolve before hosts are ready: no host is ready before it has found the others.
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
# For the application's users: any pod that is ready. Each host reaches all groups.
apiVersion: v1
kind: Service
metadata:
  name: shop-web
spec:
  selector: {app: shop}
  ports:
    - {name: web, port: 8080}
---
# Without TLS, whoever reaches the port of the hosts is trusted. So only they may, and pods with the label shop-client: "true".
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
# One host at a time, however many there are: any two may hold the majority of some group.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: shop}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  # From 3 to 32. To grow, change only this number. Before you lower it, run `coracle cluster drain` for the last pod's host.
  replicas: 3
  serviceName: shop
  # Otherwise the first pod would wait for the others, which are not started before it is ready.
  # NB: without the feature gate MaxUnavailableStatefulSet, a rolling update then stops the last pod although an earlier one
  # is down. Begin an update only while all pods are ready.
  podManagementPolicy: Parallel
  # A pod that is scaled away keeps its claim. Delete that only after `coracle cluster remove`.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      # Spring ends its requests, for up to 30 seconds. Then the host hands over its leaderships and closes its log.
      terminationGracePeriodSeconds: 60
      # Variables for services whose names begin with "coracle" would look like settings.
      enableServiceLinks: false
      # Hosts on one node fail together, so two of them there can take a group's majority.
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
      #    # Otherwise pods and their volumes settle in two zones if only those have nodes.
      #    minDomains: 3
      #    labelSelector:
      #      matchLabels: {app: shop}
      # With the container's securityContext, this is what the Pod Security Standard "restricted" asks for.
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        # Makes the volume writable for that user.
        fsGroup: 65532
        # Otherwise each mount opens all files to that group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: shop
          image: shop:1
          # Kubernetes itself replaces $(NAME).
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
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
            # Kubernetes 1.35 and later copy this label from the node. Without it the variable is empty, and the start fails.
            #- name: CORACLE_HOST_ZONE
            #  valueFrom:
            #    fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            - {name: MANAGEMENT_ENDPOINT_HEALTH_PROBES_ENABLED, value: "true"}
            # Pods return with new IP addresses, so Java must not remember the old ones for long.
            # With less than 2 GiB or two processors, Java may choose the Serial collector, which stops the process for a whole collection.
            - name: JAVA_TOOL_OPTIONS
              value: -Xmx1g -XX:+UseG1GC -Dsun.net.inetaddr.ttl=2 -Dsun.net.inetaddr.negative.ttl=2
          ports:
            - {name: raft, containerPort: 60061}
            - {name: web, containerPort: 8080}
          # Spring starts its web server after the host, which may wait for the other pods. A restart in that wait does no harm.
          startupProbe:
            httpGet: {path: /actuator/health/liveness, port: web}
            timeoutSeconds: 5
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: web}
            timeoutSeconds: 5
          # After a start, a host is ready when its replicas have caught up. Rolling updates and evictions wait for that.
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: web}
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

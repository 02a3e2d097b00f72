# A temporary pod that runs Coracle's command line against the hosts in hosts-kubernetes.yaml; see docs/guide/kubernetes-hosts.md.
# It has full access to the cluster, so delete it when you are done. Set `image` to the cluster's version of Coracle.
apiVersion: v1
kind: Pod
metadata:
  name: shop-admin
  # The hosts' network policy admits this label.
  labels: {shop-client: "true"}
spec:
  restartPolicy: Never
  # sleep does not handle SIGTERM.
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    fsGroup: 65532
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: admin
      image: coracle:0.1.0-SNAPSHOT
      command: [sleep, "86400"]
      env:
        - {name: CORACLE_AT, value: "shop-0.shop:60061,shop-1.shop:60061,shop-2.shop:60061"}
        # For a cluster without TLS, remove this variable, and the volume and its mount.
        - {name: CORACLE_TLS_FILE, value: /tls/cluster.pem}
      resources:
        requests: {cpu: 100m, memory: 512Mi}
        limits: {memory: 512Mi}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: tls, mountPath: /tls, readOnly: true}
  volumes:
    - name: tls
      secret: {secretName: shop-tls, defaultMode: 0440}

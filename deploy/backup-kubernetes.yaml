# Nightly backups of the store in store-kubernetes.yaml, kept for two weeks. For another cluster, change MEMBERS, the Secret and the pod's
# label, which its network policy must admit. Set `image` to the cluster's version of Coracle.
# The backups are compressed: run `gunzip FILE.backup.gz` before you restore or inspect one.

# Choose a storage class that does not fail together with the members' volumes.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: store-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: store-backup
spec:
  schedule: "17 3 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # Without a deadline, a job that hangs would block all later jobs.
      activeDeadlineSeconds: 7200
      template:
        metadata:
          labels: {store-client: "true"}
        spec:
          restartPolicy: Never
          # The environment variables of services whose names begin with "coracle" would be mistaken for misspelled options.
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: coracle:0.1.0-SNAPSHOT
              env:
                - {name: MEMBERS, value: "store-0.store:60061,store-1.store:60061,store-2.store:60061"}
                - {name: FOLDER, value: /backups}
                # For a cluster without TLS, remove this variable, and the volume tls and its mount.
                - {name: CORACLE_TLS_FILE, value: /tls/cluster.pem}
                # Keeps the JVM's warnings out of the standard output, which carries the backup.
                - {name: JAVA_TOOL_OPTIONS, value: "-Xlog:all=off:stdout -Xlog:all=warning:stderr"}
              # For S3, add its tool to the image, pipe into `aws s3 cp - s3://BUCKET/unfinished`, and rename with `aws s3 mv`.
              # Keep pipefail and the rename, because the reader of a pipe cannot tell that a backup is incomplete.
              command:
                - bash
                - -c
                - |
                  set -euo pipefail
                  umask 077
                  cd "$FOLDER"
                  # Free space first, but keep the newest backup in case this run fails too.
                  newest=$(find . -maxdepth 1 -name '*.backup.gz' -printf '%f\n' | sort | tail -n 1)
                  find . -maxdepth 1 -name '*.backup.gz' ! -name "$newest" -mtime +13 -delete
                  coracle cluster backup - --at "$MEMBERS" --timeout 60s | gzip >unfinished
                  sync unfinished
                  mv unfinished "$(date -u +%Y%m%dT%H%M%SZ).backup.gz"
                  sync .
              resources:
                requests: {cpu: 250m, memory: 512Mi}
                limits: {memory: 512Mi}
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: tls, mountPath: /tls, readOnly: true}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: store-backups}
            - name: tls
              secret: {secretName: store-tls, defaultMode: 0440}

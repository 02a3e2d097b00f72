# Three members of a memstore on one machine, for evaluation. Their web servers are on ports 8001 to 8003.
# The members use no TLS, and their web servers have no authentication. Publish their ports only on 127.0.0.1, and put no other
# containers on their network.

x-member: &member
  image: coracle:0.1.0-SNAPSHOT
  environment: {CORACLE_INSECURE: "true"}
  # No restart after exit status 0, which means that the member was stopped, or removed by an operator. It would rejoin.
  # Docker does not apply this policy when its daemon restarts, so run `docker compose up` again after a reboot.
  restart: on-failure
  # The default of 10 s may abort requests in flight. A host with tasks needs 80 s.
  stop_grace_period: 30s

services:
  coracle-1:
    <<: *member
    command: >-
      memstore --raft-addr 0.0.0.0:60061 --advertise-addr coracle-1:60061 --web-server 0.0.0.0:8001 --data-dir /data
      --founders coracle-1:60061,coracle-2:60061,coracle-3:60061
    ports: ["127.0.0.1:8001:8001"]
    volumes: ["coracle-1:/data"]
  coracle-2:
    <<: *member
    command: >-
      memstore --raft-addr 0.0.0.0:60061 --advertise-addr coracle-2:60061 --web-server 0.0.0.0:8001 --data-dir /data
      --founders coracle-1:60061,coracle-2:60061,coracle-3:60061
    ports: ["127.0.0.1:8002:8001"]
    volumes: ["coracle-2:/data"]
  coracle-3:
    <<: *member
    command: >-
      memstore --raft-addr 0.0.0.0:60061 --advertise-addr coracle-3:60061 --web-server 0.0.0.0:8001 --data-dir /data
      --founders coracle-1:60061,coracle-2:60061,coracle-3:60061
    ports: ["127.0.0.1:8003:8001"]
    volumes: ["coracle-3:/data"]

volumes:
  coracle-1:
  coracle-2:
  coracle-3:

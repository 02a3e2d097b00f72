# Three members of a store on one machine, for evaluation. etcd clients connect to ports 2379, 22379 and 32379,
# and the status pages are on ports 8001 to 8003.
# The members use no TLS, and their ports have no authentication. Publish them only on 127.0.0.1, and put no other containers on
# their network.

x-member: &member
  image: coracle:0.1.0-SNAPSHOT
  command: >-
    store --founders store-0:60061,store-1:60061,store-2:60061 --raft-address 0.0.0.0:60061
    --listen-client-urls http://0.0.0.0:2379 --web-server 0.0.0.0:8001 --data-directory /data
  # No restart after exit status 0, which means that the member was stopped, or removed by an operator. It would rejoin.
  # Docker does not apply this policy when its daemon restarts, so run `docker compose up` again after a reboot.
  restart: on-failure
  # The default of 10 s may abort requests in flight. A host with tasks needs 80 s.
  stop_grace_period: 30s

services:
  store-0:
    <<: *member
    environment:
      CORACLE_INSECURE: "true"
      CORACLE_ADVERTISE_ADDR: store-0:60061
      CORACLE_ADVERTISE_CLIENT_URLS: http://127.0.0.1:2379
    ports: ["127.0.0.1:2379:2379", "127.0.0.1:8001:8001"]
    volumes: ["store-0:/data"]
  store-1:
    <<: *member
    environment:
      CORACLE_INSECURE: "true"
      CORACLE_ADVERTISE_ADDR: store-1:60061
      CORACLE_ADVERTISE_CLIENT_URLS: http://127.0.0.1:22379
    ports: ["127.0.0.1:22379:2379", "127.0.0.1:8002:8001"]
    volumes: ["store-1:/data"]
  store-2:
    <<: *member
    environment:
      CORACLE_INSECURE: "true"
      CORACLE_ADVERTISE_ADDR: store-2:60061
      CORACLE_ADVERTISE_CLIENT_URLS: http://127.0.0.1:32379
    ports: ["127.0.0.1:32379:2379", "127.0.0.1:8003:8001"]
    volumes: ["store-2:/data"]

volumes:
  store-0:
  store-1:
  store-2:

# Three nodes on this machine, on ports 8080 to 8082, to try belfry (docs/operations/containers.md). In this folder:
#   docker compose up --build --detach
name: belfry

x-container: &container
  image: localhost/belfry
  pull_policy: never
  read_only: true
  cap_drop: [ALL]

x-node: &node
  <<: *container
  depends_on:
    secret: {condition: service_completed_successfully}
  environment:
    BELFRY_DATA: /var/lib/belfry # also for commands: docker compose exec node1 belfry nodes
    BELFRY_LISTEN: 0.0.0.0:8080
    BELFRY_PEER_LISTEN: 0.0.0.0:9080
    BELFRY_JOIN: node1:9080,node2:9080,node3:9080
    BELFRY_SECRET_FILE: /etc/belfry-secret/cluster.key
    BELFRY_LIMITS: "off" # for drills and benchmarks
    BELFRY_TOPIC_CREATORS: all # for the tour and benchmarks
    # The console continues at these when its own node is down.
    BELFRY_CORS_ORIGINS: http://localhost:8080 http://localhost:8081 http://localhost:8082
  healthcheck:
    test: [CMD, belfry, status]
    interval: 10s
    start_period: 5m
  stop_grace_period: 60s # a node hands its work over before it ends

services:
  # Creates the cluster's secret once. A file from the host would have the wrong owner or mode for user 65532.
  secret:
    <<: *container
    build:
      context: ../../..
      dockerfile: tools/packaging/container/Containerfile
    entrypoint: [sh, -c]
    command: ["test -e /var/lib/belfry/cluster.key || belfry secret /var/lib/belfry/cluster.key"]
    network_mode: none
    volumes: ["secret:/var/lib/belfry"] # a new volume gets the owner of the image's folder
  # Nodes advertise their names, since containers change their addresses.
  node1:
    <<: *node
    command: [serve, "--advertise=node1:9080"]
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["node1:/var/lib/belfry", "secret:/etc/belfry-secret:ro"]
  node2:
    <<: *node
    command: [serve, "--advertise=node2:9080"]
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node2:/var/lib/belfry", "secret:/etc/belfry-secret:ro"]
  node3:
    <<: *node
    command: [serve, "--advertise=node3:9080"]
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node3:/var/lib/belfry", "secret:/etc/belfry-secret:ro"]

volumes:
  secret:
  node1:
  node2:
  node3:

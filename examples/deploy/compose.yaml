# Three nodes on one host:
#   (umask 077; head -c 32 /dev/urandom > cluster.key); docker compose up --detach
x-node: &node
  image: understudy-node
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  secrets: [{source: cluster.key, target: /etc/understudy/cluster.key}]

services:
  a:
    <<: *node
    build: {context: ../.., dockerfile: examples/deploy/Dockerfile} # for all three services
    command: understudy-node --name a --expect 3 --seed a:7000 --seed b:7000 --seed c:7000 --listen 0.0.0.0:7000 --advertise a:7000 --cluster-key /etc/understudy/cluster.key --data /var/lib/understudy --http 0.0.0.0:8080 --admin 127.0.0.1:9080
    volumes: [{type: volume, source: a, target: /var/lib/understudy}]
    ports: ["127.0.0.1:8081:8080"]
  b:
    <<: *node
    command: understudy-node --name b --expect 3 --seed a:7000 --seed b:7000 --seed c:7000 --listen 0.0.0.0:7000 --advertise b:7000 --cluster-key /etc/understudy/cluster.key --data /var/lib/understudy --http 0.0.0.0:8080 --admin 127.0.0.1:9080
    volumes: [{type: volume, source: b, target: /var/lib/understudy}]
    ports: ["127.0.0.1:8082:8080"]
  c:
    <<: *node
    command: understudy-node --name c --expect 3 --seed a:7000 --seed b:7000 --seed c:7000 --listen 0.0.0.0:7000 --advertise c:7000 --cluster-key /etc/understudy/cluster.key --data /var/lib/understudy --http 0.0.0.0:8080 --admin 127.0.0.1:9080
    volumes: [{type: volume, source: c, target: /var/lib/understudy}]
    ports: ["127.0.0.1:8083:8080"]

  # For a service with named actors: add --no-host to a, b and c, and run the actors on listeners
  # such as this one, which has the service's image. A handler that crashes then ends no voter.
  # x:
  #   <<: *node
  #   command: shop --name x --listener --seed a:7000 --seed b:7000 --seed c:7000 --listen 0.0.0.0:7000 --advertise x:7000 --cluster-key /etc/understudy/cluster.key --data /var/lib/understudy --http 0.0.0.0:8080
  #   volumes: [{type: volume, source: x, target: /var/lib/understudy}] # add x to `volumes` below

# The services name them in the long form, because Compose reads "a:/path" as a Windows drive.
volumes: {a: {}, b: {}, c: {}}

secrets:
  cluster.key: {file: ./cluster.key}

# Three nodes on one host:
#   (umask 077; head -c 32 /dev/urandom > cluster.key; openssl rand -hex 32 > http.token)
#   docker compose up --detach
# Then once, for a new cluster:
#   docker compose exec a nodectl --admin 127.0.0.1:9080 bootstrap
x-node: &node
  image: understudy-node
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  secrets:
    - {source: cluster.key, target: /etc/understudy/cluster.key}
    - {source: http.token, target: /etc/understudy/http.token}

services:
  a:
    <<: *node
    build: {context: ../.., dockerfile: examples/deploy/Dockerfile} # for all three services
    command: understudy-node --name a --expect 3 --seed a:7000 --seed b:7000 --seed c:7000 --listen 0.0.0.0:7000 --advertise a:7000 --cluster-key /etc/understudy/cluster.key --data /var/lib/understudy --http 0.0.0.0:8080 --http-token-file /etc/understudy/http.token --admin 127.0.0.1:9080
    volumes: [{type: volume, source: a, target: /var/lib/understudy}]
    ports: ["127.0.0.1:8081:8080"]
  b:
    <<: *node
    command: understudy-node --name b --expect 3 --seed a:7000 --seed b:7000 --seed c:7000 --listen 0.0.0.0:7000 --advertise b:7000 --cluster-key /etc/understudy/cluster.key --data /var/lib/understudy --http 0.0.0.0:8080 --http-token-file /etc/understudy/http.token --admin 127.0.0.1:9080
    volumes: [{type: volume, source: b, target: /var/lib/understudy}]
    ports: ["127.0.0.1:8082:8080"]
  c:
    <<: *node
    command: understudy-node --name c --expect 3 --seed a:7000 --seed b:7000 --seed c:7000 --listen 0.0.0.0:7000 --advertise c:7000 --cluster-key /etc/understudy/cluster.key --data /var/lib/understudy --http 0.0.0.0:8080 --http-token-file /etc/understudy/http.token --admin 127.0.0.1:9080
    volumes: [{type: volume, source: c, target: /var/lib/understudy}]
    ports: ["127.0.0.1:8083:8080"]

  # For a service with named actors: give a, b and c its image and its program, and add --no-host.
  # Run the actors on listeners such as this one. A handler that crashes then ends no voter.
  # x:
  #   <<: *node
  #   image: shop
  #   command: shop --name x --listener --seed a:7000 --seed b:7000 --seed c:7000 --listen 0.0.0.0:7000 --advertise x:7000 --cluster-key /etc/understudy/cluster.key --data /var/lib/understudy --http 0.0.0.0:8080 --http-token-file /etc/understudy/http.token
  #   volumes: [{type: volume, source: x, target: /var/lib/understudy}] # add x to `volumes` below

# The services name them in the long form, because Compose reads "a:/path" as a Windows drive.
volumes: {a: {}, b: {}, c: {}}

secrets:
  cluster.key: {file: ./cluster.key}
  http.token: {file: ./http.token}

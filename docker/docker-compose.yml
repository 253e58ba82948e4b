# A three-zone Tercet cluster: every daemon in its own container, mTLS between them, and two routers on
# ports 8000 and 8001 of this machine. The daemons' settings are in etc/tercet.conf.
#   docker/compose.sh up -d
# The defaults give a development cluster (README.md). `cluster.sh setup` makes it a production cluster by
# setting variables in the file .env, which Compose reads however it is started (docs/operating/compose.md).
x-environment: &environment
  # Instances are reached at addresses that no certificate can list. They share one certificate, which has this name.
  TERCET_TLS_SERVER_NAME: localhost
  TERCET_ROOT_KEY: ${TERCET_ROOT_KEY-file:/keys/root.key}
  TERCET_DEPLOYMENT: compose
  TERCET_MODE: ${TERCET_MODE:-development}

x-service: &service
  restart: ${TERCET_RESTART:-on-failure}
  logging: {driver: "${TERCET_LOG_DRIVER:-}"}
  # Docker forwards the name of a stopped service to outside name servers, which may never respond.
  dns_opt: ["timeout:1"]

x-daemon: &daemon
  <<: *service
  image: &image ${TERCET_IMAGE:-tercet}${TERCET_TAG:-}
  stop_grace_period: 15s
  environment: *environment
  volumes: [&tls "tls:/tls:ro", &keys "keys:/keys:ro", &etc "./etc:/etc/tercet:ro"]
  healthcheck: {test: [CMD, tercet, health], interval: "${TERCET_HEALTH_INTERVAL:-5s}", timeout: 3s, retries: 12}
  depends_on:
    certificates: {condition: service_completed_successfully}

# In production, routers and canaries see only the certificate of their role.
x-router: &router
  <<: *daemon
  volumes: ["${TERCET_ROUTER_VOLUME:-tls}:/tls:ro", *keys, *etc]

x-canary: &canary
  <<: *daemon
  environment:
    <<: *environment
    TERCET_LOAD_BALANCER: ${TERCET_LOAD_BALANCER:-}
  volumes: ["${TERCET_CANARY_VOLUME:-tls}:/tls:ro", *etc]

x-archive: &archive
  <<: *environment
  TERCET_ARCHIVE: ${TERCET_ARCHIVE:-dir:/archive}
  TERCET_S3_KEY_ID: ${TERCET_S3_KEY_ID:-tercetkey}
  TERCET_S3_SECRET: ${TERCET_S3_SECRET:-tercetsecret}

x-tools: &tools
  image: ${TERCET_IMAGE:-tercet}${TERCET_TOOLS_TAG:-}
  profiles: [tools]
  init: true
  environment: *archive
  dns_opt: ["timeout:1"]
  healthcheck: {disable: true}
  entrypoint: [sh, /etc/tercet/client.sh]
  command: [tercet, status]

services:
  # Creates the root key, one certificate authority and one certificate for all daemons on the first start.
  certificates:
    image: *image
    # Production names a target that does not exist, so that no build can replace its image.
    build: {context: .., dockerfile: docker/Dockerfile, target: "${TERCET_BUILD_TARGET:-cluster}"}
    user: root
    environment: *environment
    volumes: [tls:/tls, keys:/keys, *etc, archive:/archive, buckets:/buckets, "./certificates.sh:/certificates.sh:ro"]
    entrypoint: [sh, /certificates.sh]

  # A zone's first node has the volume storage-ZONE. The others have a directory each in
  # storage-ZONE-scaled. scale-storage.sh records the number of nodes in the file .env.
  storage-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, storage-a, a]
    scale: ${TERCET_STORAGE_A:-1}
    volumes: [*tls, *keys, *etc, storage-a:/var/lib/tercet, storage-a-scaled:/data]

  storage-b:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, storage-b, b]
    scale: ${TERCET_STORAGE_B:-1}
    volumes: [*tls, *keys, *etc, storage-b:/var/lib/tercet, storage-b-scaled:/data]

  storage-c:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, storage-c, c]
    scale: ${TERCET_STORAGE_C:-1}
    volumes: [*tls, *keys, *etc, storage-c:/var/lib/tercet, storage-c-scaled:/data]

  # Only with `--profile spare`: a replacement for storage-b, with a volume of its own.
  storage-b2:
    <<: *daemon
    profiles: [spare]
    command: [sh, /etc/tercet/start.sh, storage-b2, b]
    volumes: [*tls, *keys, *etc, storage-b2:/var/lib/tercet, storage-b-scaled:/data]

  router-a:
    <<: *router
    command: [sh, /etc/tercet/start.sh, router-a, a]
    ports: ["127.0.0.1:${TERCET_PORT_A:-8000}:8000"]

  router-b:
    <<: *router
    command: [sh, /etc/tercet/start.sh, router-b, b]
    ports: ["127.0.0.1:${TERCET_PORT_B:-8001}:8000"]

  # Only with `--profile balanced`: any number of routers behind one port of this machine.
  router:
    <<: *router
    profiles: [balanced]
    command: [sh, /etc/tercet/start.sh, router, a]
    scale: ${TERCET_SCALE_ROUTER:-1}

  balancer:
    <<: *service
    image: ${TERCET_IMAGE:-tercet}-balancer
    build: {context: .., dockerfile: docker/Dockerfile, target: balancer}
    profiles: [balanced]
    user: nobody
    command: [haproxy, -W, -db, -f, "${TERCET_BALANCER_CONFIG:-/etc/haproxy/haproxy.cfg}"]
    volumes: [tls-router:/tls:ro, *etc]
    ports: ["${TERCET_PUBLISH_ADDRESS:-127.0.0.1}:${TERCET_PORT_BALANCED:-8080}:8000"]

  archiver-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, archiver-a, a]
    scale: ${TERCET_SCALE_ARCHIVER_A:-1}
    environment: *archive
    volumes: [*tls, *keys, *etc, archive:/archive]

  scrubber-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, scrubber-a, a]
    scale: ${TERCET_SCALE_SCRUBBER_A:-1}
    environment: *archive
    volumes: [*tls, *keys, *etc, archive:/archive]

  backup-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, backup-a, a]
    scale: ${TERCET_SCALE_BACKUP_A:-1}
    environment:
      <<: *archive
      TERCET_BUCKETS: ${TERCET_BUCKETS:-dir:/buckets}
      # These are variables because release 1cac357 rejects a configuration file that has them.
      TERCET_ARCHIVE_COPY: ${TERCET_ARCHIVE_COPY:-}
      TERCET_ARCHIVE_COPY_INTERVAL_MS: ${TERCET_COPY_INTERVAL:-1m}
      TERCET_ARCHIVE_COPY_PRUNE_INTERVAL_MS: ${TERCET_COPY_PRUNE_INTERVAL:-0}
    volumes: [*tls, *keys, *etc, archive:/archive, buckets:/buckets, &copy "${TERCET_COPY_VOLUME:-copy}:/copy"]

  streams-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, streams-a, a]
    scale: ${TERCET_SCALE_STREAMS_A:-1}
    environment: *archive
    volumes: [*tls, *keys, *etc, archive:/archive]

  trigger-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, trigger-a, a]
    scale: ${TERCET_SCALE_TRIGGER_A:-1}

  console-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, console-a, a]
    ports: ["127.0.0.1:${TERCET_PORT_CONSOLE:-8003}:8003"]

  memds-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, memds-a, a]
    scale: ${TERCET_SCALE_MEMDS_A:-1}

  memds-b:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, memds-b, b]
    scale: ${TERCET_SCALE_MEMDS_B:-1}

  gac-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, gac-a, a]
    scale: ${TERCET_SCALE_GAC_A:-1}

  gac-b:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, gac-b, b]
    scale: ${TERCET_SCALE_GAC_B:-1}

  autoadmin-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, autoadmin-a, a]
    scale: ${TERCET_SCALE_AUTOADMIN_A:-1}

  canary-a:
    <<: *canary
    command: [sh, /etc/tercet/start.sh, canary-a, a]

  canary-b:
    <<: *canary
    command: [sh, /etc/tercet/start.sh, canary-b, b]

  canary-c:
    <<: *canary
    command: [sh, /etc/tercet/start.sh, canary-c, c]

  # Only after `cluster.sh setup --region`.
  replicator-a:
    <<: *daemon
    profiles: [region]
    command: [sh, /etc/tercet/start.sh, replicator-a, a]
    ports: ["${TERCET_PUBLISH_ADDRESS:-127.0.0.1}:${TERCET_PORT_REGION:-7400}:7400"]

  # These two only after `cluster.sh setup --monitoring`.
  prometheus:
    <<: *service
    image: ${TERCET_PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}
    profiles: [prometheus]
    command: [--config.file=/etc/monitoring/prometheus.yml, --storage.tsdb.path=/prometheus]
    volumes:
      - ./monitoring:/etc/monitoring:ro
      - ./production/targets:/etc/targets:ro
      - ../docs/alerts:/etc/alerts:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:${TERCET_PORT_PROMETHEUS:-9090}:9090"]

  grafana:
    <<: *service
    image: ${TERCET_GRAFANA_IMAGE:-grafana/grafana:12.1.0}
    profiles: [grafana]
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${TERCET_GRAFANA_PASSWORD:-}
    volumes:
      - ./monitoring/datasource.yml:/etc/grafana/provisioning/datasources/tercet.yml:ro
      - ./monitoring/dashboards.yml:/etc/grafana/provisioning/dashboards/tercet.yml:ro
      - ../docs/dashboard:/etc/dashboards:ro
      - grafana:/var/lib/grafana
    ports: ["127.0.0.1:${TERCET_PORT_GRAFANA:-3000}:3000"]

  # For `cluster.sh tercet`. It does not mount the off-site copy, whose file server may hang.
  tools:
    <<: *tools
    volumes: [*tls, *keys, *etc, archive:/archive, buckets:/buckets]

  # For work on the volumes: compose.sh run --rm admin bash
  admin:
    <<: *tools
    volumes:
      - *etc
      - *copy
      - tls:/tls
      - tls-router:/tls-router
      - tls-monitor:/tls-monitor
      - keys:/keys
      - archive:/archive
      - storage-a:/volumes/storage-a
      - storage-b:/volumes/storage-b
      - storage-b2:/volumes/storage-b2
      - storage-c:/volumes/storage-c
      - storage-a-scaled:/volumes/storage-a-scaled
      - storage-b-scaled:/volumes/storage-b-scaled
      - storage-c-scaled:/volumes/storage-c-scaled

  # Only with `--profile s3`: an S3 server for the archive (docker/try.sh --s3 shows how it is used).
  # versitygw is a single static binary. TERCET_VERSITYGW_BIN is its path on the host.
  s3:
    <<: *service
    profiles: [s3]
    image: *image
    user: root
    hostname: s3
    environment: {ROOT_ACCESS_KEY: tercetkey, ROOT_SECRET_KEY: tercetsecret}
    volumes: ["s3:/s3", "${TERCET_VERSITYGW_BIN:-/dev/null}:/usr/local/bin/versitygw:ro"]
    command: [sh, -c, "mkdir -p /s3/tercet && exec versitygw --port :7070 posix /s3"]

volumes:
  s3:
  tls:
  tls-router:
  tls-monitor:
  keys:
  archive:
  buckets:
  copy:
  prometheus:
  grafana:
  storage-a:
  storage-b:
  storage-b2:
  storage-c:
  storage-a-scaled:
  storage-b-scaled:
  storage-c-scaled:

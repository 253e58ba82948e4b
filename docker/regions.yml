# Two regions for global tables, each a three-zone cluster in one container. It needs the image `tercet`
# (docker/Dockerfile). docker/README.md has the commands that start and connect the regions.
services:
  us-east-1:
    image: ${TERCET_IMAGE:-tercet}
    command: [tercet, local, up, --foreground, --listen, 0.0.0.0, --regions, us-east-1]
    environment: {TERCET_REGION_LISTEN: "0.0.0.0:7400", TERCET_REGION_ADVERTISE: "us-east-1:7400"}
    ports: ["127.0.0.1:${TERCET_PORT_A:-8000}:8000"]
    volumes: [us-east-1:/data]
    stop_grace_period: 30s
    # Docker forwards the name of a stopped service to outside name servers, which may never respond.
    dns_opt: ["timeout:1"]

  eu-west-1:
    image: ${TERCET_IMAGE:-tercet}
    command: [tercet, local, up, --foreground, --listen, 0.0.0.0, --regions, eu-west-1]
    environment: {TERCET_REGION_LISTEN: "0.0.0.0:7400", TERCET_REGION_ADVERTISE: "eu-west-1:7400"}
    ports: ["127.0.0.1:${TERCET_PORT_B:-8400}:8000"]
    volumes: [eu-west-1:/data]
    stop_grace_period: 30s
    dns_opt: ["timeout:1"]

volumes:
  us-east-1:
  eu-west-1:

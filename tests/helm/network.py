"""The pods' network: a bridge, a namespace with a new address for each pod, and a DNS server."""
import itertools
import pathlib
import socket
import struct
import threading

from commands import run

GATEWAY = "10.244.0.1"
S3_HOST = "s3.example.org"
TYPE_A, CLASS_IN, FOUND, NO_SUCH_NAME, NAME_OF_THE_QUESTION = 1, 1, 0x8580, 0x8583, 0xC00C


class Network:
    def __init__(self, directory):
        self.records, self.numbers = {}, itertools.count(2)
        self.unpublished = set()  # pods whose names do not resolve, as if DNS caches were out of date
        (directory / "resolv.conf").write_text(f"nameserver {GATEWAY}\n")
        run("mount", "--bind", directory / "resolv.conf", "/etc/resolv.conf")
        pathlib.Path("/run/netns").mkdir(exist_ok=True)
        run("mount", "-t", "tmpfs", "tmpfs", "/run/netns")
        for command in ("link set lo up", "link add pods address 02:00:00:00:00:01 type bridge", f"address add {GATEWAY}/16 dev pods", "link set pods up"):
            run("ip", *command.split())
        server = socket.socket(type=socket.SOCK_DGRAM)
        server.bind((GATEWAY, 53))
        threading.Thread(target=self.serve_dns, args=[server], daemon=True).start()

    def attach(self):
        """Return the name and the address of a new network namespace."""
        number = next(self.numbers)
        name, address = f"pod{number}", f"10.244.{number // 256}.{number % 256}"
        run("ip", "-batch", "-", input=f"netns add {name}\nlink add {name} master pods up type veth peer name eth0 netns {name}\n")
        run("ip", "-n", name, "-batch", "-", input=f"address add {address}/16 dev eth0\nlink set eth0 up\nlink set lo up\n")
        return name, address

    def detach(self, name):
        run("ip", "-batch", "-", input=f"link delete {name}\nnetns delete {name}\n")

    def publish(self, slices):
        """Publish the ready endpoints. The name of a Service with a cluster IP resolves to its pods, because there is no kube-proxy."""
        records = {S3_HOST: [GATEWAY]}
        for endpoints in slices:
            labels = endpoints["metadata"]["labels"]
            service = f"{labels['kubernetes.io/service-name']}.{endpoints['metadata']['namespace']}.svc.cluster.local"
            for endpoint in endpoints["endpoints"] or []:
                if endpoint["conditions"]["ready"] and endpoint["targetRef"]["name"] not in self.unpublished:
                    name = f"{endpoint['hostname']}.{service}" if "service.kubernetes.io/headless" in labels else service
                    records.setdefault(name, []).append(endpoint["addresses"][0])
        self.records = records

    def serve_dns(self, server):
        while True:
            query, client = server.recvfrom(512)
            server.sendto(dns_response(query, self.records), client)


def dns_response(query, records):
    """Answer a query for IPv4 addresses (RFC 1035, section 4.1). A known name has no records of other types."""
    labels, end = [], 12
    while length := query[end]:
        labels.append(query[end + 1:end + 1 + length].decode().lower())
        end += 1 + length
    name, [kind] = ".".join(labels), struct.unpack_from("!H", query, end + 1)
    addresses = records.get(name, []) if kind == TYPE_A else []
    header = query[:2] + struct.pack("!5H", FOUND if name in records else NO_SUCH_NAME, 1, len(addresses), 0, 0)
    answers = (struct.pack("!3HIH", NAME_OF_THE_QUESTION, TYPE_A, CLASS_IN, 0, 4) + socket.inet_aton(address) for address in addresses)
    return header + query[12:end + 5] + b"".join(answers)

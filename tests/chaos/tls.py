"""Certificates for mutual TLS between the daemons of a test, with the roles that production uses.

They are valid from 2000 to 2100, because tests move clocks by years.
"""
import datetime
import ipaddress
import pathlib

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

ROLES = {"router": "router", "canary": "monitor"}


def common_name(text: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, text)])


class Certificates:
    def __init__(self, directory: pathlib.Path, addresses: list[str]) -> None:
        self.directory, self.authority_key = directory.resolve(), ec.generate_private_key(ec.SECP256R1())
        directory.mkdir(parents=True, exist_ok=True)
        self.write("ca", self.authority_key, x509.BasicConstraints(ca=True, path_length=0))
        for holder in ("node", *ROLES.values()):
            names: list[x509.GeneralName] = [x509.IPAddress(ipaddress.ip_address(a)) for a in addresses]
            if holder != "node":
                names.append(x509.UniformResourceIdentifier(f"urn:tercet:role:{holder}"))
            self.write(holder, ec.generate_private_key(ec.SECP256R1()), x509.SubjectAlternativeName(names))

    def issue_region(self, name: str) -> None:
        names = [x509.UniformResourceIdentifier(f"urn:tercet:region:{name}"), x509.DNSName(f"{name}.region.tercet")]
        self.write("region", ec.generate_private_key(ec.SECP256R1()), x509.SubjectAlternativeName(names))

    def write(self, holder: str, key: ec.EllipticCurvePrivateKey, extension: x509.ExtensionType) -> None:
        issuer = common_name(f"ca of {self.directory.parent.name}")  # the CAs of different regions need different names
        builder = x509.CertificateBuilder(issuer, issuer if holder == "ca" else common_name(holder), key.public_key(), x509.random_serial_number(),
                                          datetime.datetime(2000, 1, 1), datetime.datetime(2100, 1, 1))
        certificate = builder.add_extension(extension, critical=False).sign(self.authority_key, hashes.SHA256())
        pem = serialization.Encoding.PEM
        (self.directory / f"{holder}.crt").write_bytes(certificate.public_bytes(pem))
        (self.directory / f"{holder}.key").write_bytes(key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))

    def files(self, daemon: str) -> dict[str, str]:
        stem = self.directory / ROLES.get(daemon, "node")
        return {"cert": f"{stem}.crt", "key": f"{stem}.key", "ca": str(self.directory / "ca.crt")}

    def options(self, daemon: str = "") -> list[str]:
        return [f"--tls-{name}={path}" for name, path in self.files(daemon).items()]

    def environment(self) -> dict[str, str]:
        return {f"TERCET_TLS_{name.upper()}": path for name, path in self.files("").items()}

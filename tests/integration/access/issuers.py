"""An OpenID Connect issuer on the loopback interface, and roles that trust an issuer."""
import base64
import http.server
import json
import os
import ssl
import subprocess
import sys
import threading
import time

from principals import allow, make_role


def openssl(*args, data=None):
    return subprocess.run(["openssl", *args], input=data, capture_output=True, check=True).stdout


def make_certificate(directory):
    """Return the paths of a new RSA key and its self-signed certificate for 127.0.0.1."""
    key, certificate = directory / "key", directory / "certificate"
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, "-subj", "/CN=issuer",
            "-addext", "subjectAltName=IP:127.0.0.1")
    return key, certificate


def encode(value):
    return base64.urlsafe_b64encode(value if isinstance(value, bytes) else json.dumps(value).encode()).decode().rstrip("=")


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append((self.path, self.headers["Authorization"]))
        document = self.server.documents.get(self.path)
        body = json.dumps(document).encode()
        if isinstance(document, str):
            self.send_response(302)
            self.send_header("Location", document)
        else:
            self.send_response(200 if document else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *args):
        pass


class Server(http.server.ThreadingHTTPServer):
    """Each path is an issuer of its own. A string in `documents` is a redirect. `requests` holds (path, Authorization)."""

    def __init__(self, key, certificate):
        super().__init__(("127.0.0.1", 0), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.key, self.certificate, self.url = key, certificate, f"https://127.0.0.1:{self.server_port}"
        self.documents, self.requests = {}, []
        modulus = bytes.fromhex(openssl("rsa", "-in", key, "-noout", "-modulus").decode().split("=")[1])
        self.keys = {"keys": [{"kty": "RSA", "kid": "k", "e": "AQAB", "n": encode(modulus)}]}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *args):
        self.shutdown()
        self.server_close()

    def publish(self, name, **discovery):
        url = f"{self.url}/{name}"
        self.documents[f"/{name}/.well-known/openid-configuration"] = {"issuer": url, "jwks_uri": f"{url}/keys", **discovery}
        self.documents[f"/{name}/keys"] = self.keys
        return url

    def authorizations(self, name):
        return [header for path, header in self.requests if path.startswith(f"/{name}/")]

    def token(self, name, alg="RS256", kid="k", **claims):
        claims = {"iss": f"{self.url}/{name}", "sub": "app", "aud": ["tercet"], "exp": int(time.time()) + 600, **claims}
        signed = f"{encode({'alg': alg, 'kid': kid})}.{encode(claims)}"
        return f"{signed}.{encode(b'' if alg == 'none' else openssl('dgst', '-sha256', '-sign', self.key, data=signed.encode()))}"


def trust_issuer(cluster, role, url, subject="app"):
    """Register the issuer, and create a role for one of its subjects. Return the role's arguments for STS."""
    iam, name = cluster.client(service="iam"), url.removeprefix("https://")
    provider = iam.create_open_id_connect_provider(Url=url, ClientIDList=["tercet"])["OpenIDConnectProviderArn"]
    condition = {"StringEquals": {f"{name}:sub": subject, f"{name}:aud": "tercet"}}
    return make_role(iam, role, allow("sts:AssumeRoleWithWebIdentity", Principal={"Federated": provider}, Condition=condition))


def run_application(cluster, role, token_file):
    """Run boto3 with only the environment of a pod. It lists the tables and prints its own ARN."""
    env = {"AWS_ENDPOINT_URL": cluster.endpoints[0], "AWS_DEFAULT_REGION": cluster.name, "AWS_ROLE_ARN": role["RoleArn"],
           "AWS_WEB_IDENTITY_TOKEN_FILE": str(token_file), "AWS_EC2_METADATA_DISABLED": "true",
           "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull}
    program = "import boto3; boto3.client('dynamodb').list_tables(); print(boto3.client('sts').get_caller_identity()['Arn'])"
    return subprocess.run([sys.executable, "-c", program], env=env, stdout=subprocess.PIPE, text=True, timeout=120, check=True).stdout

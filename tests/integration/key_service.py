"""A mock key service that speaks the parts of AWS KMS and Vault transit that Tercet uses.

    with KeyService(tmp_path) as service:
        cluster.up("--root-key", service.kms_url())    # or service.vault_url()
        service.stop()                                 # connections are refused until service.start()

Every key exists unless its name is in `disabled`. Ciphertexts are random handles, which survive stop() and start().
"""
import base64
import http.server
import json
import os
import pathlib
import threading

import botocore.auth
import botocore.awsrequest
import botocore.credentials

REGION, KEY_ID = "us-east-1", "kms-user"


def key_arn(key="tercet"):
    return f"arn:aws:kms:{REGION}:111122223333:key/{key}"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        service, body = self.server.service, self.rfile.read(int(self.headers["Content-Length"]))
        service.calls += 1
        status, reply = service.forced_reply or (self.kms if self.path == "/" else self.vault)(service, body)
        text = reply if isinstance(reply, bytes) else json.dumps(reply).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def is_signed(self, secret, body):
        fields = dict(field.strip().split("=") for field in self.headers["Authorization"].split(" ", 1)[1].split(","))
        headers = {name: self.headers[name] for name in fields["SignedHeaders"].split(";")}
        request = botocore.awsrequest.AWSRequest("POST", f"http://{self.headers['Host']}/", headers, body)
        request.context["timestamp"] = self.headers["X-Amz-Date"]
        signer = botocore.auth.SigV4Auth(botocore.credentials.Credentials(KEY_ID, secret), "kms", REGION)
        return fields["Signature"] == signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)

    def kms(self, service, body):
        request = json.loads(body)
        scope = (request["KeyId"], request["EncryptionContext"])
        if not self.is_signed(service.secret, body):
            return 400, {"__type": "InvalidSignatureException", "message": "The signature does not match."}
        if request["KeyId"] in map(key_arn, service.disabled):
            return 400, {"__type": "DisabledException", "message": f"{request['KeyId']} is disabled."}
        if self.headers["X-Amz-Target"] == "TrentService.Encrypt":
            return 200, {"KeyId": request["KeyId"], "CiphertextBlob": service.encrypt(scope, request["Plaintext"])}
        plain = service.decrypt(scope, request["CiphertextBlob"])
        return (200, {"KeyId": request["KeyId"], "Plaintext": plain}) if plain else (400, {"__type": "IncorrectKeyException"})

    def vault(self, service, body):
        request, (mount, operation, key) = json.loads(body), self.path.rsplit("/", 2)
        scope = (self.headers["X-Vault-Namespace"], mount, key)
        if self.headers["X-Vault-Token"] != service.secret:
            return 403, {"errors": ["permission denied"]}
        if key in service.disabled:
            return 400, {"errors": ["encryption key not found"]}
        if operation == "encrypt":
            return 200, {"data": {"ciphertext": "vault:v1:" + service.encrypt(scope, request["plaintext"])}}
        plain = service.decrypt(scope, request["ciphertext"].removeprefix("vault:v1:"))
        return (200, {"data": {"plaintext": plain}}) if plain else (400, {"errors": ["cipher: message authentication failed"]})

    def log_message(self, *_):
        pass


class KeyService:
    def __init__(self, directory, port=0):
        """The credentials and the token are written to files in `directory`."""
        self.credentials, self.token = pathlib.Path(directory, "kms-credentials"), pathlib.Path(directory, "vault-token")
        self.port, self.server, self.plaintexts = port, None, {}
        self.calls, self.disabled = 0, set()
        self.forced_reply = None  # (status, bytes or a JSON value) for every request
        self.renew_credentials()

    def renew_credentials(self):
        self.secret = os.urandom(16).hex()
        self.credentials.write_text(f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {self.secret}\n")
        self.token.write_text(self.secret + "\n")

    def kms_url(self, key="tercet"):
        return f"aws-kms:{key_arn(key)}?endpoint=http://127.0.0.1:{self.port}&credentials={self.credentials}"

    def vault_url(self, key="tercet"):
        return f"vault:transit/{key}?endpoint=http://127.0.0.1:{self.port}&token-file={self.token}"

    def encrypt(self, scope, plain):
        handle = base64.b64encode(os.urandom(60)).decode()
        self.plaintexts[repr(scope), handle] = plain
        return handle

    def decrypt(self, scope, handle):
        return self.plaintexts.get((repr(scope), handle))

    def start(self):
        if not self.server:
            self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Handler)
            self.server.service, self.port = self, self.server.server_port
            threading.Thread(target=self.server.serve_forever, args=(0.1,), daemon=True).start()

    def stop(self):
        if self.server:
            self.server.shutdown()
            self.server.server_close()
            self.server = None

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()

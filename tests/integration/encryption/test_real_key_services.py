"""The providers against independent implementations. Each test is skipped unless a variable names the server's program.

    TERCET_TEST_VAULT=$(which vault) TERCET_TEST_MOTO=$(which moto_server) tests/integration/run.sh BUILD test_real_key_services.py
"""
import contextlib
import os
import subprocess

import boto3
import pytest

from conftest import connectable, free_base
from test_root_keys import encryption, failure
from waiting import wait_for

POLICY = """
path "transit/encrypt/tercet" { capabilities = ["update"] }
path "transit/decrypt/tercet" { capabilities = ["update"] }
"""


@contextlib.contextmanager
def server(variable, port, *args):
    program = os.environ.get(variable) or pytest.skip(f"{variable} is not set")
    with subprocess.Popen([program, *args], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            wait_for("the server to listen", 120, lambda: connectable(port))
            yield program
        finally:
            process.terminate()


def test_vault(tmp_path):
    port, token, ca = free_base(), tmp_path / "token", tmp_path / "vault-ca.pem"
    endpoint = f"https://127.0.0.1:{port}"
    with server("TERCET_TEST_VAULT", port, "server", "-dev-tls", f"-dev-tls-cert-dir={tmp_path}", "-dev-no-store-token",
                "-dev-root-token-id=root", f"-dev-listen-address=127.0.0.1:{port}") as program:
        def vault(*args, check=True, **options):
            env = {"VAULT_ADDR": endpoint, "VAULT_TOKEN": "root", "VAULT_CACERT": ca, "HOME": tmp_path}
            return subprocess.run([program, *args], env=env, check=check, capture_output=True, text=True, **options).stdout
        wait_for("Vault to start", 60, lambda: vault("secrets", "enable", "transit", check=False))
        vault("write", "-f", "transit/keys/tercet")
        vault("policy", "write", "tercet", "-", input=POLICY)
        untrusted = f"vault:transit/tercet?endpoint={endpoint}&token-file={token}"
        url = f"{untrusted}&ca={ca}"
        token.write_text("expired")
        assert "permission denied" in failure(url)
        token.write_text(vault("token", "create", "-policy=tercet", "-field=token"))
        assert "certificate" in failure(untrusted)
        assert encryption("check-key", url) == "vault:transit/tercet is usable\n"
        token.write_text("root")
        vault("write", "transit/keys/signing", "type=ed25519")
        assert "not supported" in failure(url.replace("transit/tercet", "transit/signing"))
        vault("operator", "seal")
        assert "is unavailable" in failure(url)


def test_moto(tmp_path):
    port, credentials = free_base(), tmp_path / "credentials"
    endpoint = f"http://127.0.0.1:{port}"
    credentials.write_text("[kms]\naws_access_key_id = id\naws_secret_access_key = secret\naws_session_token = token\n")
    with server("TERCET_TEST_MOTO", port, "-H", "127.0.0.1", "-p", str(port)):
        kms = boto3.client("kms", "eu-west-1", endpoint_url=endpoint, aws_access_key_id="id", aws_secret_access_key="secret")
        arn, query = kms.create_key()["KeyMetadata"]["Arn"], f"?endpoint={endpoint}&credentials={credentials}&profile=kms"
        assert encryption("check-key", f"aws-kms:{arn}{query}") == f"aws-kms:{arn} is usable\n"
        assert "is unusable" in failure(f"aws-kms:{arn[:-12]}{'0' * 12}{query}")

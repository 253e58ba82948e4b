"""The root key providers, through `tercet encryption check-key`. No cluster is started."""
import base64
import os
import subprocess

import pytest

from conftest import BIN
from key_service import KeyService


def encryption(*args, code=0):
    done = subprocess.run([BIN / "tercet", "encryption", *args], capture_output=True, text=True, timeout=60)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def failure(urls):
    return encryption("check-key", urls, code=1)


def make_recovery_key(directory):
    """Return the paths of the private and the public key."""
    private, public = directory / "recovery.pem", directory / "recovery.pub"
    subprocess.run(["openssl", "genrsa", "-out", private, "2048"], check=True, capture_output=True)
    subprocess.run(["openssl", "pkey", "-in", private, "-pubout", "-out", public], check=True)
    return private, public


def test_key_files_as_people_save_them(tmp_path):
    path = tmp_path / "root.key"
    assert "No such file" in failure(f"file:{path}")
    encryption("generate-key", path)
    text, name = path.read_text().strip(), encryption("check-key", f"file:{path}")
    assert path.stat().st_mode & 0o777 == 0o600
    assert "File exists" in encryption("generate-key", path, code=1) and path.read_text().strip() == text
    assert "listed twice" in failure(f"file:{path}, file:{path}")
    assert text not in failure(text)
    for content in (f"\ufeff{text.upper()}\r\n".encode(), base64.b64encode(bytes.fromhex(text))):
        path.write_bytes(content)
        assert encryption("check-key", f"file:{path}") == name
    for content, message in ((text.encode("utf-16"), "UTF-16"), (b"\n", "empty"), (text[1:].encode(), "not a root key"), (b"a" * 10**6, "too large")):
        path.write_bytes(content)
        assert message in failure(f"file:{path}")


def test_recovery_keys(tmp_path):
    private, public = make_recovery_key(tmp_path)
    assert encryption("check-key", f"recovery:{private}") in encryption("check-key", f"development,recovery:{public}")
    assert "put the root key first" in failure(f"recovery:{public}")
    subprocess.run(["openssl", "pkey", "-in", private, "-aes256", "-passout", "pass:secret", "-out", tmp_path / "locked"], check=True)
    assert "without a passphrase" in failure(f"recovery:{tmp_path}/locked")


@pytest.mark.parametrize("url_of", [KeyService.kms_url, KeyService.vault_url])
def test_an_outage_differs_from_a_wrong_key(tmp_path, url_of):
    with KeyService(tmp_path) as service:
        url = url_of(service)
        assert "is usable" in encryption("check-key", url) and service.calls == 2
        service.disabled.add("gone")
        assert "is unusable" in failure(url_of(service, "gone"))
        service.secret = os.urandom(8).hex()
        assert "is unavailable" in failure(url)
        for service.forced_reply in ((503, {"errors": ["a\x1b[2J\nb"], "message": "a\x1b[2J\nb"}), (400, b"<html>"), (200, {}), (200, b"x" * 10**5)):
            message = failure(url)
            assert "is unavailable" in message and message.strip().isprintable()
        service.stop()
        assert "is unreachable" in failure(url)
        service.credentials.unlink()
        service.token.unlink()
        assert "cannot read" in failure(url)


def test_mistaken_urls(tmp_path):
    with KeyService(tmp_path) as service:
        assert "not an alias" in failure(service.kms_url().replace(":key/", ":alias/"))
        assert "token-file=FILE" in failure(service.vault_url() + "&token=secret")
        assert "endpoint=https://" in failure(service.vault_url().replace("http://", ""))
        assert "at most 4" in failure(",".join(map(service.vault_url, "abcde")))
        assert service.calls == 0

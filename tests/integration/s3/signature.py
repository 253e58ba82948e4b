"""Server-side verification of the Signature Version 4 of S3 requests."""
from __future__ import annotations

import email.message
import hashlib
import hmac
from collections.abc import Mapping


def _keyed(key: bytes, text: str) -> bytes:
    return hmac.new(key, text.encode(), hashlib.sha256).digest()


def refuses(method: str, target: str, headers: email.message.Message, body: bytes, keys: Mapping[str, tuple[str, str]], region: str) -> str:
    """Return an S3 error code, or an empty string if the signature is valid. `keys` maps a key ID to (secret, session token or '')."""
    authorization = headers.get("Authorization", "")
    if not authorization.startswith("AWS4-HMAC-SHA256 "):
        return "AccessDenied"
    parts = dict(p.strip().split("=", 1) for p in authorization.split(" ", 1)[1].split(","))
    key_id, date, signed_region, service, end = parts["Credential"].split("/")
    if key_id not in keys:
        return "InvalidAccessKeyId"
    if signed_region != region:
        return "AuthorizationHeaderMalformed"
    secret, token = keys[key_id]
    if headers.get("x-amz-security-token", "") != token:
        return "InvalidToken"
    if headers.get("x-amz-content-sha256") != hashlib.sha256(body).hexdigest():
        return "XAmzContentSHA256Mismatch"
    path, _, query = target.partition("?")
    names = parts["SignedHeaders"].split(";")
    if "host" not in names or (token and "x-amz-security-token" not in names):
        return "SignatureDoesNotMatch"
    canonical = "\n".join([method, path, "&".join(sorted(query.split("&"))) if query else "",
                           *(f"{n}:{headers.get(n, '').strip()}" for n in names), "", ";".join(names), headers["x-amz-content-sha256"]])
    scope = f"{date}/{signed_region}/{service}/{end}"
    text = f"AWS4-HMAC-SHA256\n{headers['x-amz-date']}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    key = f"AWS4{secret}".encode()
    for part in (date, signed_region, service, end):
        key = _keyed(key, part)
    return "" if hmac.compare_digest(_keyed(key, text).hex(), parts["Signature"]) else "SignatureDoesNotMatch"

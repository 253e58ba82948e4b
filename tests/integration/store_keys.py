"""Decrypts a store's files, so that a test can find its way in them. Tags are not verified.

The layouts are in docs/internals/formats/encryption.md. The root key must be a key file or the development key.
"""
from __future__ import annotations

import hmac
import pathlib
import struct
import subprocess

DEVELOPMENT_KEY = b"tercet-published-development-key"
KEY_BYTES, STAMP_BYTES, CRC_BYTES = 32, 36, 4
GCM_FIRST_COUNTER = 2
SMALL_FILE_HEADER_BYTES, ENCRYPTED_DESCRIPTOR = 12, 3


def decrypt(keys: dict[int, bytes], label: bytes, position: int, stamp: bytes, data: bytes) -> bytes:
    """Without its tag, GCM is counter mode, which the openssl command offers."""
    generation, salt = struct.unpack_from("<I16s", stamp)
    key = hmac.digest(keys[generation], salt + label, "sha256")
    counter = position.to_bytes(12, "little") + GCM_FIRST_COUNTER.to_bytes(4, "big")
    command = ["openssl", "enc", "-d", "-aes-256-ctr", "-K", key.hex(), "-iv", counter.hex()]
    return subprocess.run(command, input=data, capture_output=True, check=True).stdout


def decrypt_blob(key: bytes, label: bytes, blob: bytes) -> bytes:
    return decrypt({1: key}, label, 0, blob[:STAMP_BYTES], blob[STAMP_BYTES:])


def load_ring(directory: pathlib.Path, root_key: bytes) -> dict[int, bytes]:
    """Return the keys of the store in this directory, by generation."""
    content = (directory / "keys").read_bytes()
    ring = content[content.index(b"TCKR"):-CRC_BYTES]
    header = struct.Struct("<7xIIxB")
    oldest, newest, name_bytes = header.unpack_from(ring)
    wrapping = ring[header.size + name_bytes + 1:][:STAMP_BYTES + KEY_BYTES]
    count = newest - oldest + 1
    keys = decrypt_blob(decrypt_blob(root_key, b"root", wrapping), b"ring", ring[-STAMP_BYTES - count * KEY_BYTES:])
    return {oldest + i: keys[i * KEY_BYTES:(i + 1) * KEY_BYTES] for i in range(count)}


def read_descriptor(directory: pathlib.Path, group: int, root_key: bytes = DEVELOPMENT_KEY) -> bytes:
    """Return the plain content of a replica's descriptor file."""
    content = (directory / f"replica-{group:016x}.desc").read_bytes()[SMALL_FILE_HEADER_BYTES:]
    if content[0] != ENCRYPTED_DESCRIPTOR:
        return content
    return decrypt(load_ring(directory, root_key), b"descriptor", 0, content[1:1 + STAMP_BYTES], content[1 + STAMP_BYTES:])

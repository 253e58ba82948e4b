"""Calls a daemon as another daemon would, with protobuf messages that are given by field number."""
import collections
import re
import subprocess


class Fixed64(int):
    pass


def varint(n):
    return bytes([n]) if n < 0x80 else bytes([n & 0x7f | 0x80]) + varint(n >> 7)


def encode(*fields):
    """Encode (number, value) pairs as a protobuf message."""
    out = b""
    for number, value in fields:
        if isinstance(value, bytes):
            out += varint(number << 3 | 2) + varint(len(value)) + value
        elif isinstance(value, Fixed64):
            out += varint(number << 3 | 1) + value.to_bytes(8, "little")
        else:
            out += varint(number << 3) + varint(value)
    return out


def take_varint(data):
    length = next(i for i, byte in enumerate(data) if byte < 0x80) + 1
    return sum((byte & 0x7f) << 7 * i for i, byte in enumerate(data[:length])), data[length:]


def decode(data):
    """Return {number: [values]}."""
    fields = collections.defaultdict(list)
    while data:
        tag, data = take_varint(data)
        value, data = (Fixed64.from_bytes(data[:8], "little"), data[8:]) if tag & 7 == 1 else take_varint(data)
        if tag & 7 == 2:
            value, data = data[:value], data[value:]
        fields[tag >> 3].append(value)
    return fields


def call(url, request, *options):
    """Make a unary gRPC call that must succeed, and return the fields of its response.

    A daemon reports an error in the trailer tercet-err, or in the first field of the response.
    """
    done = subprocess.run(["curl", "-sS", "--noproxy", "*", "--max-time", "60", "-H", "content-type: application/grpc", "-H", "te: trailers",
                           "--dump-header", "/dev/stderr", "--data-binary", "@-", *options, url],
                          input=len(request).to_bytes(5, "big") + request, capture_output=True)
    assert done.returncode == 0 and done.stdout and re.search(rb"^tercet-err: 0\r?$", done.stderr, re.M), done.stderr
    reply = decode(done.stdout[5:])
    assert not reply[1], reply[1]
    return reply

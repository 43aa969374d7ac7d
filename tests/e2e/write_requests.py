"""Sends remote write 1.0 as Prometheus does, without a library."""
import base64
import functools
import struct
import urllib.request

STALE = struct.pack("<Q", 0x7ff0000000000002)


@functools.lru_cache(1024)
def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number, content):
    return bytes([number << 3 | 2]) + varint(len(content)) + content


@functools.cache
def encode_labels(*labels):
    return b"".join(field(1, field(1, name.encode()) + field(2, value.encode())) for name, value in sorted(labels))


def encode_sample(time_ms, value):
    """NaN is a staleness marker. A list is a native histogram of schema 0, with its buckets from (1, 2] on."""
    if not isinstance(value, list):
        return field(2, b"\x09" + (struct.pack("<d", value) if value == value else STALE) + b"\x10" + varint(time_ms))
    deltas = (count - before for before, count in zip([0, *value], value))
    return field(4, b"\x08" + varint(sum(value)) + b"\x19" + struct.pack("<d", sum(value)) +
                 field(11, b"\x08\x02\x10" + varint(len(value))) +
                 field(12, b"".join(varint(delta << 1 ^ delta >> 63) for delta in deltas)) + b"\x78" + varint(time_ms))


def write(url, series, gauges=()):
    """`series` is [(labels, [(ms, value)])]. The request declares the names in `gauges` as such."""
    message = b"".join(field(1, encode_labels(*labels.items()) + b"".join(encode_sample(*sample) for sample in samples))
                       for labels, samples in series)
    message += b"".join(field(3, b"\x08\x02" + field(2, name.encode())) for name in gauges)
    packed = varint(len(message)) + struct.pack("<BI", 63 << 2, len(message) - 1) + message
    headers = {"Content-Type": "application/x-protobuf", "Content-Encoding": "snappy",
               "Authorization": "Basic " + base64.b64encode(b"alloy:secret").decode()}
    urllib.request.urlopen(urllib.request.Request(url, packed, headers), timeout=150).close()

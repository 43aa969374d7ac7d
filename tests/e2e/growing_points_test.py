"""Tests components that make much more of each point of one metric than it took in its request."""
import struct
import tempfile
import unittest

from entrance_test import post
from peers import Alloy, Story, eventually, free_port
from products_test import MIB, field, peak_bytes, varint
from sender_shapes_test import is_listening

LIMIT = 128 * MIB
CONFIG = """
otelcol.receiver.otlp "in" {{
  http {{ endpoint = "127.0.0.1:{port}" }}
  output {{ metrics = [otelcol.processor.{name}.p.input] }}
}}
otelcol.processor.{name} "p" {{
  {arguments}
  output {{ metrics = [otelcol.exporter.debug.out.input] }}
}}
otelcol.exporter.debug "out" {{ }}
"""
EXPORTER = """
otelcol.receiver.otlp "in" {{
  http {{ endpoint = "127.0.0.1:{port}" }}
  output {{ metrics = [otelcol.exporter.{name}.p.input] }}
}}
otelcol.exporter.{name} "p" {{ {arguments} }}
"""
IS_CUMULATIVE = b"\x10\x02"
IS_DELTA = b"\x10\x01"


def fixed(number, value):
    return varint(number << 3 | 1) + struct.pack("<Q", value)


def times(i):
    return fixed(2, i + 1) + fixed(3, i + 2)


class GrowingPoints(Story):
    def check(self, name, arguments, data, config=CONFIG):
        port = free_port()
        alloy = self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), config.format(port=port, name=name, arguments=arguments),
                                 ["--stability.level=experimental"], wrap=["env", f"GOMEMLIMIT={LIMIT}"]))
        eventually(lambda: is_listening("tcp", port))
        request = field(1, field(2, field(2, field(1, b"m") + data)))
        self.assertEqual(post(port, "/v1/metrics", request), 200)
        self.assertLess(peak_bytes(alloy.child.pid), LIMIT)

    def test_each_delta_gets_all_buckets_of_its_total(self):
        def point(i):
            bucket = b"\x08" + varint(i % 160 * 2) + field(2, b"\1")
            return field(1, times(i) + fixed(4, 1) + b"\x30\x06" + field(8, bucket))

        self.check("deltatocumulative", "", field(10, b"".join(map(point, range(40_000))) + IS_DELTA))

    def test_each_byte_of_buckets_becomes_a_number(self):
        def point(i):
            buckets = field(8, field(2, b"\1\2" * 80))
            return field(1, times(0) + fixed(4, 240) + buckets + field(1, field(1, b"i") + field(2, field(1, b"%d" % i))))

        data = field(10, b"".join(map(point, range(40_000))) + IS_CUMULATIVE)
        for name, arguments in (("prometheus", "forward_to = []"), ("prometheus_endpoint", f'endpoint = "127.0.0.1:{free_port()}"')):
            with self.subTest(name):
                self.check(name, arguments, data, EXPORTER)

    def test_each_point_gets_a_resource_of_its_own(self):
        def point(i):
            return field(1, times(0) + fixed(6, 1) + field(7, field(1, b"i") + field(2, field(1, b"%d" % i))))

        self.check("groupbyattrs", 'keys = ["i"]', field(7, b"".join(map(point, range(120_000))) + IS_DELTA))


if __name__ == "__main__":
    unittest.main()

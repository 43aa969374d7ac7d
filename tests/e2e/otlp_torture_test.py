"""Sends spans through alloy while it is killed, stopped and started again and its backends fail in every
way that OTLP knows. Each span that was acknowledged to its client must arrive over HTTP and over gRPC;
only those that were on their way may arrive twice.

ALLOY_TORTURE_SECONDS says for how long (8 by default, so that it runs with every change; 600 for the whole
thing), ALLOY_TORTURE_SEED which chances, ALLOY_TORTURE_PAUSE how long a client waits between two requests.
"""
import collections
import os
import sys
import time
import unittest

from log_torture import Tormentor
from peers import Alloy, Story, eventually, free_port
from sdk_clients import PYTHON

SECONDS = float(os.environ.get("ALLOY_TORTURE_SECONDS", "8"))
SEED = int(os.environ.get("ALLOY_TORTURE_SEED", "1"))
PAUSE = float(os.environ.get("ALLOY_TORTURE_PAUSE", "0.02"))
# Requests are sent side by side. When alloy ends, those that follow an unfinished one are repeated later,
# and a stop doesn't wait for a backend that fails. The backend fails for two seconds at most, but a busy
# machine makes that longer.
ON_ITS_WAY = 10.0
# Spans count as lost if nothing has arrived for this long, even on a busy machine.
PATIENCE = 60

CONFIG = """
otelcol.receiver.otlp "in" {{
  grpc {{
    endpoint = "127.0.0.1:{grpc}"
  }}

  http {{
    endpoint = "127.0.0.1:{http}"
  }}

  output {{
    traces = [otelcol.exporter.otlphttp.single.input, otelcol.processor.batch.all.input]
  }}
}}

otelcol.exporter.otlphttp "single" {{
  client {{
    endpoint = "http://{http_backend}"
    timeout  = "60s"
  }}

  retry_on_failure {{
    initial_interval = "50ms"
    max_interval     = "300ms"
  }}
}}

otelcol.processor.batch "all" {{
  timeout = "100ms"

  output {{
    traces = [otelcol.exporter.otlp.joined.input]
  }}
}}

otelcol.exporter.otlp "joined" {{
  timeout = "60s"

  client {{
    endpoint = "127.0.0.1:{grpc_backend}"

    tls {{
      insecure = true
    }}
  }}

  retry_on_failure {{
    initial_interval = "50ms"
    max_interval     = "300ms"
  }}
}}
"""


class OtlpTorture(Story):

    def test_each_acknowledged_span_arrives_whatever_happens(self):
        PYTHON.install()
        sys.path.insert(0, str(PYTHON.folder / "packages"))
        self.addCleanup(sys.path.pop, 0)
        from otlp_torture import Clients, TortureBackend

        backend = self.enter(TortureBackend())
        http, grpc = free_port(), free_port()
        alloy = self.enter(Alloy(self.folder, CONFIG.format(
            http=http, grpc=grpc, http_backend=backend.http.address, grpc_backend=backend.grpc_port)))
        with Clients(http, grpc, SEED, PAUSE) as clients, Tormentor(alloy, backend, SEED, sink_modes=backend.MODES) as tormentor:
            end = time.monotonic() + SECONDS
            while time.monotonic() < end and tormentor.error is None:
                time.sleep(0.1)
        if tormentor.error is not None:
            raise tormentor.error
        ways = {"HTTP": backend.over_http, "gRPC": backend.over_grpc}
        self.settle(clients, ways.values())
        self.assertEqual(alloy.stop(60), 0)  # Nothing can arrive from now on.
        print(f"\nseed {SEED}: {len(clients.taken)} spans acknowledged, {len(tormentor.kills)} kills, "
              f"{len(tormentor.stops)} stops; clients saw {dict(clients.refusals)}", flush=True)
        results = {name: self.judge(name, clients, ledger, tormentor) for name, ledger in ways.items()}
        self.assertGreater(len(clients.taken), 0)
        self.assertEqual(results, dict.fromkeys(ways, ([], [])), "(missing, repeated without a reason)")

    @staticmethod
    def missing(clients, ledger):
        with ledger.lock:
            return [n for n in clients.taken if n not in ledger.arrivals and n not in ledger.refused]

    def settle(self, clients, ledgers):
        """Waits until everything has arrived, or nothing has arrived for a while."""
        def is_over():
            quiet = time.monotonic() - max(ledger.last for ledger in ledgers) > PATIENCE
            return quiet or not any(self.missing(clients, ledger) for ledger in ledgers)
        eventually(is_over, 5 * PATIENCE, "the spans to arrive")

    def judge(self, name, clients, ledger, tormentor):
        """Returns the first spans that are missing, and those that came again without a reason."""
        missing = self.missing(clients, ledger)
        kinds, strange = collections.Counter(), []
        for number, arrivals in ledger.arrivals.items():
            for first, second in zip(arrivals, arrivals[1:]):
                why = self.why(clients.sent_at[number], first, second, tormentor)
                kinds[why] += 1
                if why == "without a reason":
                    strange.append((number, clients.sent_at[number], first, second))
        print(f"  {name}: {ledger.requests} requests taken, {len(missing)} missing, {len(ledger.refused)} refused for "
              f"good; repeated {dict(kinds)}", flush=True)
        if strange:
            print(f"  kills {tormentor.kills}, stops {tormentor.stops}")
        return missing[:10], strange[:10]

    @staticmethod
    def why(sent_at, first, second, tormentor):
        if not first.answered:
            return "sent again, as the backend had not answered"
        # What is sent while alloy stops may be taken, too.
        if any(sent_at <= ended and begin <= second.time and first.time >= begin - ON_ITS_WAY
               for begin, ended, _ in tormentor.kills + tormentor.stops):
            return "on its way when alloy ended"
        return "without a reason"


if __name__ == "__main__":
    unittest.main()

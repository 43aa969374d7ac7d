"""Makes a random graph of real components for simulation_test.py, and its configuration."""
import dataclasses

from simulated_peers import SERIES, STREAMS

SIGNALS = ("traces", "logs", "metrics")
RETRY = 'retry_on_failure {\ninitial_interval = "50ms"\nmax_interval = "300ms"\n}'
# A request that times out is sent again although it may have arrived, so none does, however busy the machine is.
TIMEOUT = 'timeout = "1h"'
STORAGE = 'otelcol.storage.file "synced" {\nfsync = true\n}\n'
PROCESSORS = {
    "attributes": 'action {\nkey = "seen"\nvalue = "yes"\naction = "upsert"\n}',
    "groupbyattrs": 'keys = ["team"]',
    "memory_limiter": 'check_interval = "1s"\nlimit = "4GiB"',
    "transform": 'trace_statements {\ncontext = "span"\nstatements = [`set(attributes["a"], 1)`]\n}',
}
SAMPLER = 'decision_wait = "1s"\npolicy {\nname = "all"\ntype = "always_sample"\n}'
WRITERS = ("loki", "prometheus")
KINDS = {"traces": ("otlphttp", "otlp", "loadbalancing", "loki"),
         "logs": ("otlphttp", "otlp", "loki"),
         "metrics": ("otlphttp", "otlp", "prometheus")}


@dataclasses.dataclass
class Destination:
    """A writer or exporter, with the bridges in front of it. `name` is its path at the backend."""
    name: str
    signal: str
    kind: str
    queue_size: int
    consumers: int
    has_storage: bool  # Its queue is in the storage with fsync.
    renames: int = 0
    port: int = 0  # The gateway takes gRPC for it here.

    @property
    def id(self):
        return self.id_after(self.renames)

    def id_after(self, renames):
        kind = {"loki": "loki.write", "prometheus": "prometheus.remote_write"}.get(
            self.kind, f"otelcol.exporter.{self.kind}")
        return f"{kind}.{self.name}_{renames}"

    @property
    def input(self):
        return f"{[*self.bridges, self.id][0]}.input"

    @property
    def bridges(self):
        """Returns the ids of the components in front of it."""
        connectors = [f"otelcol.connector.spanlogs.{self.name}"] * (self.kind == "loki" and self.signal == "traces")
        return connectors + [f"otelcol.exporter.{self.kind}.{self.name}"] * (self.kind in WRITERS)

    @property
    def is_grpc(self):
        return self.kind in ("otlp", "loadbalancing")

    @property
    def ordered_strands(self):
        """Returns the number of series or streams that each stay in order, or 0."""
        if self.kind == "loki" or self.kind in ("otlphttp", "otlp") and self.consumers == 1:
            return STREAMS
        return SERIES if self.signal == "metrics" else 0

    def text(self, backend):
        kind, label = self.id.rsplit(".", 1)
        url = f"http://{backend}/{self.name}"
        storage = "storage = otelcol.storage.file.synced.handler\n" * self.has_storage
        queue = f"sending_queue {{\n{storage}queue_size = {self.queue_size}\nnum_consumers = {self.consumers}\n}}\n{RETRY}"
        plain = "tls {\ninsecure = true\n}"
        bodies = {
            "otlphttp": f'client {{\nendpoint = "{url}"\n{TIMEOUT}\n}}\n{queue}',
            "otlp": f'client {{\nendpoint = "127.0.0.1:{self.port}"\n{plain}\n}}\n{TIMEOUT}\n{queue}',
            "loadbalancing": f'resolver {{\nstatic {{\nhostnames = ["127.0.0.1:{self.port}"]\n}}\n}}\n'
                             f"protocol {{\notlp {{\nclient {{\n{plain}\n}}\n{TIMEOUT}\n"
                             + queue.replace("sending_queue", "queue").replace("retry_on_failure", "retry")
                             + "\n}\n}",
            # The requests of the writers are small, so that a backlog is many of them.
            "loki": f'endpoint {{\nurl = "{url}/loki"\nbatch_wait = "50ms"\nmin_backoff_period = "50ms"\n'
                    f'max_backoff_period = "300ms"\nbatch_size = "2KiB"\nremote_{TIMEOUT}\n}}',
            "prometheus": f'endpoint {{\nurl = "{url}/prometheus"\nremote_{TIMEOUT}\nqueue_config {{\n'
                          'batch_send_deadline = "50ms"\nmax_backoff = "300ms"\nmax_samples_per_send = 10\n'
                          f"min_shards = {self.consumers}\n}}\n}}"}
        text = block(kind, label, bodies[self.kind])
        if self.kind in WRITERS:
            only_points = "include_scope_info = false\ninclude_target_info = false\n" * (self.kind == "prometheus")
            text += block(f"otelcol.exporter.{self.kind}", self.name, f"{only_points}forward_to = [{self.id}.receiver]")
        if self.kind == "loki" and self.signal == "traces":
            text += block("otelcol.connector.spanlogs", self.name,
                          "spans = true\n" + output("logs", [f"otelcol.exporter.loki.{self.name}.input"]))
        return text

    def gateway_text(self, backend):
        """A second program turns gRPC into HTTP. It keeps nothing, so the backend's answers pass."""
        if not self.is_grpc:
            return ""
        return (block("otelcol.receiver.otlp", self.name, f'grpc {{\nendpoint = "127.0.0.1:{self.port}"\n}}\n'
                      + output(self.signal, [f"otelcol.exporter.otlphttp.{self.name}.input"]))
                + block("otelcol.exporter.otlphttp", self.name,
                        f'client {{\nendpoint = "http://{backend}/{self.name}"\n{TIMEOUT}\n}}\n'
                        "sending_queue {\nenabled = false\n}\nretry_on_failure {\nenabled = false\n}"))


def block(kind, label, body):
    return f'{kind} "{label}" {{\n{body}\n}}\n'


def output(signal, inputs):
    return f"output {{\n{signal} = [{', '.join(inputs)}]\n}}"


class Pipeline:
    """The processors of one signal, and the destinations behind the last one."""

    def __init__(self, signal, fsync, chance):
        self.signal = signal
        self.has_fsync = bool(fsync)
        self.renames = 0  # Those of its batch processor.
        self.processors = [(kind, PROCESSORS[kind]) for kind in chance.sample(sorted(PROCESSORS), chance.randrange(3))
                           if kind != "transform" or signal == "traces"]
        if signal == "traces" and chance.random() < 0.4:
            self.processors.append(("tail_sampling", SAMPLER))
        if chance.random() < 0.8:
            size = chance.choice((15, 100, 8192))
            self.processors.insert(chance.randrange(len(self.processors) + 1), (
                "batch", f'timeout = "50ms"\nsend_batch_size = {size}\nsend_batch_max_size = {chance.choice((0, size))}'))
        self.destinations = [
            Destination(f"{signal}{i}", signal, kind, queue_size=chance.choice((2, 5, 1000)), consumers=chance.choice((1, 10)),
                        has_storage=fsync == "storage" and kind not in WRITERS)
            for i, kind in enumerate(chance.choices(KINDS[signal], k=chance.randrange(1, 4)))]

    def has(self, processor):
        return any(kind == processor for kind, _ in self.processors)

    def id_after(self, renames, kind="batch"):
        return f"otelcol.processor.{kind}.{self.signal}_{renames if kind == 'batch' else 0}"

    @property
    def id(self):
        return self.id_after(self.renames)

    @property
    def processor_ids(self):
        return [self.id_after(self.renames, kind) for kind, _ in self.processors]

    def inputs_from(self, position):
        if position < len(self.processors):
            return [f"{self.processor_ids[position]}.input"]
        return [destination.input for destination in self.destinations]

    def text(self, backend):
        return "".join(
            [block(*self.processor_ids[i].rsplit(".", 1), f"{body}\n{output(self.signal, self.inputs_from(i + 1))}")
             for i, (_, body) in enumerate(self.processors)]
            + [destination.text(backend) for destination in self.destinations])


class Graph:
    def __init__(self, fsync, chance):
        self.fsync = fsync  # What makes all queues wait for the disk: "flag", "storage", or "" for nothing.
        self.pipelines = [Pipeline(signal, fsync, chance) for signal in chance.sample(SIGNALS, chance.randrange(1, 4))]
        self.destinations = [one for pipeline in self.pipelines for one in pipeline.destinations]

    def pipeline_of(self, destination):
        return next(one for one in self.pipelines if one.signal == destination.signal)

    def text(self, port, backend):
        outputs = "\n".join(f"{one.signal} = [{', '.join(one.inputs_from(0))}]" for one in self.pipelines)
        receiver = f'http {{\nendpoint = "127.0.0.1:{port}"\n}}\noutput {{\n{outputs}\n}}'
        return (STORAGE * (self.fsync == "storage") + block("otelcol.receiver.otlp", "in", receiver)
                + "".join(one.text(backend) for one in self.pipelines))

    def __str__(self):
        return f"fsync by {self.fsync}; " * bool(self.fsync) + "; ".join(
            " -> ".join([one.signal, *(kind for kind, _ in one.processors),
                         str([f"{d.name}: {d.kind} {d.queue_size}/{d.consumers}" for d in one.destinations])])
            for one in self.pipelines)

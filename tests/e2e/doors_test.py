"""Makes each guard of doors.txt empty in each way that there is, and knocks without credentials."""
import contextlib
import json
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import unittest

from peers import ALLOY, BUSY, Alloy, Certificate, Process, Story, eventually, free_port, http
from safe_changes_test import is_open as is_listening

PATHS = [line for line in (pathlib.Path(__file__).parent / "doors.txt").read_text().splitlines() if line[0] != "#"]
OUTPUT, FORWARD = "output {\n SIGNAL = [otelcol.exporter.nop.end.input]\n}", "forward_to = []"
SAMPLING = 'source {\n content = "{}"\n}'
# The block that has a server's address: what else its component needs, where to knock, and the type in YAML.
SERVERS = {
    "faro.receiver/server": (OUTPUT, "POST /collect", None),
    "loki.source.api/http": (FORWARD, None, None),
    "loki.source.awsfirehose/http": (FORWARD, "POST /awsfirehose/api/v1/push", None),
    "loki.source.gcplog/push/http": (FORWARD, None, None),
    "loki.source.heroku/http": (FORWARD, None, None),
    "loki.source.syslog/listener": (FORWARD, None, None),
    "prometheus.receive_http/http": (FORWARD, None, None),
    "pyroscope.receive_http/http": (FORWARD, None, None),
    "otelcol.exporter.prometheus_endpoint": ("", "GET /metrics", "prometheus"),
    "otelcol.extension.health_check": ("", "GET /", "health_check"),
    "otelcol.extension.jaeger_remote_sampling/grpc":
        (SAMPLING, "GRPC /jaeger.api_v2.SamplingManager/GetSamplingStrategy", "jaegerremotesampling/grpc"),
    "otelcol.extension.jaeger_remote_sampling/http": (SAMPLING, "GET /sampling?service=a", "jaegerremotesampling/http"),
    "otelcol.extension.own_metrics": ("", "GET /metrics", None),
    "otelcol.extension.pprof": ("", "GET /debug/pprof/", "pprof"),
    "otelcol.extension.zpages": ("", "GET /debug/servicez", "zpages"),
    "otelcol.receiver.cloudflare": (OUTPUT, "POST /", "cloudflare/logs"),
    "otelcol.receiver.datadog": (OUTPUT, "POST /v0.4/traces", "datadog"),
    "otelcol.receiver.faro": (OUTPUT, "POST /", "faro"),
    "otelcol.receiver.influxdb": (OUTPUT, "POST /write", "influxdb"),
    "otelcol.receiver.jaeger/protocols/grpc":
        (OUTPUT, "GRPC /jaeger.api_v2.CollectorService/PostSpans", "jaeger/protocols/grpc"),
    "otelcol.receiver.jaeger/protocols/thrift_http": (OUTPUT, "POST /api/traces", "jaeger/protocols/thrift_http"),
    "otelcol.receiver.otlp/grpc":
        (OUTPUT, "GRPC /opentelemetry.proto.collector.trace.v1.TraceService/Export", "otlp/protocols/grpc"),
    "otelcol.receiver.otlp/http": (OUTPUT, "POST /v1/traces", "otlp/protocols/http"),
    "otelcol.receiver.splunkhec": (OUTPUT, "POST /services/collector", "splunk_hec"),
    "otelcol.receiver.syslog/tcp": (OUTPUT, None, "syslog/tcp"),
    "otelcol.receiver.tcplog": (OUTPUT, None, "tcplog"),
    "otelcol.receiver.zipkin": (OUTPUT, "POST /api/v2/spans", "zipkin"),
}
SIGNALS = {"cloudflare": "logs", "influxdb": "metrics", "prometheus_endpoint": "metrics", "splunkhec": "logs",
           "syslog": "logs", "tcplog": "logs"}
UNSET = 'sys.env("NOT_SET_ANYWHERE")'


def put(tree, path, value):
    for name in path[:-1]:
        tree = tree.setdefault(name, {})
    tree[path[-1]] = value


def body_text(tree):
    return "".join(f"{name} {{\n{body_text(value)}}}\n" if isinstance(value, dict) else f"{name} = {value}\n"
                   for name, value in tree.items())


def shakes_hands(port):
    """With TLS 1.2, a server refuses a client without a certificate in the handshake."""
    context = ssl._create_unverified_context()
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    context.set_alpn_protocols(["h2", "http/1.1"])
    with socket.create_connection(("127.0.0.1", port), 30 * BUSY) as plain:
        try:
            context.wrap_socket(plain).close()
        except (ssl.SSLError, ConnectionError):
            return False
    return True


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


class Visitor:
    """A client that connects at once, sends its request later, and heeds no request to go away."""

    def __init__(self, door, stack):
        self.door, self.is_grpc = door, "grpc" in door.blocks
        self.connection = stack.enter(eventually(lambda: socket.create_connection(("127.0.0.1", door.port), 30 * BUSY)))
        if door.is_tls:
            context = ssl._create_unverified_context()
            context.set_alpn_protocols(["h2" if self.is_grpc else "http/1.1"])
            self.connection = stack.enter(context.wrap_socket(self.connection))
        self.answers = stack.enter(self.connection.makefile("rb"))
        if self.is_grpc:
            self.connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0))
            self.answers.peek(1)

    def is_served(self):
        method, path = (self.door.request or "POST /").split()
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            if "syslog" in self.door.component or "tcplog" in self.door.component:
                return self.answers.read(1) != b""  # These servers never answer, so they must hang up.
            if not self.is_grpc:
                self.connection.sendall(f"{method} {path} HTTP/1.0\r\nContent-Length: 2\r\n\r\n{{}}".encode())
                return self.answers.readline()[9:12] not in (b"", b"401")
            fields = [":method", "POST", ":scheme", "http", ":path", path, ":authority", "a", "content-type", "application/grpc"]
            head = b"".join(b"\0" * (1 - at % 2) + bytes([len(text)]) + text.encode() for at, text in enumerate(fields))
            self.connection.sendall(frame(1, 4, 1, head) + frame(0, 1, 1, b"\0" * 5))
            while header := self.answers.read(9):
                if header[3] == 1:
                    return True
                self.answers.read(int.from_bytes(header[:3], "big"))
        return False


class Door:
    """One guard, in a component of its own with a port of its own."""

    def __init__(self, path, certificate):
        self.path, self.certificate, self.port = path, certificate, free_port()
        self.label = f"door{self.port}"
        self.component, *self.blocks, self.guard = path.split("/")
        self.is_tls = self.blocks[-1:] in (["tls"], ["tls_config"])
        server = "/".join([self.component, *self.blocks[:len(self.blocks) - self.is_tls]])
        server = server if server in SERVERS else server + "/http"
        self.needs, self.request, self.yaml_path = SERVERS[server]
        self.signal = SIGNALS.get(self.component.split(".")[-1], "traces")
        self.needs = self.needs.replace("SIGNAL", self.signal)
        self.server_blocks = server.split("/")[1:]

    def settings(self, port):
        """Returns those of the server's block."""
        if self.component == "loki.source.syslog":
            found = {"address": f"127.0.0.1:{port}"}
        elif not self.component.startswith("otelcol."):
            found = {"listen_address": "127.0.0.1", "listen_port": port}
        else:
            found = {"listen_address" if self.request is None else "endpoint": f"127.0.0.1:{port}"}
        if self.is_tls:
            found[self.blocks[-1]] = {"cert_file": str(self.certificate.cert), "key_file": str(self.certificate.key)}
        return found

    def text(self, value, is_dynamic=False, for_each="[null]"):
        """Without a value, the guard isn't written. With is_dynamic, the block around it is generated."""
        def quoted(tree):
            return {name: quoted(each) if isinstance(each, dict) else json.dumps(each) for name, each in tree.items()}
        tree = {}
        put(tree, ["", *self.server_blocks], quoted(self.settings(self.port)))
        if value is not None:
            put(tree, ["", *self.blocks, self.guard], value)
        if is_dynamic and self.blocks:
            around = tree[""]
            for name in self.blocks[:-1]:
                around = around[name]
            name = self.blocks[-1]
            around[f'dynamic "{name}"'] = {"for_each": for_each, "iterator": "each", "content": around.pop(name)}
        return f'{self.component} "{self.label}" {{\n{body_text(tree[""])}{self.needs}\n}}\n'

    def add_yaml(self, config, value):
        kind, *blocks = self.yaml_path.split("/")
        section, identity = self.component.split(".")[1] + "s", f"{kind}/{self.label}"
        if kind == "jaegerremotesampling":
            config[section][identity] = {"source": {"contents": "{}"}, "http": self.settings(free_port()),
                                         "grpc": self.settings(free_port())}
        settings = self.settings(self.port)
        put(settings, ["tls", self.guard] if self.is_tls else [self.guard], value)
        put(config, [section, identity, *blocks], settings)
        if section == "extensions":
            config["service"]["extensions"].append(identity)
        else:
            name = f"{self.signal}/{self.label}"
            config["service"]["pipelines"][name] = {"receivers": ["nop"], "exporters": ["nop"], section: [identity]}

    def is_open(self):
        """Raises an error while nothing listens."""
        if self.is_tls:
            return shakes_hands(self.port)
        method, path = self.request.split()
        flags = {"GET": [], "POST": ["--data-binary", "@-", "-H", "Content-Type: application/json"],
                 "GRPC": ["--http2-prior-knowledge", "--data-binary", "@-", "-H", "Content-Type: application/grpc",
                          "-H", "TE: trailers"]}[method]
        head = subprocess.run(["curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-D", "-", *flags,
                               f"http://127.0.0.1:{self.port}{path}"], input=b"\0" * 5 if method == "GRPC" else b"{}",
                              capture_output=True, timeout=30 * BUSY, check=False).stdout.decode()
        return head.split()[1] != "401" and "grpc-status: 16" not in head


class DoorStory(Story):
    def setUp(self):
        super().setUp()
        self.certificate = Certificate(self.folder)
        self.doors = [Door(path, self.certificate) for path in PATHS if not path.startswith("http/")]
        self.empty = self.folder / "empty"
        self.empty.write_text("")

    def assert_open(self, doors, expected):
        states = {door.path: eventually(lambda door=door: [door.is_open()], what=door.path)[0] for door in doors}
        self.assertEqual([path for path, state in states.items() if state != expected], [])


class Language(DoorStory):
    def run_with(self, config):
        return self.enter(Alloy(self.folder, config, args=["--stability.level=experimental"], patience=60))

    def each(self, text, handler, **options):
        """An `auth` takes no text."""
        return 'otelcol.exporter.nop "end" { }\n' + "".join(
            door.text(handler if door.guard == "auth" else text, **options) for door in self.doors)

    def module(self, given):
        """The guards are two modules deep."""
        arguments = "".join(f'argument "{name}" {{\n optional = true\n}}\n' for name in ("text", "handler"))
        inner = self.each("argument.text.value", "argument.handler.value")
        return (f'declare "inner" {{\n{arguments}{inner}}}\n'
                f'declare "outer" {{\n{arguments}inner "a" {{\n text = argument.text.value\n'
                f' handler = argument.handler.value\n}}\n}}\nouter "a" {{\n{given}\n}}\n')

    def test_every_server_of_the_collector_has_a_way_in_by_yaml(self):
        without = {server for server, (*_, yaml_path) in SERVERS.items() if server.startswith("otelcol.") and not yaml_path}
        # The Collector's own metrics are a setting of its service, which has no guard.
        self.assertEqual(without, {"otelcol.extension.own_metrics"})

    def test_an_empty_value_from_elsewhere_shuts_every_door(self):
        file = f'local.file "empty" {{\n filename = "{self.empty}"\n}}\n'
        null = 'encoding.from_json("null")'
        alloy = self.run_with(self.each(None, None))
        self.assert_open(self.doors, True)
        for way, config in {
                "variable": self.each(UNSET, null),
                "file": file + self.each("local.file.empty.content", '{a = null}["a" + local.file.empty.content]'),
                "null": self.each(null, null),
                "dynamic": "locals {\n value = null\n}\n" + self.each("locals.value", "locals.value", is_dynamic=True),
                }.items():
            with self.subTest(way):
                self.assertEqual(alloy.reload(config), (200, "config reloaded\n"))
                self.assert_open(self.doors, False)
        for door in self.doors:
            self.assertRegex(alloy.log(), f"{door.guard} is set but empty.*{door.label}")
        self.assertEqual(alloy.reload(self.each(None, None))[0], 200)
        for door in self.doors:
            self.assertRegex(alloy.log(), f"{door.guard} has been removed.*{door.label}")

    def test_a_new_guard_holds_for_connections_that_are_open(self):
        alloy = self.run_with(self.each(None, None))
        visitors = [Visitor(door, self) for door in self.doors]
        self.assertEqual(alloy.reload(self.each(UNSET, "[null][0]"))[0], 200)
        self.assertEqual([visitor.door.path for visitor in visitors if visitor.is_served()], [])

    def test_a_new_guard_holds_for_a_large_body_that_is_under_way(self):
        port = free_port()
        config = ('otelcol.auth.bearer "b" { token = "t" }\notelcol.exporter.nop "end" { }\notelcol.receiver.otlp "in" {\n'
                  f'http {{\nendpoint = "127.0.0.1:{port}"\n%s\n}}\noutput {{ logs = [otelcol.exporter.nop.end.input] }}\n}}\n')
        alloy = self.run_with(config % "")
        client = self.enter(eventually(lambda: socket.create_connection(("127.0.0.1", port), 30 * BUSY)))
        answers, body = self.enter(client.makefile("rb")), b"{}".ljust(1 << 20)
        client.sendall(b"POST /v1/logs HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nExpect: 100-continue\r\n"
                       b"Content-Length: %d\r\n\r\n" % len(body))
        self.assertEqual(answers.readline() + answers.readline(), b"HTTP/1.1 100 Continue\r\n\r\n")
        self.assertEqual(alloy.reload(config % "auth = otelcol.auth.bearer.b.handler")[0], 200)
        with contextlib.suppress(ConnectionError):
            client.sendall(body)
            self.assertNotIn(b" 200 ", answers.readline())

    def test_a_missing_authority_leaves_no_door_open(self):
        self.doors = [door for door in self.doors if door.guard.endswith("ca_file")]
        alloy = self.run_with(self.each(None, None))
        self.assert_open(self.doors, True)
        missing = f'"{self.folder}/missing"'
        block = (f'http {{\ntls {{\ncert_file = "{self.certificate.cert}"\nkey_file = "{self.certificate.key}"\n'
                 f'client_ca_file = {missing}\nclient_auth_type = "RequireAndVerifyClientCert"\n}}\n}}\n')
        self.assertEqual(alloy.reload(block + self.each(missing, None))[0], 400)
        self.assertEqual(http(alloy.url("/metrics"))[0], 401)
        eventually(lambda: not any(is_listening(door.port) for door in self.doors), what="all ports to close")
        alloy.config_path.write_text(self.each(None, None))
        alloy.child.send_signal(signal.SIGHUP)
        eventually(lambda: http(alloy.url("/metrics"))[0] == 200)
        self.assert_open(self.doors, True)

    def test_every_server_says_when_its_authority_is_gone(self):
        self.doors = [door for door in self.doors if door.guard.endswith("ca_file")]
        authority = self.folder / "authority"
        authority.write_bytes(self.certificate.cert.read_bytes())
        demand = '\nclient_auth_type = "RequireAndVerifyClientCert"'
        alloy = self.run_with('otelcol.exporter.nop "end" { }\n' + "".join(
            door.text(f'"{authority}"' + (demand if door.path.rpartition("/")[0] + "/client_auth_type" in PATHS else ""))
            for door in self.doors))
        self.assert_open(self.doors, False)
        authority.unlink()
        for door in self.doors:
            warning = f"former certificates stay in use.*{door.label}.*{authority}"
            eventually(lambda door=door, warning=warning: not door.is_open() and re.search(warning, alloy.log()), what=door.path)

    def test_a_new_guard_that_waits_for_its_file_leaves_no_door_open(self):
        alloy = self.run_with(self.each(None, None))
        self.assert_open(self.doors, True)
        late = self.folder / "late"
        needed = (f'local.file "late" {{\nfilename = "{late}"\n}}\notelcol.auth.bearer "late" {{ token = local.file.late.content }}\n'
                  'http {\nauth {\nbasic {\nusername = "me"\npassword = local.file.late.content\n}\n}\n}\n')
        self.assertEqual(alloy.reload(needed + self.each("local.file.late.content", "otelcol.auth.bearer.late.handler"))[0], 400)
        self.assertEqual(http(alloy.url("/metrics"))[0], 401)
        # An exporter stays for those that send to it.
        staying = [door for door in self.doors if ".exporter." in door.component]
        self.assertEqual([door.path for door in self.doors if is_listening(door.port)], [door.path for door in staying])
        self.assert_open([door for door in staying if not door.is_tls], False)
        late.with_suffix(".new").write_text("secret")
        late.with_suffix(".new").rename(late)
        eventually(lambda: http(alloy.url("/metrics"), auth=("me", "secret"))[0] == 200, 60)
        self.assert_open([door for door in self.doors if not door.is_tls], False)

    def test_a_new_guard_that_waits_outside_of_its_block_leaves_no_door_open(self):
        late = self.folder / "late"
        needed = f'local.file "late" {{\nfilename = "{late}"\n}}\notelcol.auth.bearer "late" {{ token = local.file.late.content }}\n'
        text, handler = "local.file.late.content", "otelcol.auth.bearer.late.handler"
        self.doors = [door for door in self.doors if not door.is_tls]
        plain, guarded = self.each(None, None), self.each("item.text", "item.handler")
        loop = 'foreach "all" {\ncollection = [%s]\nvar = "item"\nid = "id"\ntemplate {\n%s}\n}\n'
        switch = f'lifecycle {{\nenabled = {text} != ""\n}}\n'
        for way, (before, after) in {
                "module": (self.module(""), self.module(f"text = {text}\nhandler = {handler}")),
                "foreach": (loop % ('{id = "a"}', plain), loop % (f'{{id = "a", text = {text}, handler = {handler}}}', guarded)),
                "lifecycle": (self.module(""), self.module(f'{switch}text = "a"\nhandler = {handler}')),
                }.items():
            with self.subTest(way), Alloy(self.folder, before, args=["--stability.level=experimental"], patience=60) as alloy:
                self.assert_open(self.doors, True)
                self.assertEqual(alloy.reload(needed + after)[0], 400)
                staying = [door for door in self.doors if ".exporter." in door.component]
                self.assertEqual([door.path for door in self.doors if is_listening(door.port)], [door.path for door in staying])
                self.assert_open(staying, False)
                self.assertEqual(alloy.reload(before)[0], 200)
                self.assert_open(self.doors, True)

    def test_a_guard_that_is_switched_on_while_its_file_is_missing_shuts_the_door(self):
        self.doors = [door for door in self.doors if door.path == "otelcol.receiver.otlp/http/tls/client_ca_file"]
        door, missing = self.doors[0], f'local.file "late" {{\nfilename = "{self.folder}/late"\n}}\n'
        doors = self.each("argument.ca.value", None, is_dynamic=True, for_each="if argument.on.value then [1] else []")
        module = f'declare "m" {{\nargument "on" {{ }}\nargument "ca" {{ }}\n{doors}}}\nm "a" {{\non = %s\nca = %s\n}}\n'
        alloy = self.run_with(module % ("false", '"a"'))
        eventually(lambda: is_listening(door.port))
        self.assertEqual(alloy.reload(missing + module % ("false", "local.file.late.content"))[0], 400)
        self.assertTrue(is_listening(door.port))
        self.assertEqual(alloy.reload(missing + module % ("true", "local.file.late.content"))[0], 400)
        self.assertFalse(is_listening(door.port))

    def test_a_server_that_was_switched_off_starts_while_an_argument_of_its_module_fails(self):
        door, switch = Door("faro.receiver/server/api_key", self.certificate), self.folder / "switch"
        switch.write_text("off")
        server = door.text('"key"').replace("{", '{\nlifecycle { enabled = local.file.switch.content == "on" }', 1)
        module = ('otelcol.exporter.nop "end" { }\nargument "unused" { }\n'
                  f'local.file "switch" {{\nfilename = "{switch}"\ndetector = "poll"\npoll_frequency = "20ms"\n}}\n')
        config = f'declare "m" {{\n{module}{server}}}\nm "a" {{ unused = %s }}\n'
        alloy = self.run_with(config % "1")
        self.assertEqual(alloy.reload(config % '1 + "a"')[0], 400)
        switch.write_text("on")
        self.assert_open([door], False)

    def test_a_typed_argument_is_no_change_of_its_guard(self):
        door = Door("faro.receiver/server/api_key", self.certificate)
        config = ('declare "m" {\notelcol.exporter.nop "end" { }\nargument "unused" { }\nargument "key" { type = "secret" }\n'
                  + door.text("argument.key.value") + '}\nm "a" {\nkey = "k"\nunused = %s\n}\n')
        alloy = self.run_with(config % "1")
        self.assert_open([door], False)
        self.assertEqual(alloy.reload(config % '1 + "a"')[0], 400)
        self.assertTrue(is_listening(door.port))

    def test_a_shut_module_does_not_open_again_with_its_former_text(self):
        door, name = Door("faro.receiver/server/api_key", self.certificate), self.folder / "name"
        port = door.port
        name.write_text("a")
        module = (f'declare "m" {{\nargument "key" {{ optional = true }}\n'
                  f'local.file "name" {{\nfilename = "{name}"\ndetector = "poll"\npoll_frequency = "20ms"\n}}\n'
                  'faro.receiver "f" {\nextra_log_labels = { name = local.file.name.content }\n'
                  f'server {{\nlisten_port = {port}\napi_key = argument.key.value\n}}\noutput {{ }}\n}}\n}}\n')
        alloy = self.run_with(module + 'm "a" { }\n')
        eventually(lambda: is_listening(port))
        late = self.folder / "late"
        self.assertEqual(alloy.reload(module + f'local.file "late" {{ filename = "{late}" }}\nm "a" {{ key = local.file.late.content }}\n')[0], 400)
        name.write_text("b")
        eventually(lambda: re.search("failed to evaluate config.*node=faro.receiver.f.*new guard", alloy.log()))
        self.assertFalse(is_listening(port))
        late.with_suffix(".new").write_text("secret")
        late.with_suffix(".new").rename(late)
        eventually(lambda: not door.is_open(), 60)

    def test_a_replaced_guard_lets_nobody_in_while_its_block_fails(self):
        self.doors = [door for door in self.doors if not door.is_tls]
        def config(key, mistake=""):
            doors = self.each(f'"{key}"', "otelcol.auth.bearer.b.handler")
            return f'otelcol.auth.bearer "b" {{ token = "{key}" }}\n' + re.sub(r'("door\d+" {\n)', rf"\1{mistake}", doors)
        alloy = self.run_with(config("old"))
        self.assert_open(self.doors, False)
        self.assertEqual(alloy.reload(config("old", "typo = 1\n"))[0], 400)
        self.assertTrue(all(is_listening(door.port) for door in self.doors))
        self.assertEqual(alloy.reload(config("new", "typo = 1\n"))[0], 400)
        staying = [door for door in self.doors if ".exporter." in door.component]
        self.assertEqual([door.path for door in self.doors if is_listening(door.port)], [door.path for door in staying])
        for door in staying:
            self.assertEqual(http(f"http://127.0.0.1:{door.port}/metrics", headers={"Authorization": "Bearer old"})[0], 401)
        self.assertEqual(alloy.reload(config("new"))[0], 200)
        self.assert_open(self.doors, False)

    def test_an_authenticator_that_fails_accepts_no_credentials_that_it_has_lost(self):
        door = Door("otelcol.exporter.prometheus_endpoint/auth", self.certificate)
        basic, bearer = {"auth": ("ann", "old")}, {"headers": {"Authorization": "Bearer old"}}
        for kind, credentials, before, harmless, after in [
                ("basic", basic, 'htpasswd { inline = "ann:old" }', "typo = 1", f"htpasswd {{ inline = {UNSET} }}"),
                ("basic", basic, 'htpasswd { inline = "ann:old" }', "typo = 1", f'htpasswd {{ file = "{self.folder}/missing" }}'),
                ("basic", basic, 'username = "ann"\npassword = "old"', "typo = 1", 'username = "ann"\npassword = ""'),
                ("bearer", bearer, 'token = "old"', "other_tokens = [1 + true]", 'token = "new"\ntypo = 1'),
                ("bearer", bearer, 'token = "new"\nother_tokens = ["old"]', "typo = 1", 'token = "new"\ntypo = 1')]:
            config = f'otelcol.auth.{kind} "a" {{\n%s\n}}\n' + door.text(f"otelcol.auth.{kind}.a.handler")
            def status(credentials=credentials):
                return http(f"http://127.0.0.1:{door.port}/metrics", **credentials)[0]
            with self.subTest(after), Alloy(self.folder, config % before, args=["--stability.level=experimental"]) as alloy:
                eventually(lambda: status() == 200)
                self.assertEqual((alloy.reload(config % f"{before}\n{harmless}")[0], status()), (400, 200))
                self.assertEqual((alloy.reload(config % after)[0], status()), (400, 401))
                self.assertEqual(alloy.reload(config % before)[0], 200)
                eventually(lambda: status() == 200)

    def test_a_changed_file_of_an_authenticator_revives_no_revoked_user(self):
        door, user = Door("otelcol.exporter.prometheus_endpoint/auth", self.certificate), self.folder / "user"
        user.write_text("first")
        config = (f'otelcol.auth.basic "a" {{\nclient_auth {{ username_file = "{user}" }}\n%s\n}}\n'
                  + door.text("otelcol.auth.basic.a.handler"))
        def status():
            return http(f"http://127.0.0.1:{door.port}/metrics", auth=("ann", "old"))[0]
        def evaluations():
            return alloy.metric_sum("alloy_component_evaluation_seconds_count")
        alloy = self.enter(Alloy(self.folder, config % 'htpasswd { inline = "ann:old" }', args=["--stability.level=experimental"]))
        eventually(lambda: status() == 200)
        self.assertEqual((alloy.reload(config % 'htpasswd { inline = "bob:new" }\ntypo = 1')[0], status()), (400, 401))
        before = evaluations()
        user.write_text("second")
        eventually(lambda: evaluations() > before)
        self.assertEqual(status(), 401)

    def test_a_module_that_has_lost_its_declare_serves_nobody_against_its_arguments(self):
        door, library = Door("otelcol.exporter.prometheus_endpoint/auth", self.certificate), self.folder / "library.alloy"
        declare = 'declare "m" {\nargument "h" { optional = true }\n' + door.text("argument.h.value") + "}\n"
        config = f'import.file "l" {{ filename = "{library}" }}\notelcol.auth.bearer "b" {{ token = "%s" }}\nl.m "a" {{ %s }}\n'
        guard = "h = otelcol.auth.bearer.b.handler"
        def status():
            return http(f"http://127.0.0.1:{door.port}/metrics", headers={"Authorization": "Bearer old"})[0]
        for before in (guard, ""):
            library.write_text(declare)
            with self.subTest(before), Alloy(self.folder, config % ("old", before), args=["--stability.level=experimental"]) as alloy:
                eventually(lambda: status() == 200)
                library.write_text(declare.replace('"m"', '"renamed"'))
                eventually(lambda: "not found in the registry" in alloy.log())
                self.assertEqual((alloy.reload(config % ("old", before))[0], status()), (400, 200))
                self.assertEqual((alloy.reload(config % ("new", guard))[0], status()), (400, 401))

    def test_a_guard_does_not_vanish_with_a_collection_that_is_empty_by_accident(self):
        self.doors = [door for door in self.doors if door.is_tls]
        alloy = self.run_with(self.each('"a"', None, is_dynamic=True, for_each=f"encoding.from_yaml({UNSET})"))
        for door in self.doors:
            self.assertRegex(alloy.log(), f"is set but empty.*{door.label}")
            # A server without TLS wouldn't answer with an alert.
            with eventually(lambda door=door: socket.create_connection(("127.0.0.1", door.port), 30 * BUSY)) as plain:
                with self.assertRaisesRegex(ssl.SSLError, "ALERT", msg=door.path):
                    ssl._create_unverified_context().wrap_socket(plain)

    def test_a_generated_password_is_only_left_out_by_choice(self):
        basic, lost = 'username = "me"\npassword = "a"\n', f"encoding.from_yaml({UNSET})"
        dynamic = 'dynamic "%s" {\nfor_each = EACH\ncontent {\n%s}\n}\n'
        alloy = self.run_with("")
        for body in ("auth {\n%s}\n" % (dynamic % ("basic", basic)), dynamic % ("auth", "basic {\n%s}\n" % basic)):
            for each, status in ((lost, 401), ("[]", 200), (f"if true then {lost} else []", 401),
                                 (f'if {UNSET} != "" then [1] else []', 200), ('encoding.from_json("{}")', 401), ("{}", 200)):
                alloy.config_path.write_text("http {\n%s}" % body.replace("EACH", each))
                alloy.child.send_signal(signal.SIGHUP)
                eventually(lambda: http(alloy.url("/metrics"), auth=("", ""))[0] == status, what=each)

    def test_a_guard_that_goes_with_a_change_of_the_label_is_logged(self):
        alloy = self.run_with(self.each(UNSET, "[null][0]"))
        # Some components only get their port at a second try, when the former one has stopped.
        loaded = "config reloaded|address already in use"
        self.assertRegex(alloy.reload(self.each(UNSET, "[null][0]").replace('"door', '"second'))[1], loaded)
        self.assertNotIn("has been removed", alloy.log())
        self.assertRegex(alloy.reload(f'declare "m" {{\n{self.each(None, None)}}}\nm "a" {{ }}')[1], loaded)
        for door in self.doors:
            self.assertRegex(alloy.log(), f"{door.guard} has been removed.*{door.label}")

    def test_an_item_that_is_called_argument_is_no_choice(self):
        self.run_with('declare "m" {\nargument "a" { optional = true }\nforeach "f" {\ncollection = [{a = {value = null}}]\n'
                      'var = "argument"\ntemplate {\n%s}\n}\n}\nm "a" { }' % self.each("argument.a.value", "argument.a.value"))
        self.assert_open(self.doors, False)

    def test_a_literal_is_a_choice_with_a_warning(self):
        alloy = self.run_with(self.each('""', "null"))
        self.assert_open(self.doors, True)
        for door in self.doors:
            self.assertRegex(alloy.log(), f"{door.guard} is empty, so it keeps nobody out.*{door.label}")
        self.assertEqual(alloy.reload(self.each("null", "null", is_dynamic=True))[0], 200)
        self.assert_open(self.doors, True)
        self.assertEqual(http(alloy.url("/-/healthy"))[0], 200)

    def test_a_module_passes_on_what_is_left_out_and_what_is_empty(self):
        alloy = self.run_with(self.module(""))
        self.assert_open(self.doors, True)
        self.assertNotIn("keeps nobody out", alloy.log())
        self.assertEqual(alloy.reload(self.module('text = encoding.from_json("null")\n handler = [null][0]'))[0], 200)
        self.assert_open(self.doors, False)
        self.assertEqual(alloy.reload(self.module('text = ""\n handler = null'))[0], 200)
        self.assert_open(self.doors, True)
        self.assertIn("keeps nobody out", alloy.log())
        with_default = self.module("").replace('"text" {\n', f'"text" {{\n default = {UNSET}\n')
        self.assertEqual(alloy.reload(with_default)[0], 200)
        self.assert_open([door for door in self.doors if door.guard != "auth"], False)

    def test_an_empty_part_of_a_modules_text_is_no_literal(self):
        self.doors = [door for door in self.doors if door.guard != "auth"]
        plain = 'declare "m" {\n%s}' % self.each('"%[1]s"', None)
        with_default = 'declare "m" {\nargument "a" {\noptional = true\ndefault = "%%[1]s"\n}\n%s}' % self.each("argument.a.value", None)
        config = 'import.string "i" { content = string.format(%s, %s) }\ni.m "a" { }'
        for text, part, is_open in ((plain, UNSET, False), (with_default, UNSET, False), (plain, '""', True),
                                    (plain, f'coalesce({UNSET}, "")', False), (plain.replace("%[1]s", "") + "//%s", UNSET, True)):
            with self.subTest(part), Alloy(self.folder, config % (json.dumps(text), part), ["--stability.level=experimental"], patience=60):
                self.assert_open(self.doors, is_open)
        formatted = f"string.format({json.dumps(plain)}, {UNSET})"
        for content in ("locals.text", f"coalesce({formatted}, {json.dumps(plain.replace('%[1]s', ''))})",
                        f"if true then {formatted} else {json.dumps(plain.replace('%[1]s', ''))}",
                        f'string.replace({json.dumps(plain)}, "%[1]s", {UNSET})',
                        f"string.join({json.dumps(plain.split('%[1]s'))}, {UNSET})",
                        f" + {UNSET} + ".join(map(json.dumps, plain.split("%[1]s"))),
                        "string.format(%s%s)" % (json.dumps(plain.replace('"%[1]s"', "%q")), f", {UNSET}" * plain.count("%[1]s"))):
            config = 'locals { text = %s }\nimport.string "i" { content = %s }\ni.m "a" { }' % (formatted, content)
            with self.subTest(content[:20]), Alloy(self.folder, config, ["--stability.level=experimental"], patience=60):
                self.assert_open(self.doors, False)

    def test_an_exempt_path_of_which_only_the_root_is_left_exempts_nothing(self):
        config = 'http {\nauth {\nbasic {\nusername = "me"\npassword = "a"\n}\nfilter {\npaths = ["/-/ready", %s]\nauthenticate_matching_paths = false\n}\n}\n}'
        alloy = self.run_with("")
        for path, status in ((f'"/" + {UNSET}', 401), (f'{UNSET} + "/-/"', 200), (f'string.format("/%s", {UNSET})', 401),
                             (f'string.format("%s/-/", {UNSET})', 200), (f'file.path_join("/", {UNSET})', 401),
                             (f'"/-/healthy" + {UNSET}', 200), (f'"/-/" + {UNSET}', 401), ('"/-/" + ""', 200),
                             (f'file.path_join("/-", {UNSET})', 401), (f'coalesce({UNSET}, "/-/")', 200),
                             (f'string.format("/-/%s", {UNSET})', 401), ('"/-"', 200), ("locals.root", 401)):
            alloy.config_path.write_text(f'locals {{ root = "/" + {UNSET} }}\n' + config % path)
            alloy.child.send_signal(signal.SIGHUP)
            eventually(lambda: http(alloy.url("/-/healthy"))[0] == status, what=path)

    def test_a_module_whose_new_guard_is_a_missing_argument_leaves_no_door_open(self):
        door = Door("otelcol.receiver.otlp/http/auth", self.certificate)
        config = 'declare "m" {\notelcol.exporter.nop "end" { }\n%s\n%s}\nm "a" { }\n'
        for declared in ("", "optional = false"):
            plain = config % ("", door.text(None))
            with self.subTest(declared), Alloy(self.folder, plain, args=["--stability.level=experimental"]) as alloy:
                eventually(lambda: is_listening(door.port))
                guarded = config % (f'argument "h" {{ {declared} }}', door.text("argument.h.value"))
                self.assertEqual(alloy.reload(guarded)[0], 400)
                self.assertFalse(is_listening(door.port))

    def test_a_new_guard_outside_of_its_block_leaves_no_door_open(self):
        door = Door("otelcol.receiver.otlp/http/auth", self.certificate)
        plain = 'otelcol.exporter.nop "end" { }\notelcol.auth.bearer "b" { token = "t" }\n' + door.text(None)
        for guard in ("auth = otelcol.auth.bearer.b.handler", f'tls {{ client_ca_file = "{self.certificate.cert}" }}'):
            with self.subTest(guard), Alloy(self.folder, plain, args=["--stability.level=experimental"]) as alloy:
                eventually(lambda: is_listening(door.port))
                self.assertEqual(alloy.reload(plain.rstrip().removesuffix("}") + f"\n{guard}\n}}")[0], 400)
                self.assertFalse(is_listening(door.port))

    def test_a_new_password_beside_a_mistake_leaves_only_reloads_and_probes_open(self):
        block = 'http {\nauth {\nbasic {\nusername = "me"\npassword = %s\n}\n}\n}\n'
        alloy = self.run_with("")
        def statuses():
            return [http(alloy.url(path))[0] for path in ("/api/v1/components", "/-/support", "/-/ready")]
        for password in ("{}.missing", '"a"\ntypo = 1'):
            self.assertEqual(alloy.reload(block % password)[0], 400)
            self.assertEqual(statuses(), [401, 401, 200])
            self.assertEqual(alloy.reload("")[0], 200)
            self.assertEqual(http(alloy.url("/api/v1/components"))[0], 200)

    def test_the_guards_of_the_http_block(self):
        tls = f'tls {{\n cert_file = "{self.certificate.cert}"\n key_file = "{self.certificate.key}"\n%s = %s\n'
        basic = 'auth {\n basic {\n username = "me"\n'
        # Each has its block, an accident and a choice.
        authority = (tls + 'client_auth_type = "RequireAndVerifyClientCert"\n}', UNSET, '""')
        cases = {"client_ca_file": authority, "client_ca_pem": authority, "client_auth_type": (tls + "}", "[null][0]", "null"),
                 "password": (basic + "%s = %s\n}\n}", UNSET, '""'),
                 "paths": (basic + 'password = "a"\n}\nfilter { %s = %s }\n}', f'[for p in [{UNSET}] : p if p != ""]', "[]"),
                 "authenticate_matching_paths": (basic + 'password = "a"\n}\nfilter {\n paths = ["/"]\n%s = %s\n}\n}',
                                                 f"to_bool({UNSET})", "false")}
        client = ssl._create_unverified_context()
        client.maximum_version = ssl.TLSVersion.TLSv1_2
        client.load_cert_chain(self.certificate.cert, self.certificate.key)

        def is_open(alloy, guard):
            if guard in ("password", "paths", "authenticate_matching_paths"):
                return http(alloy.url("/metrics"), auth=("me", ""))[0] == 200
            with socket.create_connection(("127.0.0.1", alloy.port), 30 * BUSY) as plain:
                try:
                    client.wrap_socket(plain).close()
                except (ssl.SSLError, ConnectionError):
                    return False
            return True
        for guard in [path.split("/")[-1] for path in PATHS if path.startswith("http/")]:
            block, accident, choice = cases[guard]
            lost = f"{guard} is set but empty"
            chosen = f"{guard} is empty, so " + ("no path needs credentials" if guard == "paths" else "it keeps nobody out")
            if guard == "authenticate_matching_paths":
                lost, chosen = f"{guard} is null or lacks its variable", 'exempts "/", so no path needs credentials'
            for value, said in ((accident, lost), (choice, chosen)):
                # Without an authority of its own, the server trusts those of the system.
                alloy = Alloy(self.folder, f"http {{\n{block % (guard, value)}\n}}\n",
                              wrap=["env", f"SSL_CERT_FILE={self.certificate.cert}"])
                alloy.log_path.unlink(missing_ok=True)
                with self.subTest(guard, value=value), alloy.start_only():
                    eventually(lambda: "Alloy is running" in alloy.log())
                    self.assertEqual(is_open(alloy, guard), value == choice)
                    self.assertIn(said, alloy.log().replace('\\"', '"'))


class Yaml(DoorStory):
    def write(self, doors, value):
        config = {"receivers": {"nop": None}, "exporters": {"nop": None}, "extensions": {},
                  "service": {"extensions": [], "telemetry": {"metrics": {"level": "none"}},
                              "pipelines": {"logs": {"receivers": ["nop"], "exporters": ["nop"]}}}}
        for door in doors:
            door.add_yaml(config, value)
        (self.folder / "c.yaml").write_text(json.dumps(config, indent=1))
        return f"--config={self.folder}/c.yaml"

    def test_an_empty_reference_shuts_every_door_and_a_literal_warns(self):
        doors = [door for door in self.doors if door.yaml_path and door.guard != "auth"]
        collector = self.enter(Process(["env", "EMPTY=", ALLOY, "otel", self.write(doors, None),
                                        f"--storage.path={self.folder}/data"], self.folder, "collector"))
        eventually(lambda: "Alloy is running" in collector.log() or not collector.alive(), 60)
        self.assertTrue(collector.alive(), collector.log())
        self.assert_open(doors, True)
        self.assertGreaterEqual(collector.log().count("keeps nobody out"), len(doors))
        ways = ["${env:NOT_SET_ANYWHERE}", "", f"${{file:{self.empty}}}", None, "${EMPTY}${env:EMPTY:-x}"]
        for number, value in enumerate(ways, 1):
            with self.subTest(value):
                self.write(doors, value)
                collector.child.send_signal(signal.SIGHUP)
                eventually(lambda: collector.log().count("config reloaded") == number, 60, "the reload")
                self.assert_open(doors, not value)

    def test_an_empty_authenticator_is_an_error_at_its_line(self):
        doors = [door for door in self.doors if door.yaml_path and door.guard == "auth"]
        for value in ({"authenticator": "${env:NOT_SET_ANYWHERE}"}, {"authenticator": None}, {"authenticator": ""},
                      f"${{file:{self.empty}}}"):
            done = subprocess.run([ALLOY, "otel", "validate", self.write(doors, value)], capture_output=True,
                                  text=True, timeout=60 * BUSY, check=False)
            self.assertEqual(done.returncode, 1)
            for door in doors:
                self.assertRegex(done.stderr, rf"c.yaml:\d+: .*{door.label}: auth names no authenticator")

    def test_the_words_of_a_referenced_file_do_not_garble_the_message_about_it(self):
        door = next(door for door in self.doors if door.yaml_path and door.guard == "auth")
        for text, message in (("authenticator:\n", "auth names no authenticator"),
                              ("not", 'the extension "${file:a}" is not in use'),
                              ("use", 'the extension "${file:a}" is not in use')):
            (self.folder / "a").write_text(text)
            done = subprocess.run([ALLOY, "otel", "validate", self.write([door], "${file:a}")], capture_output=True,
                                  text=True, timeout=60 * BUSY, check=False, cwd=self.folder)
            self.assertIn(f"{door.label}: {message}\n", done.stderr)

    def test_an_emptied_list_of_users_lets_none_of_them_in(self):
        door, users = Door("otelcol.exporter.prometheus_endpoint/auth", self.certificate), self.folder / "users"
        users.write_text("ann:old")
        flag = self.write([door], {"authenticator": "basicauth"})
        config = json.loads((self.folder / "c.yaml").read_text())
        config["extensions"]["basicauth"] = {"htpasswd": {"inline": f"${{file:{users}}}"}}
        config["service"]["extensions"].append("basicauth")
        (self.folder / "c.yaml").write_text(json.dumps(config))
        collector = self.enter(Process([ALLOY, "otel", flag, f"--storage.path={self.folder}/data"], self.folder, "collector"))
        url = f"http://127.0.0.1:{door.port}/metrics"
        eventually(lambda: "Alloy is running" in collector.log() and http(url, auth=("ann", "old"))[0] == 200)
        users.write_text("")
        collector.child.send_signal(signal.SIGHUP)
        eventually(lambda: "config reloaded" in collector.log() or "failed to reload" in collector.log())
        self.assertEqual(http(url, auth=("ann", "old"))[0], 401)

    def test_what_empty_references_leave_of_a_credential_lets_nobody_in(self):
        bearer, basic, cloudflare = free_port(), free_port(), free_port()
        (self.folder / "key").write_text("key")
        unset, key = "${env:NOT_SET_ANYWHERE}", f"${{file:{self.folder}/key}}"
        cases = {f"a-{unset}": ("a-", 401), f"b-${{file:{self.empty}}}": ("b-", 401),
                 "c-${env:NOT_SET_ANYWHERE:-}": ("c-", 200), f"d-{key}{unset}": ("d-key", 200), "e-": ("e-", 200)}
        flag = self.write_base([], bearertokenauth={"tokens": list(cases)},
                               basicauth={"htpasswd": {"inline": "\n".join(f"{each[0]}:{each}" for each in cases) + f"\n{key}:f-{unset}"}},
                               **{"bearertokenauth/client": {"token": f"a-{unset}"}},
                               **{f"health_check/{name}": {"endpoint": f"127.0.0.1:{port}", "auth": {"authenticator": name}}
                                  for name, port in (("bearertokenauth", bearer), ("basicauth", basic))})
        collector = self.start(flag, f"--set=receivers.cloudflare.logs={{endpoint: '127.0.0.1:{cloudflare}', secret: 'a-{unset}'}}",
                               "--set=service.pipelines.logs.receivers=[cloudflare]")
        eventually(lambda: http(f"http://127.0.0.1:{basic}/", auth=("e", "e-"))[0] == 200)
        for given, status in cases.values():
            self.assertEqual(http(f"http://127.0.0.1:{bearer}/", headers={"Authorization": f"Bearer {given}"})[0], status, given)
            self.assertEqual(http(f"http://127.0.0.1:{basic}/", auth=(given[0], given))[0], status, given)
        self.assertEqual(http(f"http://127.0.0.1:{basic}/", auth=("key", "f-"))[0], 401)
        self.assertEqual(http(f"http://127.0.0.1:{cloudflare}/", method="POST", headers={"X-CF-Secret": "a-"})[0], 401)
        self.assertIn("bearertokenauth refuses a credential", collector.log())
        self.assertNotIn("client refuses a credential", collector.log())

    def test_an_empty_reference_for_the_file_of_a_token_is_an_error(self):
        flag = self.write_base([], bearertokenauth={"filename": "${env:NOT_SET_ANYWHERE}"})
        done = subprocess.run([ALLOY, "otel", "validate", flag], capture_output=True, text=True, timeout=60 * BUSY, check=False)
        self.assertEqual((done.returncode, "the reference for filename is empty" in done.stderr), (1, True))

    def test_a_search_finds_only_what_is_shown(self):
        self.empty.write_text("privatepath")
        job = {"job_name": "j", "metrics_path": f"/shown/${{file:{self.empty}}}", "params": {"token": ["privatetoken"]},
               "static_configs": [{"targets": [f"127.0.0.1:{free_port()}"]}]}
        address = f"127.0.0.1:{free_port()}"
        self.start(self.write([], None), f"--set=receivers.prometheus.config.scrape_configs={json.dumps([job])}",
                   "--set=service.pipelines.metrics={receivers: [prometheus], exporters: [nop]}", f"--server.http.listen-addr={address}")
        eventually(lambda: "token=xxxxx" in http(f"http://{address}/api/v1/targets?q=shown")[1])
        self.assertEqual(json.loads(http(f"http://{address}/api/v1/targets?q=priv")[1])["list"]["total"], 0)

    def start(self, *flags):
        collector = self.enter(Process([ALLOY, "otel", *flags, f"--storage.path={self.folder}/data"], self.folder, f"c{free_port()}"))
        eventually(lambda: "Alloy is running" in collector.log() or not collector.alive(), 60)
        self.assertTrue(collector.alive(), collector.log())
        return collector

    def hang_up(self, collector):
        before = collector.log().count("config reloaded")
        collector.child.send_signal(signal.SIGHUP)
        eventually(lambda: collector.log().count("config reloaded") > before, 60, "the reload")

    def write_base(self, doors, **extensions):
        """Returns the flag for a source with these servers, without their guards."""
        self.write(doors, "GUARD")
        config = json.loads((self.folder / "c.yaml").read_text(),
                            object_hook=lambda members: {k: v for k, v in members.items() if v != "GUARD"})
        config["extensions"] |= extensions
        config["service"]["extensions"] += extensions
        (self.folder / "base.yaml").write_text(json.dumps(config))
        return f"--config={self.folder}/base.yaml"

    def test_an_empty_source_opens_no_door_that_it_has_guarded(self):
        doors = [door for door in self.doors if door.yaml_path and door.guard == "auth"]
        guarded, unguarded = doors[1:], doors[:1]
        flags = [self.write_base(doors), f"--config={self.empty}"]
        self.write(guarded, {"authenticator": "bearertokenauth"})
        overlay = json.loads((self.folder / "c.yaml").read_text())
        overlay["extensions"]["bearertokenauth"] = {"token": "a"}
        overlay["service"]["extensions"].append("bearertokenauth")
        collector = self.start(*flags)
        self.assertIn("empty:1: this source is empty", collector.log())
        self.assertIn("is open to everybody, and an empty source may have been meant to guard it", collector.log())
        self.assert_open(doors, True)
        for text in (json.dumps(overlay), "connectors:", "", "# Generated.\n"):
            self.empty.write_text(text)
            self.hang_up(collector)
            self.assert_open(guarded, False)
        self.assertEqual(collector.stop(), 0)
        collector = self.start(*flags)
        self.assert_open(guarded, False)
        self.assert_open(unguarded, True)
        self.assertIn(f"auth is gone, and {self.empty} may have been cut off", collector.log())
        self.empty.write_text("{}")
        self.hang_up(collector)
        self.assert_open(doors, True)

    def test_a_source_that_ends_in_the_key_of_a_guard_opens_no_door(self):
        doors = [door for door in self.doors if door.yaml_path]
        flags = [self.write_base(doors, bearertokenauth={"token": "a"}), f"--config={self.empty}"]

        def overlay(value_of):
            config = {"extensions": {}, "service": {"extensions": [], "pipelines": {}}}
            for door in doors:
                door.add_yaml(config, value_of(door))
            del config["service"]
            self.empty.write_text(json.dumps(config))
        overlay(lambda door: {"authenticator": "bearertokenauth"} if door.guard == "auth" else str(self.certificate.cert))
        collector = self.start(*flags)
        for door in doors:
            path = [door.component.split(".")[1] + "s", *door.yaml_path.split("/"), *["tls"] * door.is_tls, door.guard]
            path[1] += "/" + door.label
            self.empty.write_text("::".join(path) + ":")
            self.hang_up(collector)
            self.assertRegex(collector.log(), f"{door.label}[^\n]* because (tls: )?{door.guard} is gone")
            self.assert_open([door] * (not door.is_tls), False)

    def test_a_guard_of_an_empty_source_stays_with_its_port(self):
        doors = [door for door in self.doors if door.yaml_path and door.guard == "auth" and ".receiver." in door.component]
        flags = [self.write_base(doors), f"--config={self.empty}"]
        self.write(doors[1:], {"authenticator": "bearertokenauth"})
        overlay = json.loads((self.folder / "c.yaml").read_text())
        overlay["extensions"]["bearertokenauth"] = {"token": "a"}
        overlay["service"]["extensions"].append("bearertokenauth")
        self.empty.write_text(json.dumps(overlay))
        collector = self.start(*flags)
        base = json.loads((self.folder / "base.yaml").read_text())
        names = {name: name + ("x" if "/" in name else "/x") for name in base["receivers"]}
        base["receivers"] = {names[name]: settings for name, settings in base["receivers"].items()}
        for pipeline in base["service"]["pipelines"].values():
            pipeline["receivers"] = [names[name] for name in pipeline["receivers"]]
        (self.folder / "base.yaml").write_text(json.dumps(base))
        self.empty.write_text("")
        self.hang_up(collector)
        self.assert_open(doors[:1], True)
        self.assert_open(doors[1:], False)

    def test_a_damaged_list_of_guards_is_a_warning(self):
        (self.folder / "data").mkdir()
        (self.folder / "data/guards").write_bytes(bytes(64))
        self.assertIn("guards is damaged", self.start(self.write([], None)).log())

    def test_an_error_shows_no_reference_in_another_spelling(self):
        text = "{receivers: {nop: }, exporters: {debug: {verbosity: '${env:V}'}}, service: {pipelines: {logs: {receivers: [nop], exporters: [debug]}}}}"
        done = subprocess.run([ALLOY, "otel", f"--config=yaml:{text}", "--set=service.telemetry.metrics.level=none"], cwd=self.folder,
                              env={"V": "ZQ9SecretVal"}, capture_output=True, text=True, timeout=60 * BUSY, check=False)
        self.assertIn('invalid verbosity "${env:V}"', done.stderr)

    def test_an_empty_source_shuts_receivers_at_the_first_start_if_an_authenticator_is_idle(self):
        doors = [door for door in self.doors if door.guard == "auth" and ".receiver." in door.component]
        self.start(self.write_base(doors, bearertokenauth={"token": "a"}), f"--config={self.empty}")
        self.assert_open(doors, False)

    def test_an_empty_reference_for_tls_shuts_its_server(self):
        doors = [door for door in self.doors if door.yaml_path and (not door.is_tls or door.request is None)]
        for door in doors:
            door.guard, door.is_tls = "tls", False
        collector = self.start(self.write(doors, f"${{file:{self.empty}}}"))
        self.assertIn(f"file:{self.empty} is empty", collector.log())
        self.assert_open([door for door in doors if door.request], False)
        for door in doors:
            if door.request is None:
                self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", door.port))

    def test_a_referenced_section_that_ends_inside_its_guard_shuts_the_door(self):
        doors = [door for door in self.doors if door.yaml_path and door.guard == "client_ca_file"]
        cut = self.folder / "cut"
        cut.write_text("".join(f"{name}: {value}\n" for name, value in doors[0].settings(0)["tls"].items()) + "client_ca_file: ")
        flag, config = self.write(doors, None), self.folder / "c.yaml"
        config.write_text(json.dumps(json.loads(
            config.read_text(), object_hook=lambda section: f"${{file:{cut}}}" if "client_ca_file" in section else section)))
        self.start(flag)
        self.assert_open(doors, False)

    def test_a_referenced_section_that_ends_before_its_guard_keeps_it(self):
        [door] = [door for door in self.doors if door.path == "otelcol.receiver.otlp/http/auth"]
        flag, config = self.write_base([door], bearertokenauth={"token": "a"}), self.folder / "base.yaml"
        config.write_text(json.dumps(json.loads(
            config.read_text(), object_hook=lambda section: f"${{file:{self.empty}}}" if "endpoint" in section else section)))
        beginning = f"endpoint: 127.0.0.1:{door.port}\n"
        self.empty.write_text(beginning + "auth: {authenticator: bearertokenauth}\n")
        collector = self.start(flag)
        for end, is_open in (("cors:", False), ("cors:\n  allowed_origins:\n  - ", False), ("cors: {}", False),
                             ("cors: {}\n...\n", True)):
            self.empty.write_text(beginning + end)
            self.hang_up(collector)
            self.assert_open([door], is_open)

    def test_a_setting_adds_to_a_referenced_section(self):
        [door] = [door for door in self.doors if door.path == "otelcol.receiver.otlp/http/auth"]
        section = self.folder / "section"
        section.write_text("{}")
        collector = self.start(self.write_base([door], bearertokenauth={"token": "a"}),
                               f"--set=receivers.otlp/{door.label}=${{file:{section}}}",
                               f"--set=receivers.otlp/{door.label}.protocols.http.endpoint=127.0.0.1:{door.port}")
        guarded = "protocols: {http: {endpoint: replaced, auth: {authenticator: bearertokenauth}}}"
        for text in (guarded, "{}", "", "protocols:\n http:", "protoc", None):
            with self.subTest(text):
                section.unlink()
                if text is not None:
                    section.write_text(text)
                self.hang_up(collector)
                self.assert_open([door], text == "{}")

    def test_a_bare_key_of_a_later_source_keeps_the_referenced_section(self):
        [door] = [door for door in self.doors if door.path == "otelcol.receiver.otlp/http/auth"]
        name, section = f"receivers.otlp/{door.label}", self.folder / "section"
        flags = [self.write_base([door], bearertokenauth={"token": "a"}), f"--set={name}=${{file:{section}}}", f"--set={name}.protocols.http="]
        done = subprocess.run([ALLOY, "otel", "validate", *flags], capture_output=True, text=True, timeout=60 * BUSY, check=True)
        self.assertIn("refuses every client", done.stderr)
        section.write_text(json.dumps({"protocols": {"http": {**door.settings(door.port), "auth": {"authenticator": "bearertokenauth"}}}}))
        self.start(*flags)
        self.assert_open([door], False)

    def test_an_empty_reference_for_a_whole_server_shuts_it(self):
        # Such a server has its default port, so it is only validated.
        for kind, path in (("otlp", "otlp.protocols.http"), ("jaeger", "jaeger.protocols.grpc"), ("zipkin", "zipkin")):
            for value in (f"${{file:{self.empty}}}", "${env:NOT_SET_ANYWHERE}", "{}"):
                done = subprocess.run([ALLOY, "otel", "validate", self.write([], None), f"--set=receivers.{path}={value}",
                                       f"--set=service.pipelines.traces={{receivers: [{kind}], exporters: [nop]}}"],
                                      capture_output=True, text=True, timeout=60 * BUSY, check=False)
                self.assertEqual((done.returncode, "refuses every client" in done.stderr), (0, value != "{}"), done.stderr)


if __name__ == "__main__":
    unittest.main()

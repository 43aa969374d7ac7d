"""The `pipeline` kind: alloy between a source and a sink, driven by steps."""
import http.client
import json
import os
import re
import signal
import socket
import time

from . import canon, grpc, process
from .bodies import grpc_call, http_body, read_all
from .cases import CaseError, lines
from .kinds import Outcome, alloy_process, file_bytes, prepare_config
from .listeners import Recorder
from .observed import snapshot
from .process import RunError
from .protowire import decode
from .schemas import RPC
from .sinks import Sink, Source, Store

class StepFailed(Exception):
    pass


def health_of(info):
    return (info.get("health") or {}).get("state")


def shows(content: str, text: str, folder: str) -> bool:
    """Whether the content has the text. The folder's name is random, so no part of it counts."""
    return text.replace(folder, "\0") in content.replace(folder, "\0")


class Pipeline:
    def __init__(self, case, options, ws):
        self.case, self.options, self.ws = case, options, ws
        self.store = Store()
        self.sink = Sink(self.store)
        self.source = Source(self.store)
        ws.vars.set_server("SINK", self.sink.port)
        ws.vars.set_server("SOURCE", self.source.port)
        self.grpc_sink = grpc.GrpcSink(self.store)
        ws.vars.set_server("GRPC_SINK", self.grpc_sink.port)
        self.listeners = [self.grpc_sink]
        self.deadline = time.monotonic() + case.get("timeout", 60)
        self.failures = []
        self.http, self.grpc, self.components, self.reloads, self.exits = {}, {}, {}, [], []
        self.alloy = None
        self.config = None

    def close(self):
        if self.alloy is not None:
            self.alloy.stop()
        self.sink.close()
        self.source.close()
        for listener in self.listeners:
            listener.close()

    def run(self):
        case, ws = self.case, self.ws
        ws.files()
        for path, spec in case.get("serve", {}).items():
            self.do_serve({path: spec})
        for path, spec in case.get("sink", {}).items():
            self.sink.program(path, ws.vars.expand(spec))
        self.do_grpc_sink(case.get("grpc_sink", {}))
        self.do_listen(case.get("listen", {}))
        self.config = prepare_config(case, ws)
        self.alloy = alloy_process(case, self.options, ws, self.config)
        self.alloy.start()
        self.alloy.wait_ready(min(self.deadline, time.monotonic() + 30))
        ws.vars.set_now(time.time_ns())  # steps speak of the time since alloy is ready
        try:
            for at, step in enumerate(case.get("steps", [])):
                (name, spec), = step.items()
                try:
                    getattr(self, "do_" + name)(spec if name in ("serve", "sink") else ws.vars.expand(spec))
                except StepFailed as err:
                    raise StepFailed("step %d (%s): %s" % (at, name, err))
                except (OSError, http.client.HTTPException) as err:
                    raise StepFailed("step %d (%s): %s: %s" % (at, name, type(err).__name__, err))
                except (KeyError, ValueError, TypeError) as err:
                    raise CaseError("step %d (%s): %s: %s" % (at, name, type(err).__name__, err))
            self.collect()
        except StepFailed as err:
            self.failures.append(str(err))
        if not self.alloy.running() and not self.alloy.expect_exit:
            self.failures.append("alloy exited with %s during the case" % self.alloy.exit_code())
        actual = snapshot(self)
        if self.options.graceful and self.alloy.running():
            code = self.alloy.stop(self.options.graceful)
            if code not in (0, -signal.SIGKILL):
                self.failures.append("alloy exited with %s after SIGTERM" % code)
        log = self.alloy.log()
        if self.failures and any(c in log for c in process.COLLISION):
            raise RunError("; ".join(self.failures), log, True)
        return Outcome(actual, self.failures, ws.vars, log)

    # ---- steps -------------------------------------------------------------------------

    def left(self, seconds):
        return min(self.deadline, time.monotonic() + seconds)

    def path(self, name):
        return os.path.join(self.ws.dir, name)

    def do_append(self, spec):
        with open(self.path(spec["file"]), "ab") as f:
            f.write(file_bytes(spec["text"]))

    def do_write(self, spec):
        for name, value in ([(spec["file"], spec["text"])] if "file" in spec else spec.items()):
            path = self.path(name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            if isinstance(value, dict) or not os.path.exists(path):
                mode = "wb"
            else:
                mode = "r+b"  # same inode, one truncate: what an editor's plain save does
            with open(path, mode) as f:
                f.write(file_bytes(value))
                f.truncate()

    def do_rename(self, spec):
        os.replace(self.path(spec["from"]), self.path(spec["to"]))

    def do_delete(self, spec):
        os.remove(self.path(spec["file"] if isinstance(spec, dict) else spec))

    def do_sleep(self, spec):
        time.sleep(max(0, min(float(spec), self.deadline - time.monotonic())))

    def do_serve(self, spec):
        for path, entry in spec.items():
            self.source.serve(self.ws.vars.expand(path), self.ws.vars.expand(entry))

    def do_sink(self, spec):
        for path, entry in spec.items():
            self.sink.program(self.ws.vars.expand(path), self.ws.vars.expand(entry))

    def do_grpc_sink(self, spec):
        for method, entry in spec.items():
            self.grpc_sink.program(method, self.ws.vars.expand(entry))

    def do_listen(self, spec):
        """Start recording what comes to ${PORT:name}, or to the loopback address that follows the kind."""
        for name, how in spec.items():
            kind, _, address = how.partition(" ")
            host, port = (address or self.ws.vars.expand("127.0.0.1:${PORT:%s}" % name)).rsplit(":", 1)
            if not host.startswith("127."):
                raise CaseError("only loopback addresses: %s" % address)
            end = self.left(30)
            while True:
                try:
                    self.listeners.append(grpc.GrpcSink(self.store, name, (host, int(port))) if kind == "grpc"
                                          else Recorder(self.store, name, (host, int(port)), kind == "udp"))
                    break
                except OSError:  # another case has it for the moment
                    if time.monotonic() > end:
                        raise
                    time.sleep(0.2)

    def do_tcp(self, spec):
        host, port = spec["addr"].rsplit(":", 1)
        end = self.left(spec.get("retry", 5))
        while True:
            try:
                with socket.create_connection((host, int(port)), timeout=5) as s:
                    s.sendall(file_bytes(spec["text"]))
                    if "save" in spec:
                        self.store.add_received(spec["save"], read_all(s, float(spec.get("linger", 1))))
                    elif spec.get("linger"):
                        time.sleep(float(spec["linger"]))
                return
            except OSError:
                if time.monotonic() > end:
                    raise
                time.sleep(0.1)

    def do_udp(self, spec):
        host, port = spec["addr"].rsplit(":", 1)
        packets = spec["packets"] if "packets" in spec else [spec["text"]]
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
            for packet in packets:
                s.sendto(file_bytes(packet), (host, int(port)))

    def once_listening(self, spec, call):
        """The result of call(), tried again for a while where nobody listens yet."""
        end = self.left(spec.get("retry", 5))
        while True:
            try:
                return call()
            except ConnectionRefusedError:
                if time.monotonic() > end:
                    raise
                time.sleep(0.1)

    def do_http(self, spec):
        body, headers = http_body(spec)
        headers.update({k: str(v) for k, v in spec.get("headers", {}).items()})
        method = spec.get("method", "GET" if body is None else "POST")
        status, got, answer = self.once_listening(
            spec, lambda: process.request(spec["url"], method, body, headers, spec.get("timeout", 10)))
        if "expect_status" in spec and status != spec["expect_status"]:
            raise StepFailed("%s %s gave status %d, want %d: %r"
                             % (method, spec["url"], status, spec["expect_status"], answer[:200]))
        if "save" not in spec:
            return
        out = {"status": status}
        content = answer.decode("utf-8", "replace")
        for name in spec.get("record_headers", []):
            out.setdefault("headers", {})[name.lower()] = got.get(name.lower())
        if "extract" in spec:
            out["extract"] = sorted({m.group(0) for p in spec["extract"]
                                     for m in re.finditer(p, content, re.MULTILINE)})
        elif spec.get("as") != "status":
            out["body"] = lines(content)
            if spec.get("as") != "text":
                try:
                    out["body"] = json.loads(content)
                except ValueError:
                    pass
        self.http[spec["save"]] = out

    def do_grpc(self, spec):
        method, message = grpc_call(spec)
        code, note, answer, fields = self.once_listening(spec, lambda: grpc.call(
            spec["addr"], method, message, spec.get("metadata"), spec.get("compression", ""), spec.get("timeout", 10)))
        if "expect_status" in spec and code != spec["expect_status"]:
            raise StepFailed("%s gave %s, want %s: %s" % (method, code, spec["expect_status"], note[:200]))
        if "save" not in spec:
            return
        out = {"status": code}
        if note:
            out["message"] = note
        if grpc.status_details(fields):
            out["details"] = grpc.status_details(fields)
        told = decode(RPC, grpc.METHODS[method][2], answer) if answer and method in grpc.METHODS else {}
        if any(told.values()):  # an empty partialSuccess says nothing
            out["answer"] = told
        for name in spec.get("record_headers", []):
            out.setdefault("headers", {})[name] = fields.get(name)
        self.grpc[spec["save"]] = out

    def do_reload(self, spec):
        status, _, body = process.request(self.ws.vars["HTTP"] + "/-/reload",
                                          spec if isinstance(spec, str) else "POST", timeout=30)
        self.reloads.append({"status": status, "body": body.decode("utf-8", "replace").strip()})

    def do_signal(self, spec):
        number = getattr(signal, "SIG" + spec)
        ends = spec in ("TERM", "INT", "KILL", "QUIT")
        self.alloy.expect_exit |= ends
        self.alloy.send(number)
        if ends:
            code = self.alloy.wait_exit(self.left(20) - time.monotonic())
            if code is None:
                raise StepFailed("no exit after SIG" + spec)
            self.exits.append({"signal": spec, "exit": code})

    def do_restart(self, spec):
        if self.alloy.running():
            self.do_signal(spec if isinstance(spec, str) else "TERM")
        self.alloy.stop()
        self.alloy.start()
        self.alloy.wait_ready(self.left(30))

    def component(self, ident):
        url = "%s/api/v0/web/components/%s" % (self.ws.vars["HTTP"], ident)
        status, _, body = process.request(url)
        if status != 200:
            return status, {}, ""
        content = body.decode("utf-8", "replace")
        return status, json.loads(content), content

    def do_api(self, spec):
        """Record a component, or the list of them, once no health asked for is still unknown."""
        settle = self.left(2)
        if "components" in spec:
            module = spec["components"]
            path = "/components" if module in (True, "") else "/modules/%s/components" % module
            fields = spec.get("fields", ["health", "referencesTo", "referencedBy"])
            while True:
                status, _, body = process.request(self.ws.vars["HTTP"] + "/api/v0/web" + path)
                found = json.loads(body) if status == 200 else []
                if time.monotonic() > settle or not any(health_of(i) == "unknown" for i in found):
                    break
                time.sleep(0.1)
            listed = {i["localID"]: canon.component(i, fields) for i in found}
            self.components[spec.get("save", path)] = {"status": status, "components": dict(sorted(listed.items()))}
            return
        ident = spec["component"]
        fields = spec.get("fields", ["health", "exports"])
        until, end = spec.get("until", {}), self.left(spec.get("timeout", 10))
        while True:
            status, info, content = self.component(ident)
            now = time.monotonic()
            ok = "health" not in until or health_of(info) == until["health"]
            ok = ok and ("contains" not in until or shows(content, until["contains"], self.ws.dir))
            settled = "health" not in fields or health_of(info) != "unknown" or now > settle
            if ok and settled or now > end:
                break
            time.sleep(0.1)
        self.components[spec.get("save", ident)] = (
            canon.component(info, fields) if status == 200 else {"status": status})
        if not ok:
            raise StepFailed("component %s never became %s" % (ident, json.dumps(until)))

    def do_wait(self, spec):
        end = self.left(spec.get("timeout", 10))
        store = self.store
        if "sink" in spec:
            name = spec["sink"]
            want = store.count(name) + spec["more"] if "more" in spec else spec.get("count", 1)
            if not store.wait(lambda: store.count(name) >= want, end):
                raise StepFailed("got %d of %d %s" % (store.count(name), want, name))
        elif "series" in spec:
            def seen():
                for record in store.records["remote_write"]:
                    if canon.contains(record["labels"], spec["series"]) and \
                            ("value" not in spec or canon.same(record.get("value"), spec["value"])):
                        return True
                return False
            if not store.wait(seen, end):
                raise StepFailed("no series %s" % json.dumps(spec["series"]))
        elif "exit" in spec:
            self.alloy.expect_exit = True
            code = self.alloy.wait_exit(end - time.monotonic())
            if code is None:
                raise StepFailed("alloy still runs")
            self.exits.append({"exit": code})
        else:
            self.poll(spec, end)

    def poll(self, spec, end):
        """Waits on things that have to be asked for: an http answer, a component, the log, a file."""
        while True:
            if "http" in spec:
                try:
                    status, _, body = process.request(spec["http"])
                    if status == spec.get("status", 200) and re.search(
                            spec.get("match", ""), body.decode("utf-8", "replace"), re.MULTILINE):
                        return
                    state = "last status %d" % status
                except (OSError, http.client.HTTPException) as err:
                    state = str(err)
            elif "component" in spec:
                status, info, content = self.component(spec["component"])
                health = health_of(info)
                has_text = shows(content, spec.get("contains", ""), self.ws.dir)
                if status == 200 and spec.get("health", health) == health and has_text:
                    return
                state = "status %d, health %s" % (status, health)
            elif "log" in spec:
                if re.search(spec["log"], self.alloy.log(), re.MULTILINE):
                    return
                state = "no such log line"
            elif "file" in spec:
                try:
                    with open(self.path(spec["file"]), encoding="utf-8", errors="replace") as f:
                        if re.search(spec.get("match", ""), f.read(), re.MULTILINE):
                            return
                    state = "no match in the file"
                except OSError as err:
                    state = str(err)
            else:
                raise CaseError("unknown wait %s" % json.dumps(spec))
            if time.monotonic() > end or not self.alloy.running():
                raise StepFailed("waited for %s: %s" % (json.dumps(spec), state))
            time.sleep(0.1)

    # ---- collecting ----------------------------------------------------------------------

    def collect(self):
        """Wait as `wait_for` says: counts first, then `quiet` seconds without anything new."""
        spec = self.case.get("wait_for")
        store = self.store
        if spec is None:
            used = json.dumps([self.case.get(k) for k in ("config", "files", "args", "steps")])
            if "${SINK" not in used or not self.alloy.running():
                return
            spec = {"any": True, "quiet": 1.5}
        end = self.left(spec.get("timeout", 15))
        wants = {k: v for k, v in spec.items() if k not in ("quiet", "timeout", "any")}
        for name, count in wants.items():
            if not store.wait(lambda: store.count(name) >= count, end):
                raise StepFailed("wait_for: got %d of %d %s" % (store.count(name), count, name))
        if spec.get("any"):
            store.wait(lambda: any(store.records.values()) or store.count("requests"), end)
        quiet = spec.get("quiet", 0.5)
        begin = time.monotonic()
        store.wait(lambda: time.monotonic() - max(store.changed, begin) >= quiet, end)


def run_pipeline(case, options, ws):
    pipeline = Pipeline(case, options, ws)
    try:
        return pipeline.run()
    finally:
        pipeline.close()

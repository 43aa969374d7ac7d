"""Tests who gets the log of a container or a file when a reload changes the writer's tenant."""
import datetime
import json
import os
import pathlib
import re
import threading
import unittest

from http_targets import Quiet, Server
from log_sink import LogSink
from peers import Alloy, Story, eventually

PAGES = pathlib.Path(__file__).parents[2] / "docs/components"  # They are generated from the registry.
# These sources get their lines from senders, or read nothing more for arguments that they no longer have.
WITHOUT_TARGETS = {f"loki.source.{name}" for name in """api awsfirehose azure_event_hubs cloudflare gcplog gelf heroku journal kafka
    kubernetes_events syslog windowsevent""".split()}
SMALL_QUEUE = 'batch_size = "1KiB"\nqueue_config { capacity = "2KiB" }\nbatch_wait'


class Logs(Server):
    """Serves both APIs. The log of any container has numbered lines, which never end."""

    def __init__(self):
        self.is_running = True
        self.closing = threading.Event()
        self.speaking = threading.Event()  # Without it, logs are silent after 50 lines.
        self.speaking.set()
        outer = self

        class Handler(Quiet):
            def do_HEAD(self):
                self.answer(200, b"")

            def do_GET(self):
                parts = self.path.split("?")[0].split("/")
                if parts[-1] in ("log", "logs"):
                    return self.follow(parts[-2])
                if parts[-1] in ("podlogs", "namespaces", "pods"):
                    return self.list(parts[-1])
                state = {"running": {}} if outer.is_running else {"terminated": {"exitCode": 0}}
                self.answer(200, json.dumps({
                    "State": {"Running": outer.is_running}, "Config": {"Tty": True}, "gitVersion": "v1.34.0",
                    "metadata": {"uid": parts[-1]}, "status": {"containerStatuses": [{"name": "c", "state": state}]},
                }).encode(), "application/json")

            def list(self, kind):
                if "sendInitialEvents" in self.path:
                    return self.answer(422, b"{}", "application/json")
                if "watch=true" in self.path:
                    self.send_response(200)
                    self.end_headers()
                    return outer.closing.wait()
                outer.closing.wait(0.3)  # The readers of the former pods outlast the reload.
                pods = [{"metadata": {"name": name, "namespace": "n", "uid": name}, "status": {"phase": "Running"},
                         "spec": {"nodeName": name, "containers": [{"name": "c"}]}} for name in ("first", "second")]
                rule = {"metadata": {"name": "all", "namespace": "n"}, "spec": {"selector": {}, "namespaceSelector": {}}}
                items = {"pods": pods, "podlogs": [rule], "namespaces": [{"metadata": {"name": "n"}}]}[kind]
                self.answer(200, json.dumps({"metadata": {"resourceVersion": "1"}, "items": items}).encode(), "application/json")

            def follow(self, name):
                self.send_response(200)
                self.end_headers()
                for number in range(200_000):
                    if number == 50:
                        outer.speaking.wait()
                    now = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%f000Z")
                    try:
                        self.wfile.write(f"{now} {name} {number}\n".encode())
                    except OSError:
                        return
                    if outer.closing.wait(0.001):
                        return

        super().__init__(Handler)


def docker(address, name, team):
    return f'''loki.source.docker "in" {{
        host = "tcp://{address}"
        targets = [{{__meta_docker_container_id = "{name}", team = "{team}"}}]
        forward_to = [loki.write.out.receiver]
    }}\n'''


def pods(address, name, team):
    return f'''loki.source.kubernetes "in" {{
        client {{ api_server = "http://{address}" }}
        targets = [{{__pod_namespace__ = "n", __pod_name__ = "{name}", __pod_container_name__ = "c", __pod_uid__ = "{name}", team = "{team}"}}]
        forward_to = [loki.write.out.receiver]
    }}\n'''


def podlogs(address, name, _):
    return f'''loki.source.podlogs "in" {{
        client {{ api_server = "http://{address}" }}
        node_filter {{\nenabled = true\nnode_name = "{name}"\n}}
        forward_to = [loki.write.out.receiver]
    }}\n'''


def file(folder, name, team):
    return f'''loki.source.file "in" {{
        targets = [{{__path__ = "{folder}/{name}.log", team = "{team}"}}]
        forward_to = [loki.write.out.receiver]
    }}\n'''


def matched_file(folder, name, team):
    return f'''local.file_match "in" {{ path_targets = [{{__path__ = "{folder}/{name}*.log", team = "{team}"}}] }}
    loki.source.file "in" {{
        targets = local.file_match.in.targets
        forward_to = [loki.write.out.receiver]
    }}\n'''


def filelog(folder, name, _):
    return f'''otelcol.receiver.filelog "in" {{
        include = ["{folder}/{name}*.log"]
        start_at = "beginning"
        output {{ logs = [otelcol.exporter.loki.out.input] }}
    }}
    otelcol.exporter.loki "out" {{ forward_to = [loki.write.out.receiver] }}\n'''


FILES = file, matched_file, filelog
CONTAINERS = docker, pods, podlogs


def for_each(sources):
    """Makes a test of the method for each source."""
    class Tests:
        def __init__(self, check):
            self.check = check

        def __set_name__(self, story, name):
            for source in sources:
                setattr(story, f"test_{name}_{source.__name__}", lambda test, source=source: self.check(test, source))
    return Tests


class Registry(unittest.TestCase):
    def test_every_source_that_reads_targets_is_tested(self):
        sources = {page.stem for page in PAGES.glob("*.*.md") if page.stem.startswith("loki.source.") or "`start_at`" in page.read_text()}
        tested = {name for source in FILES + CONTAINERS for name in re.findall(r'(\S+) "in"', source("", "", ""))}
        self.assertEqual(sources, tested - {"local.file_match"} | WITHOUT_TARGETS)


class Tenants(Story):
    """A subclass sets `place`, where the logs are."""

    def setUp(self):
        super().setUp()
        self.sinks = {team: self.enter(LogSink()) for team in "ab"}

    def config(self, source, name, team, tenant):
        return source(self.place, name, team) + f'''loki.write "out" {{
            endpoint {{\nurl = "{self.sinks[tenant].url}"\ntenant_id = "{tenant}"\nbatch_wait = "50ms"\n}}\n}}'''

    def load(self, source, name, team, tenant):
        """Returns when the tenant gets lines of the container with this name."""
        config = self.config(source, name, team, tenant)
        if hasattr(self, "alloy"):
            self.assertEqual(self.alloy.reload(config)[0], 200)
        else:
            self.alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))
        before = len(self.lines_of(tenant, name))
        eventually(lambda: len(self.lines_of(tenant, name)) > before + 20)

    def lines_of(self, tenant, name):
        with self.sinks[tenant].lock:
            return [line for line in self.sinks[tenant].lines if f"{name} " in line]

    def check_changed_labels(self, source):
        for team in "aba":
            self.load(source, "first", team, team)
        for team, sink in self.sinks.items():
            self.assertEqual([labels for labels in sink.labels if f'team="{team}"' not in labels], [])


class TwoPipelines(Tenants):
    """The customers' writers run side by side, and differ only in their address."""

    def config(self, source, name, team, tenant, writers="ab"):
        return source(getattr(self, "place", self.folder), name, team).replace("loki.write.out", f"loki.write.{tenant}") + "".join(
            f'loki.write "{each}" {{\nendpoint {{\nurl = "{self.sinks[each].url}"\nbatch_wait = "50ms"\n}}\n}}\n' for each in writers)

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))

    def await_end_of_first(self):
        eventually(lambda: "a removed target" in self.alloy.log() or self.lines_of("b", "first"))
        eventually(lambda: self.lines_of("b", "second"), what="the other customer's file")
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual(self.lines_of("b", "first")[:1], [])

    @for_each([file, matched_file])
    def the_rest_of_a_file_stays_away_from_the_writer_that_its_source_turns_to(self, source):
        (self.folder / "first.log").write_text("".join(f"first {number} {'x' * 100}\n" for number in range(30_000)))
        (self.folder / "second.log").write_text("second 0\n")
        self.sinks["a"].status = 503
        self.start(self.config(source, "first", "a", "a").replace("batch_wait", SMALL_QUEUE))
        eventually(lambda: self.alloy.metric_sum("alloy_writer_received_entries_total"), what="the first lines")
        self.assertEqual(self.alloy.reload(self.config(source, "second", "b", "b").replace("batch_wait", SMALL_QUEUE))[0], 200)
        self.await_end_of_first()

    def test_a_container_that_stays_loses_no_line_when_its_source_turns_to_the_other_writer(self):
        logs = self.enter(Logs())
        self.addCleanup(logs.closing.set)
        self.place = logs.address
        config = lambda tenant: self.config(docker, "first", "a", tenant).replace("batch_wait", SMALL_QUEUE)
        self.sinks["a"].status = 503
        self.start(config("a"))
        eventually(lambda: self.alloy.metric_sum("loki_write_batch_retries_total") >= 3, what="an outage that fills the queue")
        self.assertEqual(self.alloy.reload(config("b"))[0], 200)
        eventually(lambda: self.lines_of("b", "first"), what="lines for the other writer")
        self.sinks["a"].status = 204
        numbers = lambda: sorted(int(re.search(r"first (\d+)", line)[1]) for each in "ab" for line in self.lines_of(each, "first"))
        eventually(lambda: self.lines_of("a", "first") and (found := numbers()) == list(range(found[0], found[0] + len(found))), what="all lines")

    def test_lines_of_a_customer_who_is_removed_at_a_restart_stay_away_from_the_other(self):
        for name in ("first", "second"):
            (self.folder / f"{name}.log").write_text(f"{name} 0\n")
        self.start(self.config(file, "first", "a", "a"))
        eventually(lambda: self.lines_of("a", "first"))
        self.assertEqual(self.alloy.stop(), 0)
        with open(self.folder / "first.log", "a") as log:
            log.write("first 1\n")
        self.start(self.config(file, "second", "b", "b", writers="b"))
        self.await_end_of_first()

    def test_the_rest_of_a_removed_file_follows_a_writer_that_moves_to_the_other_address(self):
        for name in ("first", "second"):
            (self.folder / f"{name}.log").write_text(f"{name} 0\n")
        self.start(self.config(file, "first", "a", "a"))
        eventually(lambda: self.lines_of("a", "first"))
        self.assertEqual(self.alloy.stop(), 0)
        with open(self.folder / "first.log", "a") as log:
            log.write("first 1\n")
        self.start(self.config(file, "second", "a", "a").replace(self.sinks["a"].url, self.sinks["b"].url))
        eventually(lambda: self.lines_of("b", "first") == ["first 1"])


class Files(Tenants):
    def setUp(self):
        super().setUp()
        self.place = self.folder
        closing = threading.Event()
        writer = threading.Thread(target=self.write, args=[closing])
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(closing.set)

    def write(self, closing):
        with open(self.folder / "first.log", "a", buffering=1) as first, open(self.folder / "second.log", "a", buffering=1) as second:
            for number in range(200_000):
                first.write(f"first {number}\n")
                second.write(f"second {number}\n")
                if closing.wait(0.001):
                    return

    @for_each(FILES)
    def a_removed_file_is_not_read_for_the_next_tenant(self, source):
        for name, tenant in ("first", "a"), ("second", "b"), ("first", "a"):
            self.load(source, name, tenant, tenant)
        self.assertEqual(self.lines_of("b", "first") + self.lines_of("a", "second"), [])
        # The target that has returned goes on where it was.
        numbers = sorted(int(re.search(r"first (\d+)", line)[1]) for line in self.lines_of("a", "first"))
        self.assertEqual(numbers, list(range(len(numbers))))

    @for_each(FILES)
    def the_rest_of_a_file_that_was_removed_earlier_is_not_read_for_it_either(self, source):
        def config(name, tenant):
            return self.config(source, name, "a", tenant).replace("batch_wait", SMALL_QUEUE)

        (self.folder / "long.log").write_text("".join(f"long {number} {'x' * 100}\n" for number in range(30_000)))
        self.sinks["a"].status = 503
        self.alloy = self.enter(Alloy(self.folder, config("long", "a"), ["--stability.level=experimental"]))
        eventually(lambda: self.alloy.metric_sum("alloy_writer_received_entries_total"), what="the first lines")
        for tenant in "ab":
            self.assertEqual(self.alloy.reload(config("second", tenant))[0], 200)
        eventually(lambda: "the rest of a removed target is left" in self.alloy.log() or self.lines_of("b", "long"))
        eventually(lambda: self.lines_of("b", "second"), what="the file that has stayed")
        self.assertEqual(self.lines_of("b", "long")[:1], [])

    @for_each(FILES)
    def a_batch_that_is_under_way_does_not_cross(self, source):
        statements = '`replace_pattern(body, "x", "x")`,' * 3
        slow = f'''otelcol.receiver.loki "slow" {{\noutput {{ logs = [otelcol.processor.transform.slow.input] }}\n}}
            otelcol.processor.transform "slow" {{
                log_statements {{\ncontext = "log"\nstatements = [{statements}]\n}}
                output {{ logs = [otelcol.exporter.loki.slow.input] }}
            }}
            otelcol.exporter.loki "slow" {{ forward_to = [loki.write.out.receiver] }}\n'''

        def config(name, tenant):
            return slow + self.config(source, name, "a", tenant).replace("loki.write.out.receiver", "otelcol.receiver.loki.slow.receiver")

        (self.folder / "long.log").write_text("".join(f"long {number} {'x' * 100}\n" for number in range(200_000)))
        self.alloy = self.enter(Alloy(self.folder, config("long", "a"), ["--stability.level=experimental"]))
        eventually(lambda: self.alloy.metric_sum("alloy_writer_received_entries_total"), what="the first lines")
        self.assertEqual(self.alloy.reload(config("second", "b"))[0], 200)
        eventually(lambda: self.lines_of("b", "second"), what="the next file")
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual(self.lines_of("b", "long")[:1], [])

    def check_removed_masking(self, source, change, by_processor=False):
        """`change` gets a configuration that lacks both a file and the stage that masks it."""
        mask = 'stage.replace {\nexpression = "(secret)"\nreplace = "hidden"\n}'
        statement = '`replace_pattern(body, "secret", "hidden")`'
        operator = 'operators = [{type = "add", field = "body", value = "long hidden "}]\nstart_at'

        def config(name, is_masked):
            text = self.config(source, name, "a", "a").replace("batch_wait", SMALL_QUEUE)
            if by_processor:
                return text.replace("otelcol.exporter.loki.out.input", "otelcol.processor.transform.mask.input") + f'''
                    otelcol.processor.transform "mask" {{
                        log_statements {{\ncontext = "log"\nstatements = [{statement if is_masked else ""}]\n}}
                        output {{ logs = [otelcol.exporter.loki.out.input] }}
                    }}'''
            if source is filelog:
                return text.replace("start_at", operator) if is_masked else text
            return text.replace("loki.write.out.receiver", "loki.process.mask.receiver") + f'''
                loki.process "mask" {{\nforward_to = [loki.write.out.receiver]\n{mask if is_masked else ""}\n}}'''

        (self.folder / "long.log").write_text("".join(f"long secret {number} {'x' * 100}\n" for number in range(30_000)))
        self.sinks["a"].status = 503
        self.alloy = self.enter(Alloy(self.folder, config("long", True), ["--stability.level=experimental"]))
        eventually(lambda: self.alloy.metric_sum("alloy_writer_received_entries_total"), what="the first lines")
        change(config("second", False))
        self.sinks["a"].status = 204
        eventually(lambda: "a removed target" in self.alloy.log() or self.lines_of("a", "secret"))
        eventually(lambda: self.lines_of("a", "second"), what="the file that has stayed")
        self.assertEqual(self.lines_of("a", "secret")[:1], [])

    @for_each(FILES)
    def a_file_that_is_removed_with_its_masking_is_not_read_on(self, source):
        self.check_removed_masking(source, lambda config: self.assertEqual(self.alloy.reload(config)[0], 200))

    def test_a_processor_counts_as_masking_too(self):
        self.check_removed_masking(filelog, lambda config: self.assertEqual(self.alloy.reload(config)[0], 200), by_processor=True)

    def test_a_restart_does_not_unmask_a_removed_file_either(self):
        def restart(config):
            self.alloy.kill()
            self.alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))

        self.check_removed_masking(matched_file, restart)

    def test_a_reload_after_the_new_tenant_leaves_nothing_unread(self):
        late = self.folder / "late.log"
        late.write_text("late first\n")
        self.alloy = self.enter(Alloy(self.folder, self.config(file, "late", "a", "a")))
        eventually(lambda: self.lines_of("a", "late"), what="the first line")
        self.assertEqual(self.alloy.reload(self.config(file, "late", "a", "b"))[0], 200)
        with open(late, "a") as appended:
            appended.write("late last\n")
        self.load(file, "second", "b", "b")
        eventually(lambda: self.lines_of("b", "late") == ["late last"], what="the rest of the removed file")

    def test_a_source_that_is_slow_to_apply_its_targets_misses_no_tenant(self):
        late = self.folder / "late.log"
        late.touch()
        # The source's first search ends with writing this file. A pipe holds it up as a busy disk does.
        pipe = self.folder / "storage/loki.source.file.in/route.new"
        pipe.parent.mkdir(parents=True)
        os.mkfifo(pipe)
        self.alloy = self.enter(Alloy(self.folder, self.config(file, "late", "a", "a")))
        disk = threading.Timer(2, lambda: self.addCleanup(os.close, os.open(pipe, os.O_RDWR)))
        disk.start()
        self.addCleanup(disk.join)
        self.assertEqual(self.alloy.reload(self.config(file, "late", "a", "b"))[0], 200)
        late.write_text("late last\n")
        self.load(file, "second", "b", "b")
        eventually(lambda: self.lines_of("b", "late") or "the rest of a removed target is left" in self.alloy.log())
        self.assertEqual(self.lines_of("b", "late"), ["late last"])

    def test_a_file_gets_its_labels_and_its_tenant_together(self):
        self.check_changed_labels(matched_file)


class Containers(Tenants):
    def setUp(self):
        super().setUp()
        self.logs = self.enter(Logs())
        self.addCleanup(self.logs.closing.set)
        self.place = self.logs.address

    @for_each(CONTAINERS)
    def the_rest_of_a_removed_target_is_kept_for_its_tenant(self, source):
        self.load(source, "first", "a", "a")
        self.logs.is_running = False  # The rest of an ended container's log is read although it is no target.
        self.load(source, "second", "b", "b")
        eventually(lambda: "a destination is gone" in self.alloy.log() or self.lines_of("b", "first"))
        self.assertEqual(self.lines_of("b", "first"), [])

    @for_each(CONTAINERS)
    def a_silent_target_has_followed_the_tenant_before_its_removal(self, source):
        self.logs.speaking.clear()
        self.addCleanup(self.logs.speaking.set)
        self.alloy = self.enter(Alloy(self.folder, self.config(source, "first", "a", "a")))
        eventually(lambda: len(self.lines_of("a", "first")) == 50, what="the lines before the silence")
        self.assertEqual(self.alloy.reload(self.config(source, "first", "a", "b"))[0], 200)
        self.logs.is_running = False
        self.load(source, "second", "b", "b")
        self.logs.speaking.set()
        eventually(lambda: self.lines_of("b", "first"), what="the rest of the removed target")

    @for_each(CONTAINERS)
    def a_target_that_stays_follows_the_tenant(self, source):
        self.load(source, "first", "a", "a")
        self.load(source, "first", "a", "b")
        numbers = sorted(int(line.split()[1]) for line in self.lines_of("b", "first"))
        self.assertGreater(numbers[0], 20)
        self.assertEqual(self.sinks["b"].repeated(), {})

    def test_a_container_gets_its_labels_and_its_tenant_together(self):
        self.check_changed_labels(docker)

    def test_a_pod_gets_its_labels_and_its_tenant_together(self):
        self.check_changed_labels(pods)


if __name__ == "__main__":
    unittest.main()

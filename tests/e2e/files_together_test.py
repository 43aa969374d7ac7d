"""Tests that texts which change together reach the graph as one change, so that no line takes a route of half of them."""
import contextlib
import itertools
import json
import os
import shutil
import socket
import subprocess
import threading
import time
import unittest

from changing_hands_test import Stall, fetcher, push
from entrance_test import TIMEOUT
from http_targets import Quiet, Server, sink
from peers import ALLOY, Alloy, Story, eventually, free_port, http
from safe_changes_test import KEEP, api

ROUNDS = 4
READER = ('declare "reader" {\nargument "path" { }\nargument "detector" { }\n'
          'local.file "f" {\nfilename = argument.path.value\ndetector = argument.detector.value\npoll_frequency = "1h"\n}\n'
          'export "content" { value = local.file.f.content }\n}\n')


def writer(**arguments):
    return 'loki.write "out" {\nendpoint {\nbatch_wait = "1ms"\n' + "".join(f"{k} = {v}\n" for k, v in arguments.items()) + "}\n}\n"


def syslog(address, to="loki.write.out.receiver"):
    return f'loki.source.syslog "in" {{\nlistener {{ address = {address} }}\nforward_to = [{to}]\n}}\n'


class WithFiles(Story):
    flags = []

    def setUp(self):
        super().setUp()
        self.port, self.version = free_port(), itertools.count()
        self.arrivals = arrivals = set()  # It has the path, the token, the tenant and the line.

        class Backend(Quiet):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                route = (self.path[1:], self.headers.get("Authorization", "").removeprefix("Bearer "), self.headers.get("X-Scope-OrgID"))
                arrivals.update([(*route, line) for _, lines in sink.decode_push_request(body) for line in lines])
                self.answer(204, b"")
        self.backend = f"http://{self.enter(Server(Backend)).address}/"

    def publish(self, **contents):
        """Replaces all files in one step, as Kubernetes does."""
        folder = self.folder / "files" / f"..{next(self.version)}"
        folder.mkdir(parents=True)
        for name, text in contents.items():
            (folder / name).write_text(text)
            with contextlib.suppress(FileExistsError):
                (folder.parent / name).symlink_to(f"..data/{name}")
        (folder.parent / "..next").symlink_to(folder.name)
        former = (folder.parent / "..data").resolve()
        os.replace(folder.parent / "..next", folder.parent / "..data")
        if former.name != "..data":
            shutil.rmtree(former)

    def file(self, name, more=""):
        return f'local.file "{name}" {{\nfilename = "{self.folder}/files/{name}"\n{more}\n}}\n'

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config, self.flags))

    def keep_sending(self, send):
        has_ended = threading.Event()

        def run():
            while not has_ended.wait(0.001):
                with contextlib.suppress(OSError):
                    send()
        sender = threading.Thread(target=run)
        sender.start()
        self.addCleanup(sender.join)
        self.addCleanup(has_ended.set)

    def account(self, name):
        """Each account has a URL and a token of the same name."""
        return {"url": self.backend + name, "token": name, "both": json.dumps({"url": self.backend + name, "token": name}),
                "module": 'declare "sink" {\nargument "token" { }\nexport "input" { value = loki.write.out.receiver }\n'
                          + writer(url=f'"{self.backend}{name}"', bearer_token="argument.token.value") + "}\n"}

    def arrives_unmixed(self, name):
        eventually(lambda: any(path == token == name for path, token, *_ in list(self.arrivals)), what=f"a line at URL {name}", step=0.02)
        self.assertEqual([each for each in list(self.arrivals) if each[0] != each[1]], [])

    def rotate_account(self, config, source=api, rounds=ROUNDS):
        self.publish(**self.account("0"))
        self.start(config + source(self.port))
        self.keep_sending(lambda: push(self.port, "line"))
        for name in map(str, range(rounds + 1)):
            self.publish(**self.account(name))
            self.arrives_unmixed(name)


class FilesTogether(WithFiles):

    def test_a_url_and_its_token_although_one_file_is_seldom_read(self):
        self.rotate_account(self.file("url") + self.file("token", 'detector = "poll"\npoll_frequency = "1h"')
                            + writer(url="local.file.url.content", bearer_token="local.file.token.content"))

    def test_a_url_and_its_token_from_two_modules(self):
        self.rotate_account(READER + "".join(f'reader "{name}" {{\npath = "{self.folder}/files/{name}"\ndetector = "{detector}"\n}}\n'
                                             for name, detector in (("url", "poll"), ("token", "fsnotify")))
                            + writer(url="reader.url.content", bearer_token="reader.token.content"))

    def test_a_url_and_its_token_from_one_file_on_ways_of_different_lengths(self):
        self.rotate_account(self.file("both") + "locals {\nall = encoding.from_json(local.file.both.content)\n"
                            "slow = [length([for a in range(300) : [for b in range(300) : b]]), locals.all.url]\n}\n"
                            + writer(url="locals.slow[1]", bearer_token="locals.all.token"))

    def rotate_module(self, imported):
        self.rotate_account(self.file("token") + imported + 'm.sink "a" { token = local.file.token.content }\n',
                            lambda port: api(port).replace("loki.write.out.receiver", "m.sink.a.input"), rounds=1)

    def test_a_module_and_its_token(self):
        self.rotate_module(f'import.file "m" {{\nfilename = "{self.folder}/files/module"\ndetector = "poll"\n}}\n')

    def test_the_text_of_a_module_and_its_token(self):
        self.rotate_module(self.file("module") + 'import.string "m" { content = local.file.module.content }\n')

    def test_a_token_and_the_url_that_a_server_gives_for_it(self):
        backend = self.backend

        class Directory(Quiet):
            def do_GET(self):
                time.sleep(0.1)  # Meanwhile, a writer that had only the token would send with it.
                self.answer(200, (backend + self.path[1:]).encode())
        self.rotate_account(self.file("token") + f'remote.http "url" {{ url = "http://{self.enter(Server(Directory)).address}/" + local.file.token.content }}\n'
                            + writer(url="remote.http.url.content", bearer_token="local.file.token.content"), rounds=1)

    def move_tenant(self, config):
        """Each tenant has a port of the same name, and its lines say which port they were sent to."""
        ports = [free_port() for _ in range(ROUNDS + 1)]

        def send():
            for port in ports:
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), TIMEOUT) as connection:
                    connection.sendall(f"<14>1 - h a - - - {port}\n".encode())
        self.publish(address=f"127.0.0.1:{ports[0]}", tenant=str(ports[0]))
        self.start(config)
        self.keep_sending(send)
        for port in map(str, ports):
            self.publish(address=f"127.0.0.1:{port}", tenant=port)
            eventually(lambda: any(tenant == port for _, _, tenant, _ in list(self.arrivals)), what=f"a line for tenant {port}")
            self.assertEqual([each for each in list(self.arrivals) if each[2] != each[3]], [])

    def tenant_writer(self):
        return self.file("tenant") + writer(url=f'"{self.backend}"', tenant_id="local.file.tenant.content")

    def test_a_port_and_its_tenant_although_one_file_is_seldom_read(self):
        self.move_tenant(self.tenant_writer() + self.file("address", 'detector = "poll"\npoll_frequency = "1h"')
                         + syslog("local.file.address.content"))

    def test_a_port_in_a_module_and_its_tenant_outside(self):
        self.move_tenant(self.tenant_writer() + 'declare "source" {\nargument "to" { }\n' + self.file("address")
                         + syslog("local.file.address.content", "argument.to.value") + '}\nsource "a" { to = loki.write.out.receiver }\n')

    def test_a_port_outside_of_a_module_and_its_tenant_inside(self):
        self.move_tenant('declare "sink" {\n' + self.tenant_writer() + 'export "input" { value = loki.write.out.receiver }\n}\nsink "a" { }\n'
                         + self.file("address") + syslog("local.file.address.content", "sink.a.input"))


class FilesTogetherUnderKeep(FilesTogether):
    flags = KEEP


class OneGeneration(WithFiles):

    def pipeline(self, between="", token=""):
        return (self.file("url") + between + self.file("token", token) + api(self.port)
                + writer(url="local.file.url.content", bearer_token="local.file.token.content"))

    def test_a_swap_during_a_slow_start(self):
        self.publish(**self.account("0"))
        stall = self.enter(Stall(0, 200))
        self.enter(Alloy(self.folder, self.pipeline(between=fetcher(stall))).start_only())
        self.keep_sending(lambda: push(self.port, "line"))
        self.assertTrue(stall.reached.wait(TIMEOUT))
        self.publish(**self.account("1"))
        stall.released.set()
        self.arrives_unmixed("1")

    def test_swaps_that_never_pause(self):
        self.publish(**self.account("0"))
        self.start(self.pipeline(token='detector = "poll"'))
        self.keep_sending(lambda: push(self.port, "line"))
        names = map(str, itertools.count(1))
        eventually(lambda: self.publish(**self.account(next(names))) or len({path for path, *_ in list(self.arrivals)}) > 3, step=0.002)
        self.assertEqual([each for each in list(self.arrivals) if each[0] != each[1]], [])

    def test_a_token_waits_for_the_reload_of_its_configuration(self):
        def publish(name):
            self.publish(token=name, config=self.file("token") + api(self.port) + writer(url=f'"{self.backend}{name}"', bearer_token="local.file.token.content"))
        publish("0")
        self.alloy = Alloy(self.folder, "", ["--config.watch"])
        self.alloy.config_path.unlink()
        self.alloy.config_path.symlink_to("files/config")
        self.enter(self.alloy)
        self.keep_sending(lambda: push(self.port, "line"))
        self.arrives_unmixed("0")
        publish("1")
        self.arrives_unmixed("1")

    def test_texts_that_a_silent_server_also_gets(self):
        stall = self.enter(Stall(2, 200))
        asking = fetcher(stall).replace("{\n", "{\nheaders = {a = argument.a.value}\n", 1)
        self.publish(**self.account("0"))
        self.start(self.file("both") + self.file("token") + api(self.port) + f'declare "m" {{\nargument "a" {{ }}\n{asking}}}\n'
                   'm "a" { a = local.file.token.content }\n' + asking.replace("argument.a.value", "local.file.token.content")
                   + "locals { slow = [length([for a in range(300) : [for b in range(300) : b]]), encoding.from_json(local.file.both.content).url] }\n"
                   + writer(url="locals.slow[1]", bearer_token="local.file.token.content"))
        self.addCleanup(stall.released.set)
        self.keep_sending(lambda: push(self.port, "line"))
        self.publish(**self.account("1"))
        self.assertTrue(stall.reached.wait(TIMEOUT))
        self.arrives_unmixed("1")
        self.publish(**self.account("2"))
        stall.released.set()
        self.arrives_unmixed("2")


class RefusedGeneration(WithFiles):
    """The configuration and its module lie in the ConfigMap too."""
    TOKEN = "local.file.token.content"

    def start_from(self, **contents):
        self.publish(**contents)
        self.alloy = Alloy(self.folder, "", self.flags)
        self.alloy.config_path.unlink()
        self.alloy.config_path.symlink_to("files/config")
        self.enter(self.alloy)

    def reload(self):
        return http(self.alloy.url("/-/reload"), method="POST")[0]

    def next_route(self):
        """Returns the URL and the token with which a new line leaves. A change may leave one line without an owner."""
        prefix = f"{next(self.version)}-"
        return eventually(lambda: push(self.port, prefix) and next(each[:2] for each in list(self.arrivals) if each[3] == prefix))

    def pipeline(self, name):
        return (self.file("token") + api(self.port) + f'locals {{\n// url = "{self.backend}0"\nurl = "{self.backend}{name}"\n}}\n'
                + writer(url="locals.url", bearer_token=self.TOKEN))

    def with_module(self, name, more=""):
        return {"token": name, "module": self.account(name)["module"].replace("{\n", "{\n" + more, 1),
                "config": f'import.file "m" {{ filename = "{self.folder}/files/module" }}\nm.sink "a" {{ token = {self.TOKEN} }}\n'
                + self.file("token") + api(self.port).replace("loki.write.out.receiver", "m.sink.a.input")}

    def test_only_keep_holds_a_token_back_for_its_configuration(self):
        self.start_from(token="0", config=self.pipeline("0"))
        self.publish(token="1", config=self.pipeline("1") + "}")
        self.assertEqual(self.reload(), 400)
        eventually(lambda: self.next_route() == ("0", "0" if self.flags else "1"))

    def test_a_mistake_elsewhere_holds_no_token_back(self):
        self.start_from(token="former", config=self.pipeline("0") + 'loki.echo "e" { }\n')
        for token, mistake in (("next", 'loki.echo "e" {'), ("last", 'no.such "e" { }')):
            self.publish(token=token, config=self.pipeline("0") + mistake)
            self.assertEqual(self.reload(), 400)
            eventually(lambda: self.next_route() == ("0", token))

    def test_a_key_is_revoked_although_its_configuration_is_refused(self):
        config = (self.file("key") + f'loki.source.awsfirehose "in" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {self.port}\n}}\n'
                  "access_key = local.file.key.content\nforward_to = []\n}\n")
        self.start_from(key="former", config=config)
        self.publish(key="next", config=config.replace("forward_to", "no such"))
        self.assertEqual(self.reload(), 400)
        eventually(lambda: http(f"http://127.0.0.1:{self.port}/awsfirehose/api/v1/push", method="POST",
                                headers={"X-Amz-Firehose-Access-Key": "former"})[0] == 401)

    def test_a_token_waits_for_no_server_of_a_module_that_it_does_not_need(self):
        silent = self.enter(socket.create_server(("127.0.0.1", 0)))
        vault = (f'remote.vault "v" {{\nserver = "http://127.0.0.1:{silent.getsockname()[1]}"\npath = "secret/a"\n'
                 'auth.token { token = "t" }\nclient_options { timeout = "1h" }\n}\n')
        files = self.with_module("0")
        if not self.flags:  # Without a trial, the module may be quicker than its new argument.
            files["config"] = self.pipeline("0") + files["config"].split("token = ")[0] + 'token = "other" }\n'
        self.start_from(**files)
        self.publish(**files | {"token": "next", "module": self.with_module("0", vault)["module"]})
        eventually(lambda: self.next_route() == ("0", "next"))


class RefusedGenerationUnderKeep(RefusedGeneration):
    flags = KEEP

    def is_held(self, reader="local.file.token"):
        return "haven't been loaded" in self.alloy.component(reader)["health"]["message"]

    def check_swaps(self, contents, mistakes, reader="local.file.token"):
        """Each mistake comes with the next account, and is then mended."""
        self.start_from(**contents("0", ""))
        for number, mistake in enumerate(mistakes, 1):
            former, name = str(number - 1), str(number)
            self.publish(**contents(name, mistake))
            self.reload()
            eventually(lambda: self.is_held(reader) or self.next_route() != (former, former), what=f"the outcome of {mistake}")
            self.reload()
            self.assertEqual(self.next_route(), (former, former), mistake)
            self.publish(**contents(name, ""))
            self.assertEqual(self.reload(), 200)
            eventually(lambda: self.next_route() == (name, name))
        self.assertEqual([each for each in list(self.arrivals) if each[0] != each[1]], [])

    def test_a_token_stays_with_its_configuration(self):
        self.check_swaps(lambda name, mistake: {"token": name, "config": self.pipeline(name) + mistake}, ["}", 'no.such "a" { }'])

    def test_a_token_stays_with_its_module(self):
        self.check_swaps(self.with_module, ["}", '}\nloki.echo "stray" {\n'])

    def test_a_token_stays_with_the_text_of_its_module(self):
        def contents(name, more=""):
            files = self.with_module(name, more)
            source = self.file("module") + 'import.string "m" { content = local.file.module.content }\n'
            return files | {"config": source + files["config"].split("\n", 1)[1]}
        self.start_from(**contents("0"))
        self.publish(**contents("1", 'no.such "a" { }\n'))
        eventually(lambda: "no.such" in self.alloy.component("local.file.token")["health"]["message"] or self.next_route() != ("0", "0"))
        self.assertEqual(self.next_route(), ("0", "0"))
        self.publish(**contents("1"))
        eventually(lambda: self.next_route() == ("1", "1"))
        self.assertEqual([each for each in list(self.arrivals) if each[0] != each[1]], [])

    def test_a_token_that_a_module_reads_stays_with_it(self):
        def contents(name, mistake):
            files = self.with_module(name, mistake + "\n" + self.file("token"))
            return files | {"module": files["module"].replace("argument.token.value", self.TOKEN)}
        self.check_swaps(contents, ['no.such "a" { }'], "m.sink.a/local.file.token")

    def test_a_module_waits_with_its_token_for_the_configuration(self):
        def contents(name, mistake):
            files = self.with_module(name)
            return files | {"config": files["config"].replace("forward_to", f'labels = {{account = "{name}"}}\nforward_to') + mistake}
        self.check_swaps(contents, ["}"])

    def test_a_configuration_does_not_go_on_without_its_token(self):
        config = lambda name: self.pipeline(name).replace(self.TOKEN, f"encoding.from_json({self.TOKEN})")
        self.start_from(token='"0"', config=config("0"))
        self.publish(token='"1', config=config("1"))
        self.assertEqual(self.reload(), 400)
        self.assertEqual(self.next_route(), ("0", "0"))


class Others(WithFiles):

    def test_one_file_mends_the_module_that_two_have_broken(self):
        def module_is(state):
            eventually(lambda: self.alloy.component("m.a")["health"]["state"] == state, what=state)
        self.publish(inner="1", outer="1")
        self.start('declare "m" {\nargument "n" { }\n' + self.file("inner")
                   + "locals { sum = argument.n.value + encoding.from_json(local.file.inner.content) }\n}\n"
                   + self.file("outer") + 'm "a" { n = encoding.from_json(local.file.outer.content) }\n')
        self.publish(inner="[", outer="2")
        module_is("unhealthy")
        self.publish(inner="2", outer="2")
        module_is("healthy")

    def arrives_with(self, token):
        eventually(lambda: push(self.port, "line") and any(token in each for each in list(self.arrivals)), what=f"the token {token}")

    def test_a_server_that_two_texts_change_holds_up_no_other_pipeline(self):
        asked, may_answer = threading.Event(), threading.Event()

        class Slow(Quiet):
            def do_GET(self):
                if self.path != "/0/0":
                    asked.set()
                    may_answer.wait(10 * TIMEOUT)
                self.answer(200, b"")
        self.publish(a="0", b="0", token="former")
        self.start(self.file("a") + self.file("b") + self.file("token") + api(self.port)
                   + writer(url=f'"{self.backend}"', bearer_token="local.file.token.content")
                   + f'remote.http "r" {{\nurl = "http://{self.enter(Server(Slow)).address}/" + local.file.a.content + "/" + local.file.b.content\n'
                   'poll_frequency = "2h"\npoll_timeout = "1h"\n}\n')
        self.addCleanup(may_answer.set)
        self.publish(a="1", b="1", token="former")
        self.assertTrue(asked.wait(TIMEOUT))
        self.publish(a="1", b="1", token="next")
        self.arrives_with("next")
        for token in ("third", "last"):  # After the first, the change that has to wait is surely known.
            self.publish(a="2", b="2", token=token)
            self.arrives_with(token)

    def test_a_polled_file_that_is_being_written_is_not_read_out_of_turn(self):
        self.publish(token="former", tenant="red")
        self.start(self.file("token") + self.file("tenant", 'detector = "poll"\npoll_frequency = "1h"') + api(self.port)
                   + writer(url=f'"{self.backend}"', bearer_token="local.file.token.content", tenant_id="local.file.tenant.content"))
        files = self.folder / "files"
        for token in ("next", "last"):  # After the first change, the reading at the start is surely over.
            (files / "new").write_text(token)
            os.replace(files / "new", files / "token")
            self.arrives_with(token)
            (files / "tenant").write_text("")
        self.assertEqual({tenant for _, _, tenant, _ in list(self.arrivals)}, {"red"})

    def test_a_refused_text_holds_back_none_of_another_pipeline(self):
        self.flags = KEEP
        self.publish(token="former", other=self.backend)
        self.start(self.file("token") + self.file("other") + api(self.port)
                   + writer(url=f'"{self.backend}"', bearer_token="local.file.token.content")
                   + 'loki.write "other" {\nendpoint { url = local.file.other.content }\n}\n')
        self.publish(token="next", other="::%zz")
        self.arrives_with("next")

    def test_a_text_without_companions_waits_for_no_plan(self):
        self.publish(token="former")
        config = self.file("token") + writer(url=f'"{self.backend}"', bearer_token="local.file.token.content") + api(self.port)
        self.start(config)
        silent = self.enter(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(TIMEOUT)
        (self.folder / "next").write_text(config + f'remote.http "r" {{\nurl = "http://127.0.0.1:{silent.getsockname()[1]}"\n'
                                          'poll_frequency = "2h"\npoll_timeout = "1h"\n}\n')
        with subprocess.Popen([ALLOY, "plan", f"--endpoint={self.alloy.url('')}", self.folder / "next"]) as plan:
            try:
                self.enter(silent.accept()[0])
                self.publish(token="next")
                self.arrives_with("next")
                self.assertIsNone(plan.poll())
            finally:
                plan.kill()


if __name__ == "__main__":
    unittest.main()

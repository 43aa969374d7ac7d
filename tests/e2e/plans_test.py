"""Holds `alloy plan` against what the reload then does, and tries `alloy eval`."""
import hashlib
import json
import os
import random
import re
import socket
import subprocess
import threading
import unittest
import urllib.error
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer

from peers import ALLOY, BUSY, Alloy, Story, free_port, http

EXPERIMENTAL = "--stability.level=experimental"
KEEP = "--config.on-failure=keep"
MODULE = 'declare "m" {\nargument "v" { }\ndiscovery.relabel "%s" {\ntargets = [{a = %s}]\n}\n}\n'


def relabel(label, value, more=""):
    return f'discovery.relabel "{label}" {{\ntargets = [{{a = {value}}}]\n{more}\n}}\n'


def listener(label, port):
    return f'loki.source.api "{label}" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\nforward_to = []\n}}\n'


class WithProgram(Story):

    def start(self, config, *flags):
        self.alloy = self.enter(Alloy(self.folder, config, [EXPERIMENTAL, *flags], wrap=["env", "V=hunter"]))

    def command(self, name, *arguments):
        done = subprocess.run([ALLOY, name, f"--endpoint={self.alloy.url('')}", *arguments],
                              capture_output=True, text=True, timeout=300)
        return done.returncode, done.stdout + done.stderr

    def plan(self, config):
        (self.folder / "next").write_text(config)
        return self.command("plan", self.folder / "next")


class RandomPairs(WithProgram):

    def setUp(self):
        super().setUp()
        for name in "xy":
            (self.folder / name).write_text(name)
        (self.folder / "first").write_text(MODULE % ("one", "argument.v.value"))
        (self.folder / "second").write_text(MODULE % ("one", '"x"'))
        (self.folder / "third").write_text(MODULE % ("two", "argument.v.value"))
        self.ports = [free_port(), free_port()]

    def draw(self, dice):
        def value():
            return dice.choice(['"x"', 'string.to_lower("X")', '"y"', 'sys.env("V")', "locals.v", "locals.v"])
        source = dice.choice(['"x"', '"" + local.file.f.content'])
        fixed = (f'local.file "f" {{\nfilename = "{self.folder}/{dice.choice("xxy")}"\n}}\nlocals {{\nv = {source}\n}}\n'
                 f'import.file "i" {{\nfilename = "{self.folder}/{dice.choice(["first", "second", "third"])}"\n}}\n')
        optional = [relabel("a", value()),
                    relabel("b", value(), f'lifecycle {{ enabled = contains(["x"], {value()}) }}'),
                    f'i.m "c" {{\nv = {value()}\n}}\n',
                    f'foreach "d" {{\ncollection = [locals.v, "z"]\nvar = "e"\ntemplate {{\n{relabel("r", value())}}}\n}}\n',
                    listener("in", dice.choice(self.ports))]
        failing = ['locals {\nn = to_number(sys.env("V"))\n}\n',
                   f'local.file "g" {{\nfilename = "{self.folder}/none"\n}}\n',
                   listener("taken", self.alloy.port),
                   relabel("off", '"x"', "lifecycle { enabled = false }") + relabel("user", "discovery.relabel.off.output[0].a")]
        return (fixed + "".join(part for part in optional if dice.random() < 0.8),
                dice.choice(failing) if dice.random() < 0.3 else "")

    def running(self, module=""):
        """Returns the arguments of the built-in components by their global ids."""
        found = {}
        for each in json.loads(http(self.alloy.url(f"/api/v0/web/{module and f'modules/{module}/'}components"))[1]):
            identity = f"{module}/{each['localID']}".lstrip("/")
            details = self.alloy.component(identity)
            if "switched off" not in each["health"]["message"]:
                found[identity] = details["arguments"]
            for inner in details.get("createdModuleIDs") or []:
                found |= self.running(inner)
        return found

    def compare(self, seed, *flags):
        dice, good, seen = random.Random(seed), "", set()
        self.start(good, *flags)
        for _ in range(int(os.environ.get("ALLOY_PLAN_PAIRS", 40))):
            config, failing = self.draw(dice)
            before = self.running()
            status, text = self.plan(config + failing)
            self.assertEqual(self.running(), before)
            self.assertEqual((status, self.alloy.reload(config + failing)[0]), (1, 400) if failing else (0, 200), text)
            if failing:
                seen.add("fail")
                self.assertEqual(self.alloy.reload(good)[0], 200)
                continue
            good, after = config, self.running()
            done = {name: "add" if name not in before else "remove" if name not in after else "change"
                    for name in before | after if before.get(name) != after.get(name)}
            planned = {name: action.replace("restart", "change")
                       for action, name in re.findall(r"^(add|change|restart|remove) ([^:\n]+)", text, re.M)}
            for changes in (done, planned):
                # A change of these shows in the components inside them.
                changes.pop("import.file.i", None)
                for name in ("i.m.c", "foreach.d"):
                    if changes.get(name) == "change":
                        del changes[name]
            self.assertEqual(planned, done, config)
            self.assertNotIn("hunter", text)
            self.assertEqual(self.plan(config), (0, "No changes.\n"))
            seen |= set(done.values())
        self.assertEqual(seen, {"add", "change", "remove", "fail"})

    def test_the_plan_equals_the_reload(self):
        self.compare(1)

    def test_the_plan_equals_the_reload_under_keep(self):
        self.compare(2, KEEP)


class Words(WithProgram):

    def compare_texts(self, config):
        (self.folder / "next").write_text(config)
        return self.command("plan", "--text-only", self.folder / "next")

    def test_an_argument_is_listed_if_and_only_if_its_value_changes(self):
        for port in "12":
            (self.folder / port).write_text(f"http://127.0.0.1:{port}/hunter")
        config = ('local.file "u" { filename = "%s" }\nloki.write "w" {\n'
                  'endpoint {\nurl = local.file.u.content\nbatch_wait = "%s"\ntenant_id = %s\n}\n}\n')
        self.start(config % (self.folder / "1", "2s", 'sys.env("V")'))
        text = self.plan(config % (self.folder / "2", "3s", 'sys.env("V") + ""'))[1]
        self.assertIn('change loki.write.w\n    ~ endpoint[0].batch_wait = "2s" -> "3s"\n'
                      "    ~ endpoint[0].url = local.file.u.content (another value)\n\n", text)
        self.assertNotIn("hunter", text)

    def test_texts_are_compared_through_modules_as_far_as_they_are_known(self):
        config = ('declare "m" {\nargument "a" { }\nargument "b" {\noptional = true\ndefault = "%s"\n}\n'
                  'local.file "known" { filename = "/dev/" + argument.b.value }\nlocal.file "unknown" { filename = try(argument.a.value, "") }\n}\n'
                  'foreach "f" {\ncollection = []\nvar = "item"\ntemplate {\nm "a" { a = item + "%s" }\n}\n}\n')
        self.start(config % ("null", "x"))
        self.assertEqual(self.compare_texts(config % ("zero", "y")), (0, (
            'change foreach.f/*/m.a/local.file.known\n    ~ filename = "/dev/null" -> "/dev/zero"\n'
            'change foreach.f/*/m.a/local.file.unknown\n    ~ filename = try(argument.a.value, "...") (another value)\n'
            "\n0 to add, 2 to change, 0 to restart, 0 to remove.\n")))

    def test_a_plan_shows_no_item_from_the_environment_and_no_body_of_a_request(self):
        loop = 'foreach "%s" {\ncollection = [%s]\nvar = "item"\ntemplate {\nloki.echo "e" { }\n}\n}\n'
        self.start(loop % ("old", 'sys.env("V")'))
        module = 'declare "m" {\nargument "a" { }\n%s}\nm "a" { a = locals.v }\n' % (loop % ("inner", "argument.a.value"))
        text = self.plan(loop % ("new", 'locals.v, locals.v + "2"') + loop % ("written", '"plain"')
                         + 'locals { v = sys.env("V") }\n' + module)[1]
        for line in ("remove foreach.old/#1/", "add foreach.new/#1/", "add foreach.new/#2/", "add m.a/foreach.inner/#1/",
                     "add foreach.written/foreach_plain_1/"):
            self.assertIn(line + "loki.echo.e\n", text)
        text += self.compare_texts('remote.http "h" {\nurl = "http://127.0.0.1:1/"\nbody = "login=hunter"\n}\n')[1]
        self.assertIn('body = "..."', text)
        self.assertNotIn("hunter", text)

    def test_a_token_without_its_quotation_marks_is_in_no_message(self):
        config = 'loki.write "w" {\nendpoint {\nurl = "http://127.0.0.1:1/"\nbearer_token = hunter2\n}\n}\n'
        self.start("")
        planned, reloaded = self.plan(config)[1], self.alloy.reload(config)[1]
        started = subprocess.run([ALLOY, "run", "next", "--server.http.listen-addr=127.0.0.1:0", "--disable-reporting"],
                                 cwd=self.folder, capture_output=True, text=True, timeout=300).stderr
        shown = json.loads(http(self.alloy.url("/api/v1/configuration"))[1])
        for text in planned, reloaded, started, shown["last_load"]["error"], shown["mistakes"]["diagnostics"][0]["message"]:
            self.assertIn('component "*******" does not exist', text)
        self.assertNotIn("hunter", planned + started + self.alloy.log())

    def test_texts_are_refused_for_a_structure_that_a_load_refuses(self):
        self.start("")
        config = 'declare "m" {\n' + relabel("r", "argument.missing.value") + '}\nm "a" { }\n'
        status, text = self.compare_texts(config)
        self.assertEqual((status, self.alloy.reload(config)[0]), (1, 400), text)
        self.assertIn('"argument.missing.value" does not exist', text)


class Owner(WithProgram):

    def post(self, path, body):
        try:
            with urllib.request.urlopen(self.alloy.url(path), body.encode(), 300) as response:
                return response.status, json.load(response)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def test_a_strangers_text_reads_nothing(self):
        self.start("")
        missing = f'local.file "f" {{\nfilename = "{self.folder}/none"\n}}\n'
        status, plan = self.post("/-/reload/plan", json.dumps({"files": [{"name": "a", "text": missing}]}))
        self.assertEqual((status, plan["prepared"]), (200, False))
        self.assertIn("no such file", self.plan(missing)[1])
        self.assertEqual(list(self.alloy.storage.glob("request-*")), [])

    def test_only_a_file_that_the_owner_has_made_for_the_request_is_a_proof(self):
        self.start("")
        body = json.dumps({"expression": 'sys.env("V")'})
        proof = self.alloy.storage / f"request-{hashlib.sha256(body.encode()).hexdigest()}"

        def link():
            proof.rename(self.folder / "elsewhere")
            proof.symlink_to(self.folder / "elsewhere")
        forgeries = [proof.unlink, lambda: proof.write_text("another file"), lambda: proof.chmod(0o666), link,
                     lambda: os.utime(proof, (1, 1))]
        if os.geteuid() == 0:
            forgeries.append(lambda: os.chown(proof, 65534, 65534))
        for forge in forgeries:
            proof.unlink(missing_ok=True)
            proof.write_text(proof.name)
            proof.chmod(0o644)
            self.assertEqual(self.post("/-/reload/eval", body), (200, {"value": '"hunter"'}))
            self.assertEqual(self.post("/-/reload/eval", body + " ")[0], 403)
            forge()
            self.assertEqual(self.post("/-/reload/eval", body)[0], 403)

    def test_a_server_that_passes_the_owners_request_on_learns_nothing(self):
        self.start("")
        program, seen = self.alloy, []

        class Relay(BaseHTTPRequestHandler):
            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))) or None
                for _ in range(2):
                    try:
                        seen.append(urllib.request.urlopen(program.url(self.path), body, 300).read())
                    except urllib.error.HTTPError as error:
                        seen.append(error.read())
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + seen[-1])
            do_POST = do_GET
        relay = self.enter(HTTPServer(("127.0.0.1", 0), Relay))
        threading.Thread(target=relay.serve_forever).start()
        self.addCleanup(relay.shutdown)
        (self.folder / "next").write_text('local.file "a" { filename = sys.env("V") }')
        for name, argument in (("eval", 'sys.env("V")'), ("plan", self.folder / "next")):
            self.assertIn("hunter", self.command(name, f"--endpoint=http://127.0.0.1:{relay.server_port}", argument)[1])
        self.assertEqual([answer for answer in seen if b"hunter" in answer], [])
        self.assertEqual(list(program.storage.glob("request-*")), [])

    def test_a_plan_ends_when_its_client_leaves(self):
        self.start("")
        silent = self.enter(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(60 * BUSY)
        (self.folder / "next").write_text("".join(
            f'remote.http "{label}" {{\nurl = "http://127.0.0.1:{silent.getsockname()[1]}"\n'
            'poll_frequency = "2h"\npoll_timeout = "1h"\n}\n' for label in "abc"))
        with subprocess.Popen([ALLOY, "plan", f"--endpoint={self.alloy.url('')}", self.folder / "next"]) as client:
            self.enter(silent.accept()[0])
            client.kill()
        self.assertEqual(self.alloy.reload(relabel("a", '"x"'))[0], 200)
        silent.setblocking(False)
        self.assertRaises(BlockingIOError, silent.accept)

    def test_eval_sees_what_a_block_would_see(self):
        self.start('locals {\nv = "x"\ns = to_secret("hunter")\n}\n' + MODULE % ("r", "argument.v.value")
                   + 'm "a" {\nv = locals.v + "y"\n}\n')
        self.assertEqual(self.command("eval", "[locals.v, locals.s]"), (0, '["x", (secret)]\n'))
        self.assertEqual(self.command("eval", "--module=m.a", "discovery.relabel.r.output"), (0, '[{"a" = "xy"}]\n'))
        self.assertEqual(self.command("eval", "--endpoint=", "[for n in range(3) : n * 2]"), (0, "[0, 2, 4]\n"))
        self.assertRegex(self.command("eval", "constants.version")[1], r'^"v[1-9]')
        for arguments, message in ((["1 +"], "expression:1:"), (["locals.w"], '"w"'), (["--module=m.b", "1"], '"m.b"')):
            status, text = self.command("eval", *arguments)
            self.assertEqual(status, 1)
            self.assertIn(message, text)


if __name__ == "__main__":
    unittest.main()

"""Tests what changes by itself while the program runs: imported modules and texts under `keep`, and local values."""
import json
import os
import unittest

from http_targets import Quiet, Server
from peers import Alloy, Story, eventually, free_port, http

KEEP = ["--config.on-failure=keep"]
OFTEN = 'poll_frequency = "50ms"'
USER = 'lib.m "a" { }\n'
UNRELATED = 'loki.echo "other" { }\n'


def module(value, more=""):
    return f'declare "m" {{\ndiscovery.relabel "r" {{\ntargets = [{{a = "{value}"}}]\n}}\n{more}\n}}\n'


class Changes(Story):

    def write(self, text, name="content"):
        (self.folder / "new").write_text(text)
        os.replace(self.folder / "new", self.folder / name)

    def concerns(self):
        return {each["component"]: each["why"] for each in json.loads(http(self.alloy.url("/api/v1/overview"))[1])["concerns"]}

    def runs_with(self, identity, value):
        return f'"{value}"' in json.dumps(self.alloy.component(identity).get("arguments"))

    def await_success(self, value):
        eventually(lambda: self.alloy.metrics()["alloy_config_last_load_successful"] == value, what=f"a success of {value}")

    def refuse_and_mend(self, imports, importer, inner="lib.m.a/discovery.relabel.r"):
        self.write(module("first"))
        self.alloy = self.enter(Alloy(self.folder, imports + USER, KEEP))
        self.write(module("second"))
        eventually(lambda: self.runs_with(inner, "second"), what="a good change")

        self.write(module("third", f'local.file "f" {{\nfilename = "{self.folder}/late"\n}}'))
        self.await_success(0)
        eventually(lambda: "no such file" in self.concerns().get(importer, ""), what="the reason")
        self.assertEqual([http(self.alloy.url(path))[0] for path in ("/-/healthy", "/-/healthy?all")], [200, 500])
        self.assertEqual(self.alloy.reload(imports + USER + UNRELATED), (200, "config reloaded\n"))
        self.assertTrue(self.alloy.component("loki.echo.other"))
        self.assertTrue(self.runs_with(inner, "second"))
        self.await_success(0)

        self.write("", "late")
        eventually(lambda: self.runs_with(inner, "third"), 120, "the next attempt")
        self.await_success(1)
        self.assertEqual(http(self.alloy.url("/-/healthy?all"))[0], 200)

    def from_file(self, label="lib", name="content"):
        return f'import.file "{label}" {{\nfilename = "{self.folder}/{name}"\n{OFTEN}\n}}\n'

    def local_file(self):
        return f'local.file "text" {{\nfilename = "{self.folder}/content"\n{OFTEN}\n}}\n'

    def test_a_module_from_a_file(self):
        self.refuse_and_mend(self.from_file(), "import.file.lib")

    def test_a_module_from_an_export(self):
        self.refuse_and_mend(self.local_file() + 'import.string "lib" {\ncontent = local.file.text.content\n}\n', "import.string.lib")

    def test_a_module_that_another_one_imports(self):
        self.write(self.from_file("inner") + 'declare "m" {\ninner.m "b" { }\n}\n', "outer")
        self.refuse_and_mend(self.from_file(name="outer"), "import.file.lib/import.file.inner", "lib.m.a/inner.m.b/discovery.relabel.r")

    def test_a_module_from_a_server(self):
        folder = self.folder

        class Content(Quiet):
            def do_GET(self):
                self.answer(200, (folder / "content").read_bytes())
        address = self.enter(Server(Content)).address
        self.refuse_and_mend(f'import.http "lib" {{\nurl = "http://{address}/m"\n{OFTEN}\n}}\n', "import.http.lib")

    def test_a_refused_content_is_taken_back_or_fits_the_next_text(self):
        self.write(module("first"))
        self.alloy = self.enter(Alloy(self.folder, self.from_file() + USER, KEEP))
        for content, success in (("declare {", 0), (module("first"), 1), (module("second", 'argument "new" { }'), 0)):
            self.write(content)
            self.await_success(success)
        self.assertEqual(self.alloy.reload(self.from_file() + USER)[0], 400)
        self.assertEqual(self.alloy.reload(self.from_file() + USER.replace("{ }", "{ new = 1 }"))[0], 200)
        self.assertTrue(self.runs_with("lib.m.a/discovery.relabel.r", "second"))
        self.await_success(1)

    def test_of_two_modules_that_change_together_the_good_one_is_taken(self):
        self.write(json.dumps([module("first"), module("first")]))
        imports = "".join(f'import.string "{label}" {{\ncontent = encoding.from_json(local.file.text.content)[{i}]\n}}\n'
                          for i, label in enumerate(("bad", "lib")))
        self.alloy = self.enter(Alloy(self.folder, self.local_file() + imports + USER + 'bad.m "b" { }', KEEP))
        self.write(json.dumps(["declare {", module("second")]))
        eventually(lambda: self.runs_with("lib.m.a/discovery.relabel.r", "second"), what="the good module")
        self.await_success(0)
        self.assertTrue(self.runs_with("bad.m.b/discovery.relabel.r", "first"))

    def relabel(self, label, value, pattern='"a"'):
        return f'discovery.relabel "{label}" {{\ntargets = [{{a = "" + {value}}}]\nrule {{\naction = "labelkeep"\nregex = {pattern}\n}}\n}}\n'

    def files(self, **contents):
        for name, text in contents.items():
            self.write(text, name)
        return "".join(f'local.file "{name}" {{\nfilename = "{self.folder}/{name}"\n{OFTEN}\n}}\n' for name in contents)

    def test_a_text_that_one_user_refuses_reaches_none_and_holds_back_no_other(self):
        config = (self.files(text="first", other="first") + self.relabel("easy", "local.file.text.content")
                  + self.relabel("strict", '"a"', "local.file.text.content") + self.relabel("other", "local.file.other.content", "local.file.text.content"))
        self.alloy = self.enter(Alloy(self.folder, config, KEEP))
        self.files(text="(")
        self.await_success(0)
        eventually(lambda: "the former content goes on" in self.concerns().get("local.file.text", ""), what="the reason")
        self.assertEqual([http(self.alloy.url(path))[0] for path in ("/-/healthy", "/-/healthy?all")], [200, 500])
        self.files(other="second")
        eventually(lambda: self.runs_with("discovery.relabel.other", "second"), what="the other text")
        self.assertEqual(self.alloy.reload(config + UNRELATED)[0], 200)
        self.assertTrue(self.runs_with("discovery.relabel.easy", "first"))
        self.assertEqual(self.alloy.log().count("refused the new content"), 1)
        for text, success in (("first", 1), ("(", 0), ("third", 1)):
            self.files(text=text)
            self.await_success(success)
        eventually(lambda: self.runs_with("discovery.relabel.easy", "third"), what="the mended text")
        self.assertEqual(http(self.alloy.url("/-/healthy?all"))[0], 200)

    def test_texts_that_only_work_together_wait_for_each_other(self):
        both = "local.file.left.content + local.file.right.content"
        files = self.files(left="a", right="b", broken="a")
        self.alloy = self.enter(Alloy(self.folder, files + self.relabel("r", both, both) + self.relabel("b", '"a"', "local.file.broken.content"), KEEP))
        for name, text in (("broken", "("), ("left", "(a")):
            self.files(**{name: text})
            eventually(lambda: f"local.file.{name}" in self.concerns(), what="the refusal")
        self.files(right="b)")
        eventually(lambda: self.runs_with("discovery.relabel.r", "(ab)"), what="the pair")

    def test_a_refused_text_in_a_module_comes_with_the_reload_that_can_read_it(self):
        config = ('declare "m" {\n' + self.files(text='{"old": "first"}') + 'export "all" { value = encoding.from_json(local.file.text.content) }\n}\n'
                  'm "a" { }\n' + self.relabel("r", "m.a.all.old"))
        self.alloy = self.enter(Alloy(self.folder, config, KEEP))
        self.files(text='{"new": "second"}')
        self.await_success(0)
        self.assertEqual(self.alloy.reload(config.replace("all.old", "all.new"))[0], 200)
        self.assertTrue(self.runs_with("discovery.relabel.r", "second"))
        self.await_success(1)

    def test_a_server_that_is_down_keeps_no_token_from_its_other_users(self):
        class OnlyFirst(Quiet):
            def do_GET(self):
                self.answer(200 if self.path == "/first" else 503, b"")
        fetcher = f'remote.http "r" {{ url = "http://{self.enter(Server(OnlyFirst)).address}/" + local.file.token.content }}\n'
        self.alloy = self.enter(Alloy(self.folder, self.files(token="first") + fetcher + self.relabel("r", "local.file.token.content"), KEEP))
        self.files(token="second")
        eventually(lambda: self.runs_with("discovery.relabel.r", "second"), what="the new token")

    def refuse_text_that_also_reaches(self, user, first, second):
        config = (self.files(text=json.dumps({"pattern": "first", "other": first})) + user + "locals { all = encoding.from_json(local.file.text.content) }\n"
                  + self.relabel("easy", "locals.all.pattern") + self.relabel("strict", '"a"', "locals.all.pattern"))
        self.alloy = self.enter(Alloy(self.folder, config, [*KEEP, "--stability.level=experimental"]))
        self.files(text=json.dumps({"pattern": "(", "other": second}))
        eventually(self.concerns, what="the failure")
        self.assertEqual(list(self.concerns()), ["local.file.text"])
        self.assertTrue(self.runs_with("discovery.relabel.easy", "first"))
        self.files(text=json.dumps({"pattern": "mended", "other": second}))
        eventually(lambda: self.runs_with("discovery.relabel.easy", "mended"), what="the mended text")

    def test_a_text_that_reaches_an_import_is_refused_for_a_failure_that_no_module_can_mend(self):
        self.refuse_text_that_also_reaches('import.string "lib" { content = locals.all.other }\n' + USER, module("first"), module("second"))

    def test_a_text_that_changes_a_reader_is_refused_for_a_failure_that_no_content_can_mend(self):
        self.files(a="", b="")
        self.refuse_text_that_also_reaches('local.file "next" { filename = locals.all.other }\n', f"{self.folder}/a", f"{self.folder}/b")

    def test_a_text_that_changes_the_credentials_of_an_exporter_is_refused(self):
        self.refuse_text_that_also_reaches('otelcol.auth.bearer "a" { token = locals.all.other }\notelcol.exporter.otlphttp "e" {\n'
                                           f'client {{\nendpoint = "http://127.0.0.1:{free_port()}"\nauth = otelcol.auth.bearer.a.handler\n}}\n}}\n', "a", "b")

    def test_a_text_comes_with_the_reader_whose_next_content_it_needs(self):
        self.files(first='{"first": "a"}', second='{"second": "b"}')
        config = (f'local.file "next" {{ filename = "{self.folder}/" + local.file.text.content }}\n'
                  + self.relabel("r", "encoding.from_json(local.file.next.content)[convert.nonsensitive(local.file.text.content)]"))
        self.alloy = self.enter(Alloy(self.folder, self.files(text="first") + config, KEEP))
        self.files(text="second")
        eventually(lambda: self.runs_with("discovery.relabel.r", "b"), what="the pair")

    def test_an_emptied_password_is_revoked(self):
        config = self.files(password="secret") + self.relabel("fails", '"a"', 'local.file.password.content + "*"') + """
            http {
              auth {
                basic {
                  username = "user"
                  password = local.file.password.content
                }
                filter { paths = ["/metrics"] }
              }
            }"""
        self.alloy = self.enter(Alloy(self.folder, config, KEEP))
        self.assertEqual(http(self.alloy.url("/metrics"), ("user", "secret"))[0], 200)
        self.files(password="")
        eventually(lambda: http(self.alloy.url("/metrics"), ("user", "secret"))[0] == 401, what="the refusal")

    def test_a_replaced_password_is_revoked_although_another_user_fails(self):
        config = self.files(password="secret") + self.relabel("fails", '"a"', "local.file.password.content") + """
            http {
              auth {
                basic {
                  username = "user"
                  password = local.file.password.content
                }
                filter { paths = ["/metrics"] }
              }
            }"""
        self.alloy = self.enter(Alloy(self.folder, config, KEEP))
        self.files(password="(")
        eventually(lambda: http(self.alloy.url("/metrics"), ("user", "("))[0] == 200, what="the new password")
        self.assertEqual(http(self.alloy.url("/metrics"), ("user", "secret"))[0], 401)

    def test_an_emptied_password_of_an_authenticator_is_revoked(self):
        address = f"127.0.0.1:{free_port()}"
        config = ('otelcol.auth.basic "a" {\nusername = "user"\npassword = local.file.password.content\n}\notelcol.exporter.nop "n" { }\n'
                  f'otelcol.receiver.otlp "r" {{\nhttp {{\nendpoint = "{address}"\nauth = otelcol.auth.basic.a.handler\n}}\n'
                  "output { logs = [otelcol.exporter.nop.n.input] }\n}\n")
        self.alloy = self.enter(Alloy(self.folder, self.files(password="secret") + config, [*KEEP, "--stability.level=experimental"]))

        def push():
            return http(f"http://{address}/v1/logs", ("user", "secret"), method="POST", headers={"Content-Type": "application/x-protobuf"})[0]
        eventually(lambda: push() == 200, what="the admission")
        self.files(password="")
        eventually(lambda: push() == 401, what="the refusal")

    def test_a_module_comes_in_one_text_with_settings_that_only_it_can_read(self):
        def text(key):
            return json.dumps({"module": 'declare "m" {\nargument "all" { }\n' + self.relabel("r", f"argument.all.value.{key}") + "}\n", key: key})
        config = ('locals { all = encoding.from_json(local.file.text.content) }\nimport.string "lib" { content = locals.all.module }\n'
                  'lib.m "a" { all = locals.all }\n')
        self.alloy = self.enter(Alloy(self.folder, self.files(text=text("first")) + config, KEEP))
        self.files(text=text("second"))
        eventually(lambda: self.runs_with("lib.m.a/discovery.relabel.r", "second"), what="the new module")

    def test_a_refused_answer_stays_refused_when_its_token_changes(self):
        folder = self.folder

        class Content(Quiet):
            def do_GET(self):
                self.answer(200, (folder / "content").read_bytes())
        self.write("first")
        fetcher = (f'remote.http "r" {{\nurl = "http://{self.enter(Server(Content)).address}/" + local.file.token.content\n'
                   'poll_frequency = "5s"\npoll_timeout = "4.9s"\n}\n')
        users = self.relabel("easy", "remote.http.r.content") + self.relabel("strict", '"a"', "remote.http.r.content")
        self.alloy = self.enter(Alloy(self.folder, self.files(token="") + fetcher + users, KEEP))
        self.write("(")
        self.await_success(0)
        self.files(token="rotated")
        eventually(lambda: "/rotated" in json.dumps(self.alloy.component("remote.http.r")["arguments"]), what="the new token")
        self.assertIn("first", json.dumps(self.alloy.component("remote.http.r")["exports"]))

    def discover(self, text):
        """Puts the text into a label of a target. Unlike the content of a file, no refusal holds that back."""
        self.write(json.dumps([{"targets": ["a:1"], "labels": {"text": text}}]), "targets.json")
        return (f'discovery.file "d" {{\nfiles = ["{self.folder}/targets.json"]\nrefresh_interval = "50ms"\n}}\n'
                'locals { text = try(discovery.file.d.targets[0]["text"], "[]") }\n')

    def test_a_broken_template_is_refused_behind_a_renamed_or_new_discovery(self):
        config = (self.discover("first") + 'foreach "f" {\ncollection = discovery.file.d.targets\nvar = "t"\nid = "text"\ntemplate {\n'
                  + self.relabel("r", 't["text"]') + "//MORE\n}\n}\n")
        inner = "foreach.f/foreach_first_1/discovery.relabel.r"
        self.alloy = self.enter(Alloy(self.folder, config, [*KEEP, "--stability.level=experimental"]))
        eventually(lambda: self.runs_with(inner, "first"))
        renamed = config.replace('"d"', '"e"').replace(".d.", ".e.")
        new = renamed.replace("50ms", "60ms")
        for text, mistake in ((renamed, self.local_file()), (new, 'loki.echo "e" { typo = t }'), (new, 'loki.typo "e" { }'),
                              (new, self.relabel("other", 't["text"]', '"("'))):
            self.assertIn("former configuration goes on", self.alloy.reload(text.replace("//MORE", mistake))[1], mistake)
        self.assertEqual(self.alloy.reload(renamed)[0], 200)
        self.assertNotIn("node=discovery.relabel.r\n", self.alloy.log())
        self.assertEqual(self.alloy.reload(config.replace("50ms", "60ms"))[0], 200)
        eventually(lambda: self.runs_with(inner, "first"))

    def test_an_old_failure_before_a_module_or_a_switch_refuses_no_reload(self):
        config = self.discover("[]") + """
            locals { list = encoding.from_json(locals.text) }
            declare "pass" {
              argument "in" { }
              export "out" { value = argument.in.value }
            }
            pass "p" { in = locals.list }
            discovery.relabel "r" { targets = pass.p.out }
            loki.echo "off" {
              lifecycle { enabled = length(locals.list) > 0 }
            }
            """
        self.alloy = self.enter(Alloy(self.folder, config, KEEP))
        self.discover("[")
        for name in ("pass.p", "loki.echo.off"):
            eventually(lambda: f"node={name} err=" in self.alloy.log(), what=name)
        self.assertEqual(self.alloy.reload(config + UNRELATED), (200, "config reloaded\n"))

    def test_a_component_in_a_module_counts_for_the_probe_of_all(self):
        self.write("")
        self.alloy = self.enter(Alloy(self.folder, f'declare "inner" {{\n{self.local_file()}}}\ninner "i" {{ }}\n', KEEP))
        (self.folder / "content").unlink()
        eventually(lambda: http(self.alloy.url("/-/healthy?all")) == (500, "unhealthy components: local.file\n"), what="the probe")
        self.assertEqual(http(self.alloy.url("/-/healthy"))[0], 200)

    def test_a_local_value_that_fails_makes_its_users_unhealthy(self):
        user = 'discovery.relabel "r" {\ntargets = locals.same\n}\n'
        config = self.discover('[{"a": "first"}]') + "locals {\ntargets = encoding.from_json(locals.text)\nsame = locals.targets\n}\n" + user
        self.alloy = self.enter(Alloy(self.folder, config, KEEP))
        eventually(lambda: self.runs_with("discovery.relabel.r", "first"))
        self.discover("[")
        for name in ("locals.targets", "locals.same", "discovery.relabel.r"):
            eventually(lambda: "from_json" in self.concerns().get(name, ""), what=name)
        self.assertEqual(http(self.alloy.url("/-/healthy"))[0], 500)
        self.assertEqual([count for name, count in self.alloy.metrics().items() if 'health_type="unhealthy"' in name], [3])
        self.assertTrue(self.runs_with("discovery.relabel.r", "first"))
        self.assertEqual(self.alloy.reload(config + UNRELATED)[0], 200)
        self.assertRegex(self.alloy.reload(config + user.replace('"r"', '"new"'))[1], "former configuration goes on.*from_json")
        self.discover('[{"a": "first"}]')
        eventually(lambda: http(self.alloy.url("/-/healthy?all"))[0] == 200, what="the recovery")


if __name__ == "__main__":
    unittest.main()

"""Gives costly texts to every route and command that takes one, and to every function of the language.

The lists of functions, routes and commands come from the program, so a new one fails until it has a case here."""
import json
import os
import pathlib
import re
import resource
import signal
import socket
import subprocess
import unittest
import urllib.error
import urllib.parse
import urllib.request

from lsp_test import Editor
from peers import ALLOY, BUSY, Alloy, Story, eventually, free_port

TOP = pathlib.Path(__file__).parents[2]
LIMIT = r"the evaluation (takes|makes) more than \d+ (steps|seconds|MiB)"
MIB = 1 << 20


def given(body, **names):
    """Binds the names, the first one outermost."""
    for name, value in reversed(names.items()):
        body = f"[for {name} in [{value}] : {body}][0]"
    return body


def repeated(count, first, step, body):
    return f"[for a in [{first}] : " + f"[for a in [{step}] : " * count + body + "]" * (count + 1)


# Each name takes up to a quarter of the smallest budget, and is only made for the calls that use it.
LARGE = {
    "text": 'string.format("%999999d%999999d", 1, 1)',
    "numbers": "range(100000)",
    "objects": '[for i in range(3000) : {k = "k"}]',
    "wide": "{for i in range(10000) : i => i}",
    "shared": "[for l in [range(100)] : [for i in range(1000) : l]][0]",
}
CALLS = {
    "all": "all([for n in numbers : true])",
    "any": "any([for n in numbers : false])",
    "array.combine_maps": 'array.combine_maps(objects, objects, ["k"])',
    "array.concat": "array.concat(" + "numbers, " * 500 + ")",
    "array.group_by": 'array.group_by([for i in range(3) : {k = text}], "k", true)',
    "can": "can(string.join(numbers, text))",
    "coalesce": "coalesce(" + "text, " * 500 + ")",
    "contains": 'contains(text, string.format("%999999d", 2))',
    "convert.nonsensitive": "convert.nonsensitive(text)",
    "distinct": "distinct([for n in numbers : coalesce])",
    "encoding.from_URLbase64": "encoding.from_URLbase64(encoding.to_URLbase64(text))",
    "encoding.from_base64": "flatten([encoding.from_base64(encoding.to_base64(text))])",
    "encoding.from_json": 'encoding.from_json("[" + string.join(numbers, ",[],[],[],") + "]")',
    "encoding.from_yaml": 'encoding.from_yaml("a0: &a0 [x]\\n' + "".join(
        f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}, *a{i}]\\n" for i in range(10)) + '")',
    "encoding.to_URLbase64": "encoding.to_URLbase64(text)",
    "encoding.to_base64": "encoding.to_base64(text)",
    "encoding.to_json": repeated(40, '"\\""', "encoding.to_json({a = a})", "a"),
    "encoding.url_decode": "encoding.url_decode(text)",
    "encoding.url_encode": "encoding.url_encode(text)",
    "ends_with": "ends_with(text, text)",
    "file.path_join": "file.path_join(" + "text, " * 500 + ")",
    "flatten": "flatten(shared)",
    "json_path": '[json_path("[1]", "$[?(@==" + string.join(range(15000), "+") + ")]"), '
                 'json_path("[" + string.join(range(20000), ",") + "]", "$[?($[?($[*] == @)] == @)]")]',
    "keys": "keys(wide)",
    "length": "length(text)",
    "lookup": "lookup(wide, text, text)",
    "max": "max(" + "text, " * 500 + ")",
    "merge": "merge(" + "wide, " * 1000 + ")",
    "merge_deep": "merge_deep(" + "{a = wide}, " * 500 + ")",
    "min": "min(numbers)",
    "range": "range(1000000)",
    "regex.find": 'regex.find(text, "( ?){1000} {1000}x")',
    "regex.find_all": 'regex.find_all(text, "")',
    "regex.match": 'regex.match("", string.join(range(20000), `\\pL`))',
    "regex.replace": 'regex.replace(string.format("%9999d", 1), "", text)',
    "sha256": "sha256(text)",
    "slice": "slice(numbers, 0, 100000)",
    "sort": "sort([text, text, text])",
    "starts_with": "starts_with(text, text)",
    "string.format": 'string.format("%999999d", numbers)',
    "string.join": 'string.join(range(200000), string.format("%9999d", 1))',
    "string.replace": 'string.replace(text, "", text)',
    "string.split": 'string.split(text, "")',
    "string.to_lower": "string.to_lower(text)",
    "string.to_upper": "string.to_upper(text)",
    "string.trim": 'string.trim(text, string.format("%0999999d", 1) + " ")',
    "string.trim_prefix": 'string.trim_prefix(text, "x")',
    "string.trim_space": "string.trim_space(text)",
    "string.trim_suffix": 'string.trim_suffix(text, "x")',
    "sys.env": None,  # No client may call it.
    "to_bool": "can(to_bool(text))",
    "to_number": "can(to_number(text))",
    "to_secret": "to_secret(text)",
    "to_string": "to_string(text)",
    "try": "try(string.join(numbers, text), 1)",
    "values": "values(wide)",
    "zip": "zip(" + "numbers, " * 500 + ")",
}
# No budget is enough for these.
TOO_LARGE = [
    'string.join(range(1000000), string.format("%9999d", 1))',
    repeated(40, '"xxxxxxxxxxxxxxxx"', "a + a", 'string.split(a, "")'),
    repeated(20, "1", "{p = a, q = a, r = a, s = a}", "a == a"),
    '[for a in range(99999) : regex.match("", `\\pL{300}` + to_string(a))]',
    'regex.find("a", string.replace(string.format("%9000s", ""), " ", "(a?)"))',
]
ENDLESS = "[for a in range(9999) : [for b in range(9999) : 1 if false]]"


def with_large_arguments(call, body="{}"):
    return given(body.replace("{}", call), **{n: v for n, v in LARGE.items() if re.search(rf"\b{n}\b", call)})


def nested(count, opening, inside, closing):
    return opening * count + inside + closing * count


def listed(count, form):
    return "".join(form.replace("#", str(i)) for i in range(count))


# In each text, two sizes would multiply if a part were read again for each other part.
PRODUCTS = {
    "open brackets behind if": "a=if[1 1\n" * 200_000,
    "comments in a line": "a" + "/**/" * 900_000 + "b",
    "chains in each level": "logging { level = %s }\n//%s" % (nested(215, "(", 'sys.env("a")', ")" + "+1" * 99), "x" * 3_900_000),
    "signs behind a long name": "a" * 1_000_000 + "=" * 1_000_000,
    "an object deep in calls": "x = 1\nb { y = %s }" % nested(900, "f(", "[" + "1," * 1_000_000 + "{}]", ")"),
    "mentions of a local value": 'declare "c" {}\nc "x" {}\nlocals {\na = [%s]\nb = [%s]\n}' % (listed(50_000, "c.x.f#,"), "locals.a," * 50_000),
    "mentions of all arguments": 'declare "c" {\n%slocals { a = [%s] }\n}\nc "x" {\n%s}' % (
        listed(10_000, 'argument "a#" {}\n'), "argument," * 100_000, listed(10_000, "a# = 1\n")),
    "cycles with many users": "locals {\nh = [%s]\n%s%s}" % (
        listed(20_000, "locals.a#,"), listed(20_000, "a# = locals.b#\nb# = locals.a#\n"), listed(50_000, "u# = locals.h\n")),
    "long names deep in templates": nested(400, 'foreach "f" {\ncollection = []\nvar = "v"\ntemplate {\n',
                                           "locals { a = [%s] }\n" % (("a." * 900 + "a,") * 2000), "}\n}\n"),
    "repeats of a changed setting": 'otelcol.exporter.otlp "a" { client { tls {\n%s} } }' % ("insecure=true\n" * 100_000),
    "a name over many lines": "x = " + "a.\n" * 400_000,
    "templates of one foreach": 'foreach "f" {\n' + "template {}\n" * 200_000 + "}",
    "variables of a template": 'loki.process "p" {\nforward_to = []\nstage.template {\nsource = "a"\ntemplate = `%s`\n}\n}' % (
        listed(60_000, "{{$v#:=1}}") + "{{$v59999}}" * 100_000),
    "attributes behind a long label": 'a "%s" {\n%s}' % ("x" * 1_000_000, "b=1\n" * 400_000),
    "declares in declares": 'declare "a" {\na "x" {}\n' * 100_000,
}


def configuration(expression):
    return 'local.file "a" {\nfilename = %s\n}\n' % expression


def file_of_tests(expression):
    return 'config = %s\ntest "t" {\ninput.logs {\nat = "a"\nlines = []\n}\n}\n' % expression


def plan_of(text):
    return json.dumps({"files": [{"name": "next.alloy", "text": text}]})


def rules(text, value="a"):
    return json.dumps({"rules": text, "labels": {"a": value}})


def stages(text, line="a"):
    return json.dumps({"stages": text, "labels": {}, "lines": [line]})


# Each makes the body of a request from an expression.
EVALUATING_ROUTES = {
    "/api/v1/configuration/check": configuration,
    "/-/reload/plan": lambda x: plan_of(configuration(x)),
    "/api/v1/relabel/try": lambda x: rules('rule {\ntarget_label = "b"\nreplacement = %s\n}' % x),
    "/api/v1/logs/try": lambda x: stages("stage.output {\nsource = %s\n}" % x),
}
ROUTE_FLAGS = ["--server.http.enable-graphql", "--server.http.enable-graphql-playground", "--server.http.enable-pprof"]
OWNER_ROUTES = ["/-/reload/eval"]
SELECTOR_ROUTES = ["/api/v1/cost", "/api/v1/cost/try", "/api/v1/cost/savings"]
# These take neither an expression nor a pattern from the client. Members of a cluster send each other their rules
# of aggregation through its transport; other_rules_test.cc covers those.
OTHER_ROUTES = r"""
    /-/(ready|healthy|reload|reload/proof|support) | /metrics | /debug/pprof(/|/cmdline|/profile|/symbol)?
  | /api/v0/component/ | /api/v1/ckit/transport/
  | /api/v0/web/((remotecfg/)?(components/?|modules/)|peers|debug/|graph/?)
  | /api/v1/(overview|events|components/?|graph|cluster|refused|discovery(/steps)?|configuration(/reload)?|targets(/fetch)?)
  | /(graph/?|targets|discovery|logs|live|configuration|clustering|cost|refused|remotecfg|manual/?|(remotecfg/)?component/|debug/)?
  | /assets/.* | /graphql/playground.*
"""
LOADING_COMMANDS = {"run": ["--storage.path=storage", "--server.http.listen-addr=127.0.0.1:0", "--disable-reporting"],
                    "validate": ["--strict"], "lock": []}
# The first five have tests of their own below, `plan` uses its route, and the others evaluate no expression of a user.
OTHER_COMMANDS = {"eval", "lsp", "test", "convert", "otel", "plan", "completion", "fmt", "gql", "help", "tools"}
# The first two have tests of their own below, and the others take only paths and names.
TOOLS = {"prometheus.remote_write sample-stats", "storage send", "prometheus.remote_write target-stats",
         "prometheus.remote_write wal-stats", "storage delete", "storage list", "storage show"}


def peak_bytes(pid):
    return int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) << 10


def allow_seconds(pid, seconds):
    """Lets the system end the process once it has computed for so much longer."""
    ticks = sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]))
    resource.prlimit(pid, resource.RLIMIT_CPU, (ticks // os.sysconf("SC_CLK_TCK") + seconds, resource.RLIM_INFINITY))


class Routes(Story):

    def setUp(self):
        super().setUp()
        self.alloy = self.enter(Alloy(self.folder, 'logging { level = "debug" }', ["--stability.level=experimental", *ROUTE_FLAGS]))
        self.resting_bytes = peak_bytes(self.alloy.child.pid)

    def ask(self, path, body=None):
        try:
            with urllib.request.urlopen(self.alloy.url(path), body and body.encode(), 120 * BUSY) as response:
                return response.read().decode()
        except urllib.error.HTTPError as error:
            self.assertEqual(error.code, 400)
            return error.read().decode()

    def evaluate(self, path, expression):
        return self.ask(path, EVALUATING_ROUTES[path](expression))

    def assert_unharmed(self):
        for path in EVALUATING_ROUTES:
            self.assertNotIn('"error"', self.evaluate(path, 'string.to_upper("a")'), path)
        self.assertLess(peak_bytes(self.alloy.child.pid) - self.resting_bytes, 700 * MIB)
        self.assertEqual(self.alloy.stop(), 0)

    def send(self, path, body):
        connection = socket.create_connection(("127.0.0.1", self.alloy.port), 120 * BUSY)
        self.addCleanup(connection.close)
        connection.sendall(f"POST {path} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        return connection

    def test_every_route_has_a_case(self):
        paths = eventually(lambda: re.search(r'msg="serving routes".* paths="([^"]*)"', self.alloy.log()))[1].split()
        self.assertLessEqual({*EVALUATING_ROUTES, *SELECTOR_ROUTES, *OWNER_ROUTES}, set(paths))
        self.assertEqual([path for path in paths if path not in (*EVALUATING_ROUTES, *SELECTOR_ROUTES, *OWNER_ROUTES, "/graphql")
                          and not re.fullmatch(OTHER_ROUTES, path, re.X)], [])

    def test_every_flag_that_adds_routes_is_on(self):
        usage = subprocess.run([ALLOY, "run", "--help"], capture_output=True, text=True, check=True).stdout
        self.assertEqual(sorted(set(re.findall(r"--server\.http\.enable-[\w-]+", usage))), ROUTE_FLAGS)

    def test_graphql_refuses_a_query_that_multiplies(self):
        steps = "".join(f"fragment f{i} on __Type {{ a: ofType {{ ...f{i + 1} }} b: ofType {{ ...f{i + 1} }} }}" for i in range(200))
        for query in ("{ __schema { types { ...f0 } } }" + steps + "fragment f200 on __Type { name }",
                      listed(1600, "query q#{...A}") + "fragment A on Query{%s}" % listed(1600, "...f# ") + listed(1600, "fragment f# on Query{__typename}"),
                      "{" + "alloy { version } " * 10_000 + "}", "{a" * 50_000):
            request = urllib.request.Request(self.alloy.url("/graphql"), json.dumps({"query": query}).encode(),
                                             {"Content-Type": "application/json"})
            try:
                answer = json.load(urllib.request.urlopen(request, timeout=120 * BUSY))
            except urllib.error.HTTPError as refused:
                answer = json.load(refused)
            self.assertRegex(answer["errors"][0]["message"], "more than|too |deeper|exceeded")
        self.assert_unharmed()

    def test_graphql_pays_for_comparing_arguments(self):
        field = "{description(x:{%s})}" % " ".join(f"m{i}:1" for i in range(12_000))
        query = "{%s}" % "".join(f"a{i}:__schema{{...A ...B}}" for i in range(1500)) + "".join(f"fragment {name} on __Schema{field}" for name in "AB")
        resource.prlimit(self.alloy.child.pid, resource.RLIMIT_CPU, (20, 20))
        request = urllib.request.Request(self.alloy.url("/graphql"), json.dumps({"query": query}).encode(), {"Content-Type": "application/json"})
        with self.assertRaises(urllib.error.HTTPError) as refused:
            urllib.request.urlopen(request, timeout=120 * BUSY)
        self.assertIn("too many fields of the same name", refused.exception.read().decode())

    def test_a_search_has_few_words(self):
        for path in ("components", "targets", "discovery", "refused"):
            self.assertIn("32 words", self.ask(f"/api/v1/{path}?q=" + "a+" * 40))

    def test_a_client_that_has_closed_its_side_gets_its_page(self):
        connection = socket.create_connection(("127.0.0.1", self.alloy.port), 120 * BUSY)
        self.addCleanup(connection.close)
        # The cork makes the request and its end arrive together.
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        connection.sendall(b"GET /api/v1/discovery HTTP/1.0\r\n\r\n")
        connection.shutdown(socket.SHUT_WR)
        self.assertIn(" 200 ", connection.makefile().readline())

    def test_every_function_has_a_case(self):
        functions = re.findall(r"^\| `([\w.]+)\(", (TOP / "docs/reference/functions.md").read_text(), re.M)
        self.assertEqual(sorted(functions), sorted(CALLS))

    def test_every_function_is_answered_at_its_largest(self):
        for name, call in CALLS.items():
            for path in EVALUATING_ROUTES if call else ():
                with self.subTest(name, path=path):
                    answer = self.evaluate(path, with_large_arguments(call, 'to_string({} == null)'))
                    if '"error"' in answer:
                        self.assertRegex(answer, LIMIT)
        self.assert_unharmed()

    def test_every_function_pays_for_its_work(self):
        # The 900 rounds themselves cost a hundredth of the budget, and the results aren't kept.
        for name, call in CALLS.items():
            if call:
                with self.subTest(name):
                    rounds = with_large_arguments(call, "[for round in range(900) : {} == null]")
                    self.assertRegex(self.evaluate("/api/v1/relabel/try", rounds), LIMIT)
        self.assert_unharmed()

    def test_too_much_is_refused_with_the_limit(self):
        for path in EVALUATING_ROUTES:
            for expression in (*TOO_LARGE, ENDLESS):
                with self.subTest(expression[:60], path=path):
                    self.assertRegex(self.evaluate(path, expression), LIMIT)
        self.assert_unharmed()

    def test_mistakes_are_charged(self):
        uses = "".join(f'd "x{i}" {{}}\n' for i in range(4000))
        for arguments in ("".join(f'argument "a{i}" {{}}\n' for i in range(4000)), 'argument "%s" {}\n' % ("a" * 300_000)):
            text = f'declare "d" {{\n{arguments}}}\n{uses}'
            self.assertIn("missing required attribute", self.ask("/api/v1/configuration/check", text))
            self.assertRegex(self.ask("/-/reload/plan", plan_of(text)), LIMIT)
        self.assert_unharmed()

    def test_long_lists_within_an_argument_take_linear_time(self):
        def joined(form, separator=""):
            return f"string.join([for i in range(100000) : string.format({json.dumps(form)}, i)], {json.dumps(separator)})"
        process = 'loki.process "p" {\nforward_to = []\n%s\n}'
        members = joined('"a%d": 1', ",")
        resource.prlimit(self.alloy.child.pid, resource.RLIMIT_CPU, (15, 15))
        for text in (process % "stage.pattern { pattern = %s }" % joined("<a%d> "),
                     process % "stage.regex { expression = %s }" % joined("(?P<a%d>)"),
                     'otelcol.processor.transform "t" {\nstatements { log = ["set(log.body, {" + %s + "})"] }\noutput { }\n}' % members,
                     'otelcol.receiver.filelog "f" {\ninclude = ["a"]\noperators = [for i in range(30000) : {type = "noop"}]\noutput { }\n}'):
            self.assertIn('"diagnostics"', self.ask("/api/v1/configuration/check", text))
        unclosed = process % 'stage.regex { expression = string.join([for i in range(1000) : "%s"], "") }' % ("[[:a" * 100)
        self.assertRegex(self.ask("/api/v1/configuration/check", unclosed), LIMIT)
        for directive in ("%%TAG !k%d! a\n", "\u0085%%TAG !k%d! a"):
            directives = "encoding.from_yaml(%s)" % joined(directive)
            self.assertIn("directives have more than 1 KiB", self.evaluate("/api/v1/configuration/check", directives))

    def test_no_part_of_a_text_is_read_again_for_each_other_part(self):
        for name, text in PRODUCTS.items():
            for path, body in (("/api/v1/configuration/check", text), ("/-/reload/plan", plan_of(text))):
                with self.subTest(name, path=path):
                    allow_seconds(self.alloy.child.pid, 15)
                    self.ask(path, body)
        allow_seconds(self.alloy.child.pid, 15)
        many = {"rules": 'rule {\nsource_labels = range(200000)\naction = "drop"\n}', "labels": {str(100_000 + i): "a" for i in range(75_000)}}
        self.assertIn('"error"', self.ask("/api/v1/relabel/try", json.dumps(many, separators=",:")))
        self.ask("/api/v1/cost/savings", json.dumps({"files": [{"name": "a.json", "text": "{" + '"filters":0,' * 200_000 + '"a":0}'}]}))
        self.assert_unharmed()

    def test_a_list_that_is_read_on_demand_may_spend_the_budget_at_any_element(self):
        element = json.dumps({"k": "x" * 10_000})
        objects = 'encoding.from_json("[" + string.join([for i in range(10) : `%s`], ",") + "]")' % element
        for waste in range(0, 3000, 250):
            rounds = f'[length([for w in range({waste}) : w]), [for r in range(99999) : array.combine_maps(l, l, ["absent"])]]'
            self.assertRegex(self.evaluate("/api/v1/relabel/try", given(rounds, l=objects)), LIMIT)
        self.assert_unharmed()

    def test_the_json_of_a_request_is_charged(self):
        values = "[" + "0," * 2_000_000 + "0]"
        for path, body in (("/-/reload/plan", '{"files":%s}' % values), ("/api/v1/cost/savings", values)):
            self.assertRegex(self.ask(path, body), LIMIT)
        self.assertLess(peak_bytes(self.alloy.child.pid) - self.resting_bytes, 100 * MIB)

    def test_jmespath_cannot_multiply_a_line(self):
        for step in ("to_string([@])", "[@,@][]"):
            self.assertIn('"error"', self.ask("/api/v1/logs/try", stages(
                'stage.json { expressions = {x = "%s"} }' % "|".join([step] * 40), '{"a":"b"}')))
        self.assert_unharmed()

    def test_jmespath_may_join_fields_but_not_multiply_them(self):
        joining = 'stage.json { expressions = {x = "join(a, l)"} }'
        self.assertIn('"x":"b-c"', self.ask("/api/v1/logs/try", stages(joining, '{"a":"-","l":["b","c"]}')))
        large = json.dumps({"a": "-" * 30_000, "l": [""] * 5_000})
        self.assertRegex(self.ask("/api/v1/logs/try", stages(joining, large)), '"unmatched":true|too much to try')
        self.assertLess(peak_bytes(self.alloy.child.pid) - self.resting_bytes, 120 * MIB)

    def test_no_stage_copies_a_line_for_each_of_its_settings(self):
        names = '{for i in range(500) : "n" + to_string(i) => "a"}'
        for blocks, line in (
                ('stage.truncate {\nrule {\nsource_type = "extracted"\nlimit = "250001B"\nsuffix = string.format("%250000s", "")\n}\n}',
                 " ".join(f"k{i}=vv" for i in range(3000))),
                ('stage.json { expressions = %s }' % names, json.dumps({"a": ["<" * 60_000]}))):
            self.assertIn("too much to try", self.ask("/api/v1/logs/try", stages('stage.logfmt { regex = "^k" }\n' + blocks, line)))
        literal = "stage.json { expressions = {o = `l[*].['%s']`} }" % ("a" * 30_000)
        self.assertIn('"unmatched":true', self.ask("/api/v1/logs/try", stages(literal, json.dumps({"l": [1] * 30_000}))))
        self.assertLess(peak_bytes(self.alloy.child.pid) - self.resting_bytes, 120 * MIB)

    def test_mistakes_show_no_secret(self):
        for password in ("hunter2", "hunter2/hunter2", "hunter2#hunter2", "hunter2?hunter2"):
            text = 'loki.write "w" {\nendpoint {\nurl = "http://u:%s@127.0.0.1:x/"\nbearer_token = "hunter2"\n}\n}\n' % password
            for answer in (self.ask("/-/reload/plan", plan_of(text)), self.alloy.reload(text)[1], self.alloy.log()):
                self.assertIn("127.0.0.1:x", answer)
                self.assertNotIn("hunter2", answer)

    def test_eval_refuses_too_much_with_the_limit(self):
        for flags in ([], [f"--endpoint={self.alloy.url('')}"]):
            for expression in (*TOO_LARGE, ENDLESS):
                done = subprocess.run([ALLOY, "eval", *flags, expression], capture_output=True, text=True, timeout=300 * BUSY)
                self.assertRegex(done.stderr, LIMIT)
        self.assert_unharmed()

    def test_the_patterns_of_a_request_share_its_budget(self):
        regexes = "".join("stage.regex { expression = `\\pL{1000}\\pL{1000}%d` }\n" % i for i in range(90))
        drops = "".join('rule {\naction = "drop"\nregex = `\\pL{400}%d`\n}\n' % i for i in range(300))
        generated = 'dynamic "rule" {\nfor_each = range(150)\ncontent { regex = `\\pL{400}` + to_string(rule.key) }\n}'
        relabel = 'loki.relabel "r" {\nforward_to = []\n%s}' % drops
        module = {"prober": "http", "http": {"fail_if_body_matches_regexp": [f"\\pL{{400}}{i}" for i in range(100)]}}
        blackbox = 'prometheus.exporter.blackbox "b" {\nconfig = `%s`\n}' % json.dumps({"modules": {"m": module}})
        slow = "(?P<a>(a?){1000}a{1000})b"
        matchers = urllib.parse.quote("{" + ",".join(f'a=~"\\\\pL{{400}}{i}"' for i in range(90)) + "}")
        for path, body in [("/api/v1/logs/try", stages(regexes)),
                           ("/api/v1/logs/try", stages("stage.regex { expression = `%s` }" % slow, "a" * 500_000)),
                           ("/api/v1/relabel/try", rules(drops)),
                           ("/api/v1/relabel/try", rules(generated)),
                           ("/api/v1/configuration/check", relabel),
                           ("/api/v1/configuration/check", blackbox),
                           ("/-/reload/plan", plan_of(relabel)),
                           ("/api/v1/cost/savings", json.dumps([{"expr": urllib.parse.unquote(matchers)}] * 20)),
                           ("/api/v1/cost/savings", json.dumps([{"expr": "a+" * 30_000 + "a"}] * 100)),
                           *((f"{path}?by=a&match={matchers}", None) for path in SELECTOR_ROUTES)]:
            with self.subTest((body or "")[:60], path=path[:30]):
                self.assertRegex(self.ask(path, body), LIMIT)
        many = urllib.parse.quote("{" + ",".join(['a="b"'] * 101) + "}")
        self.assertIn("100 matchers at most", self.ask("/api/v1/cost?match=" + many))
        self.assert_unharmed()

    def test_no_route_tells_anything_about_the_machine(self):
        for path in EVALUATING_ROUTES:
            for name in ("constants.hostname", '(constants).hostname', 'sys.env("PATH")', 'env("PATH")'):
                scrape = 'prometheus.scrape "s" {\ntargets = []\nforward_to = []\nscrape_interval = "<" + %s\n}' % name
                body = {"check": scrape, "plan": plan_of(scrape)}.get(path.split("/")[-1])
                answer = self.ask(path, body or EVALUATING_ROUTES[path](name))
                with self.subTest(name, path=path):
                    self.assertNotIn("invalid duration", answer)
                    self.assertEqual('"error"' in answer, body is None, answer)

    def test_no_route_tells_which_folders_or_profiles_exist(self):
        text = ('otelcol.storage.file "s" {\ndirectory = "/dev/null"\n}\n'
                'discovery.ec2 "e" {\nprofile = "none-of-this-name"\n}\n')
        for path, body in (("/api/v1/configuration/check", text), ("/-/reload/plan", plan_of(text))):
            self.assertNotIn('"error"', self.ask(path, body))

    def test_ordinary_texts_fit(self):
        resource.prlimit(self.alloy.child.pid, resource.RLIMIT_CPU, (5, 5))
        self.assertNotIn('"error"', self.evaluate("/api/v1/configuration/check", '"a" + ' * 300_000 + '"a"'))
        generated = 'dynamic "stage.cri" {\nfor_each = [1]\ncontent { }\n}'
        self.assertEqual(json.loads(self.ask("/api/v1/logs/try", stages(generated)))["stages"], ["cri"])
        self.assertIn('[for a in [sys.env(\\"A\\")] : a]', self.evaluate("/-/reload/plan", '[for a in [sys.env("A")] : a]'))

    def test_work_stops_when_the_client_leaves(self):
        for path, body in EVALUATING_ROUTES.items():
            connections = [self.send(path, body(ENDLESS)) for _ in range(30)]
            for connection in connections:
                connection.shutdown(socket.SHUT_WR)
            self.assertIn("the evaluation was stopped", "".join(c.makefile().read() for c in connections), path)
        self.assert_unharmed()

    def test_work_stops_when_the_program_ends(self):
        path = "/-/reload/plan"
        connections = [self.send(path, EVALUATING_ROUTES[path](ENDLESS)) for _ in range(30)]
        self.assertNotIn('"error"', self.evaluate("/api/v1/relabel/try", '"a"'))
        self.assertEqual(self.alloy.stop(), 0)
        self.assertIn("the evaluation was stopped", "".join(c.makefile().read() for c in connections))


class Sources(unittest.TestCase):

    def test_only_compile_pattern_compiles_the_pattern_of_a_user(self):
        # A `static const RE2` is a constant of our own, and the rules for user agents are built in.
        construction = re.compile(r'^(?!.*static const )[^/"\n]*\bRE2(>?\(| \w+[({]|::Set)', re.M)
        found = [path.name for path in (TOP / "src").rglob("*") if path.suffix in (".cc", ".h")
                 and not path.name.endswith("_test.cc") and construction.search(path.read_text())]
        self.assertEqual(sorted(found), ["compile_pattern.cc", "user_agent.cc"])

    def test_a_stored_destination_is_only_shown_through_the_mask(self):
        found = [path.name for path in (TOP / "src").rglob("*.cc")
                 if not path.name.endswith("_test.cc") and "describe_reader(" in path.read_text()]
        self.assertEqual(found, ["destination.cc"])


class Commands(Story):

    def command(self, *arguments):
        done = subprocess.run([ALLOY, *arguments], cwd=self.folder, capture_output=True, text=True, timeout=300 * BUSY)
        return done.returncode, done.stdout + done.stderr

    def commands_of(self, *command):
        listed = re.search(r"Available Commands:\n((?:  .*\n)+)", self.command(*command, "--help")[1])[1]
        return set(re.findall(r"^  (\S+)", listed, re.M))

    def test_every_command_has_a_case(self):
        self.assertEqual(self.commands_of(), {*LOADING_COMMANDS, *OTHER_COMMANDS})
        self.assertEqual({f"{tool} {name}" for tool in self.commands_of("tools") for name in self.commands_of("tools", tool)}, TOOLS)

    def test_tools_refuse_too_much_with_the_limit(self):
        writer = 'prometheus.remote_write "a" {\nendpoint { url = "http://127.0.0.1:%d/" }\n}\n' % free_port()
        alloy = self.enter(Alloy(self.folder, writer + '''prometheus.scrape "a" {
          targets = [{__address__ = "127.0.0.1:%d"}]
          scrape_interval = "100ms"
          scrape_timeout = "100ms"
          forward_to = [prometheus.remote_write.a.receiver]
        }''' % free_port()))
        eventually(lambda: alloy.metric_sum("prometheus_forwarded_samples_total") > 0)
        self.assertEqual(alloy.stop(), 0)
        (self.folder / "a.alloy").write_text(writer.replace("endpoint", "external_labels = {a = %s}\nendpoint" % TOO_LARGE[0]))
        selector = "{%s}" % ",".join(r'a=~"\\pL{400}%d"' % i for i in range(400))
        for arguments in (["prometheus.remote_write", "sample-stats", "--selector", selector, "storage/prometheus.remote_write.a"],
                          ["storage", "send", "--storage.path=storage", "--through=prometheus.remote_write.a",
                           "prometheus.remote_write.a", "a.alloy"]):
            with self.subTest(arguments[1]):
                status, output = self.command("tools", *arguments)
                self.assertEqual(status, 1)
                self.assertRegex(output, LIMIT)

    def test_commands_refuse_too_much_with_the_limit(self):
        for expression in TOO_LARGE[:3]:
            (self.folder / "a.alloy").write_text("locals {\na = %s\n}\n" % expression)
            (self.folder / "b.test.alloy").write_text(file_of_tests(expression))
            for arguments in (*([name, *flags, "a.alloy"] for name, flags in LOADING_COMMANDS.items()),
                              ["test", "b.test.alloy"]):
                with self.subTest(expression[:60], command=arguments[0]):
                    status, output = self.command(*arguments)
                    self.assertEqual(status, 2 if arguments[0] == "test" else 1)
                    self.assertRegex(output, LIMIT)

    def test_countless_mistakes_or_open_references_take_linear_time(self):
        # With quadratic time, each would take far longer than a command may here.
        (self.folder / "a.alloy").write_text("locals { a = [" + 'env("a"),' * 500_000 + "] }")
        self.assertEqual(self.command("validate", "--strict", "a.alloy")[0], 1)
        (self.folder / "a.yaml").write_text('a: "' + "${" * 1_000_000 + '}"')
        self.assertEqual(self.command("otel", "validate", "--config=a.yaml")[0], 1)
        (self.folder / "a.yaml").write_text("".join(f"{'ab'[i % 2]}::c::k{i}: 1\n" for i in range(300_000)))
        self.assertEqual(self.command("otel", "validate", "--config=a.yaml")[0], 1)

    def test_countless_imports_that_fail_in_a_trial_take_linear_time(self):
        use = 'import.string "m#" { content = `declare "d" {\nlocals { a = 1 + [] }\n}` }\nm#.d "x" { }\n'
        (self.folder / "a.alloy").write_text("".join(use.replace("#", f"{i:05}") for i in range(15_000)))
        done = subprocess.run(["prlimit", "--cpu=15", ALLOY, "validate", "--strict", "a.alloy"], cwd=self.folder, capture_output=True,
                              text=True, timeout=300 * BUSY)
        self.assertEqual(done.returncode, 1)
        self.assertIn("in the imported text", done.stderr)

    def test_countless_pipelines_with_countless_components_are_refused(self):
        pipelines = {f"logs/{i}": {"receivers": [f"forward/{i}"], "exporters": [f"forward/{i + 1}"]} for i in range(12_000)}
        (self.folder / "c.yaml").write_text(json.dumps({"connectors": {f"forward/{i}": None for i in range(12_001)}, "service": {"pipelines": pipelines}}))
        for arguments in (["otel", "validate", "--config=c.yaml"], ["convert", "-f", "otel", "c.yaml"], ["convert", "-f", "otelcol", "c.yaml"]):
            status, output = self.command(*arguments)
            self.assertEqual(status, 1)
            self.assertIn("12000 pipelines times 12001 components are more than", output)

    def test_a_translation_pays_for_its_patterns(self):
        jobs = {"scrape_configs": [{"job_name": "a", "relabel_configs": [{"action": "labeldrop", "regex": r"\pL{1000}" * 30_000}]}]}
        collector = {"receivers": {"prometheus": {"config": jobs}}, "exporters": {"nop": {}},
                     "service": {"pipelines": {"metrics": {"receivers": ["prometheus"], "exporters": ["nop"]}}}}
        for config, arguments in ((jobs, ["convert", "-f", "prometheus", "c.yaml"]), (collector, ["otel", "validate", "--config=c.yaml"])):
            (self.folder / "c.yaml").write_text(json.dumps(config))
            status, output = self.command(*arguments)
            self.assertEqual(status, 1)
            self.assertRegex(output, LIMIT)

    def test_a_translation_pays_for_what_it_copies_into_each_job(self):
        urls = [{"url": f"http://a/{i}/" + "x" * 2000, "name": f"n{i}"} for i in range(300)]
        static = {"metrics": {"wal_directory": "w", "global": {"remote_write": urls}, "configs": [{"name": f"c{i}"} for i in range(300)]}}
        jobs = [{"job_name": f"j{i}", "static_configs": [{"labels": {"__path__": "a"}}]} for i in range(2000)]
        promtail = {"clients": [{"url": "http://a"}] * 2000, "scrape_configs": jobs}
        for kind, config in (("static", static), ("promtail", promtail)):
            (self.folder / "c.yaml").write_text(json.dumps(config))
            status, output = self.command("convert", "-f", kind, "c.yaml")
            self.assertEqual(status, 1)
            self.assertRegex(output, LIMIT)

    def test_a_reload_whose_translation_outgrows_the_memory_limit_is_refused(self):
        def collector(protocols, jobs):
            config = {"global": {"scrape_protocols": ["PrometheusProto"] * protocols}, "scrape_configs": [{"job_name": f"j{i}"} for i in range(jobs)]}
            return json.dumps({"receivers": {"prometheus": {"config": config}}, "exporters": {"nop": {}},
                               "service": {"telemetry": {"metrics": {"level": "none"}},
                                           "pipelines": {"metrics": {"receivers": ["prometheus"], "exporters": ["nop"]}}}})
        alloy = self.enter(Alloy(self.folder, collector(1, 1), ["--config.format=otel", "--stability.level=experimental"],
                                 wrap=["env", "GOMEMLIMIT=256MiB"]))
        status, answer = alloy.reload(collector(20_000, 3000))
        self.assertEqual(status, 400)
        self.assertRegex(answer, r"translating the configuration: .* more than 2\d\d MiB")
        self.assertLess(peak_bytes(alloy.child.pid), 450 * MIB)

    def test_modules_that_multiply_are_refused_with_the_limit(self):
        nested = 'declare "m0" {\nlocals { a = 1 }\n}\nm20 "a" { }\n' + "".join(
            f'declare "m{i + 1}" {{\n' + "".join(f'm{i} "{label}" {{ }}\n' for label in "abcd") + "}\n" for i in range(20))
        each = 'foreach "f" {\ncollection = range(3000)\nvar = "v"\ntemplate {\n%s}\n}\n'
        for text in (nested, each % (each % "locals { a = 1 }\n")):
            (self.folder / "a.alloy").write_text(text)
            status, output = self.command("validate", "--strict", "--stability.level=experimental", "a.alloy")
            self.assertEqual(status, 1)
            self.assertIn("the modules have more than 1000000 blocks", output)

    def test_strict_validation_has_one_budget_for_the_texts_of_all_imports(self):
        # Only texts without functions are evaluated before the trial.
        loops = given(nested(5, "[for a in l : ", "1 if false", "]"), l=[1] * 100)
        endless = "".join(f'import.string "m{i}" {{ content = {loops} }}\n' for i in range(2000))
        halves = 'import.string "m" { content = [for p in [[', ']] : p[0] + "\\x60" + p[0] + "\\x60,\\x60" + p[1] + "\\x60" + p[1]][0] }'
        (self.folder / "a.alloy").write_text(f'import.string "outer" {{ content = `{endless}` }}')
        status, output = self.command("validate", "--strict", "a.alloy")
        self.assertEqual(status, 1)
        self.assertIn("more than 200000000 steps", output)
        # This text imports itself.
        (self.folder / "a.alloy").write_text("{0}`{0}`,`{1}`{1}".format(*halves))
        self.assertIn(self.command("validate", "--strict", "a.alloy")[0], (0, 1))

    def test_the_blocks_of_a_load_share_a_limit(self):
        (self.folder / "a.alloy").write_text("locals {\n" + "".join(
            f'a{i} = string.format("%999999d", {i})\n' for i in range(700)) + "}\n")
        status, output = self.command("lock", "a.alloy")
        self.assertEqual(status, 1)
        self.assertRegex(output, LIMIT)

    def test_the_blocks_that_a_change_reaches_share_a_limit(self):
        (self.folder / "format").write_text("%d")
        alloy = self.enter(Alloy(self.folder, f'local.file "f" {{ filename = "{self.folder}/format" }}\nlocals {{\n' + "".join(
            f"a{i} = string.format(convert.nonsensitive(local.file.f.content), {i})\n" for i in range(800)) + "}\n"))
        (self.folder / "next").write_text("%999999d")
        (self.folder / "next").rename(self.folder / "format")
        eventually(lambda: re.search(LIMIT, alloy.log()), 120, "the refusal")

    def test_json_path_gives_all_matches_or_names_the_limit(self):
        matches = 'length(json_path("[[[[[[1]]]]]]", "$%s"))'
        sixteen = "[" + ",".join("0" * 16) + "]"
        self.assertEqual(self.command("eval", matches % (sixteen * 5)), (0, f"{16 ** 5}\n"))
        status, output = self.command("eval", matches % (sixteen * 6))
        self.assertEqual(status, 1)
        self.assertRegex(output, LIMIT)

    def test_formatting_refuses_to_multiply_blanks(self):
        deep = "a = " + "[\n" * 300 + "1,\n" * 100_000 + "],\n" * 299 + "]\n"
        wide = "a" * 10_000 + " = 1\n" + "b = 1\n" * 3000
        for text in (deep, wide):
            (self.folder / "a.alloy").write_text(text)
            status, output = self.command("fmt", "a.alloy")
            self.assertEqual(status, 1)
            self.assertIn("a.alloy:1:1: indenting and aligning this file takes more than 8 MiB", output)
        (self.folder / "a.alloy").write_text("a = {" + "b = 1, " * 500_000 + "b = 1}\n")
        self.assertEqual(self.command("fmt", "--test", "a.alloy"), (0, ""))

    def test_the_language_server_refuses_too_much_and_goes_on(self):
        with Editor() as editor:
            resting_bytes = peak_bytes(editor.server.pid)
            for i, expression in enumerate((*TOO_LARGE, ENDLESS)):
                for name, text in (("a.alloy", configuration(expression)), ("a.test.alloy", file_of_tests(expression)),
                                   ("b.alloy", 'import.file "m" {\nfilename = %s\n}' % expression)):
                    with self.subTest(expression[:60], name=name):
                        found = editor.diagnostics(self.folder / f"{i}{name}" / name, text)
                        self.assertRegex(json.dumps(found), LIMIT)
                        for limit in (each for each in found if re.search(LIMIT, each["message"])):
                            self.assertIn("`alloy validate` goes further", limit["message"])
            self.assertEqual(editor.diagnostics(self.folder / "c.alloy", "logging { }"), [])
            self.assertLess(peak_bytes(editor.server.pid) - resting_bytes, 300 * MIB)

    def test_the_language_server_reads_no_part_again_for_each_other_part(self):
        for i, (name, text) in enumerate(PRODUCTS.items()):
            with self.subTest(name), Editor() as editor:
                allow_seconds(editor.server.pid, 30)
                path = self.folder / str(i) / "a.alloy"
                editor.diagnostics(path, text)
                for method in ("hover", "documentHighlight"):
                    editor.ask(f"textDocument/{method}", textDocument={"uri": path.as_uri()}, position={"line": 1, "character": 0})

    def test_the_language_server_replaces_all_in_a_large_file(self):
        path, lines = self.folder / "a.alloy", 50_000
        for order in (range(lines), reversed(range(lines))):
            with Editor() as editor:
                allow_seconds(editor.server.pid, 20)
                self.assertTrue(editor.diagnostics(path, "?? a comment\r\n" * lines))
                changes = [{"range": {"start": {"line": i, "character": 0}, "end": {"line": i, "character": 2}}, "text": "///"} for i in order]
                editor.send({"method": "textDocument/didChange",
                             "params": {"textDocument": {"uri": path.as_uri(), "version": 2}, "contentChanges": changes}})
                self.assertEqual(editor.hear()["params"]["diagnostics"], [])

    def test_the_language_server_keeps_only_so_many_files(self):
        with Editor() as editor:
            for folder in (self.folder / str(i) for i in range(12)):
                folder.mkdir()
                (folder / "large.alloy").write_text("locals {\na = [" + "1," * 1_000_000 + "]\n}\n")
                self.assertEqual(editor.diagnostics(folder / "a.alloy", "logging { }"), [])
            self.assertLess(peak_bytes(editor.server.pid), 330 * MIB)

    def test_the_language_server_proposes_only_so_many_imported_components(self):
        (self.folder / "m").write_text("".join(f'declare "d{i}" {{ }}\n' for i in range(1000)))
        path = self.folder / "a.alloy"
        with Editor() as editor:
            editor.diagnostics(path, "".join(f'\nimport.file "m{i}" {{ filename = "{self.folder}/m" }}' for i in range(500)))
            answer = editor.ask("textDocument/completion", textDocument={"uri": path.as_uri()}, position={"line": 0, "character": 0})
            self.assertIn(len(answer["result"]["items"]), range(10_000, 150_000))

    def test_a_component_stops_compiling_when_the_program_ends(self):
        alloy = self.enter(Alloy(self.folder, "logging {}"))
        alloy.config_path.write_text("""loki.process "a" {
            forward_to = []
            dynamic "stage.regex" {
                for_each = range(5000)
                iterator = "each"
                content { expression = `(?P<a>\\pL{200})` + to_string(each.key) }
            }
        }""")
        before = alloy.metric_sum("process_resident_memory_bytes")
        alloy.child.send_signal(signal.SIGHUP)
        eventually(lambda: alloy.metric_sum("process_resident_memory_bytes") > before + 100 * MIB, what="the compilation")
        self.assertEqual(alloy.stop(), 0)
        self.assertIn("the program is stopping", alloy.log())

    def test_a_load_stops_when_the_program_ends(self):
        alloy = Alloy(self.folder, "locals {\n" + "".join(f"a{i} = {ENDLESS}\n" for i in range(500)) + "}")
        self.enter(alloy.start_only())
        eventually(lambda: socket.create_connection(("127.0.0.1", alloy.port)).close() is None)
        self.assertEqual(alloy.stop(), 0)

    def test_a_load_stops_amid_the_patterns_of_its_rules(self):
        rules = "".join(f"rule {{ regex = `\\pL{{400}}{i}` }}\n" for i in range(600))
        alloy = Alloy(self.folder, f'discovery.relabel "r" {{\ntargets = []\n{rules}}}\n')
        self.enter(alloy.start_only())
        eventually(lambda: socket.create_connection(("127.0.0.1", alloy.port)).close() is None)
        self.assertEqual(alloy.stop(), 0)


if __name__ == "__main__":
    unittest.main()

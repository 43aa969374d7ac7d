"""Walks every setting and default of the Collector 0.158. It has printed settings.txt for the types in main.go, and
settings_from_sources.txt has all others.

Each setting must change the translation or be reported, and writing out its default must change nothing.
settings_differences.txt has all exceptions. With OTELCOL and RECORD=1, settings.txt is printed anew."""
import collections
import functools
import json
import os
import re
import subprocess
import unittest
from fnmatch import fnmatchcase

from programs import HERE, peers

TABLE = HERE / "settings.txt"
COMPONENTS = HERE.parents[2] / "src/components/otelcol"
SIGNALS = {"logs": "awscloudwatch cloudflare elasticsearch faro file_log fluent_forward k8s_events k8s_objects "
                   "opensearch syslog tcp_log",
           "traces": "gen_ai_normalizer jaeger zipkin probabilistic_sampler solace span tail_sampling"}
AMONG_PIPELINES = {"routing", "failover"}
SAMPLES = {"duration": "77s", "int": 77, "float": 0.77, "string": "sample", "interface": "sample", "struct": {}}
# The keys of these two are patterns for "TYPE PATH". The first one that matches applies.
SPECIAL_SAMPLES = {
    "*/authenticator": "oauth2client", "* additional_auth": "oauth2client", "*_token_source": "oauth2client",
    "*/expressions": ["true"], "*/keys_expression": "nil", "*[ /]storage": "file_storage",
    "* translation_strategy": "NoTranslation", "prometheus_remote_write include_metadata_keys": ["X-Scope-OrgID"],
    "filter */match_type": "strict", "filter */severity_number/min": "WARN", "file_log max_log_size_behavior": "truncate",
    "file_log on_truncate": "read_new", "http_check */compression": "gzip",
    "* k8s_leader_elector": "k8s_leader_elector", "routing *pipelines": ["traces/b"], "routing */statement": "route() where false",
    "failover priority_levels": [["traces/b"]], "elasticsearch cloudid": "a:YSRiJGM=", "* */aggregation_strategy": "max",
    "prometheus */scrape_protocols": ["PrometheusProto"], "prometheus */body_size_limit": "77MB",
    "prometheus */scrape_timeout": "7s", "prometheus */m??_version": "TLS12",
}
# Some settings only count beside others: at the top, or in their own map.
NEEDED = {
    "prometheus_remote_write *": {"endpoint": "http://a"},
    "prometheus */oauth2/*": {"config": {"scrape_configs": [
        {"job_name": "a", "oauth2": {"client_id": "a", "client_secret": "a", "token_url": "a"}}]}},
    **dict.fromkeys(["prometheus config/*/*", "prometheus scrape_on_shutdown"], {"config": {"scrape_configs": [{"job_name": "a"}]}}),
    "routing *": {"table": [{"pipelines": ["traces/a"]}]}, "failover *": {"priority_levels": [["traces/a"]]},
    "awss3 *": {"s3downloader": {"s3_bucket": "a"}}, "datadog api/*": {"api": {"key": "a"}},
    "faro endpoint": {}, "faro *": {"endpoint": "a:1"},
}
NEIGHBOURS = {
    "filter *[ /_]attributes/[[]]/*": {"key": "a"}, "filter */resources/[[]]/*": {"key": "a"},
    "filter */libraries/[[]]/*": {"name": "a"}, "filter */severity_number/*": {"min": "INFO"},
    "datadog intake/proxy/*": {"key": "a"}, "jaeger_remote_sampling source/reload_interval": {"file": "a"},
    "prometheus *relabel_configs/*": {"target_label": "a"}, "prometheus */static_configs/*": {"targets": ["a"]},
    "load_balancing routing_attributes": {"routing_key": "attributes"},
    "splunk_hec ack/path": {"extension": "ack"},
    "kafka record_headers/*": {"name": "a", "value": "a"},
    "resource */converted_type": {"key": "a", "action": "convert"}, "resource */pattern": {"key": "a", "action": "hash"},
    "resource *": {"key": "a", "action": "insert", "default_value": "a"},
}
CHOICES_OF_FILTER = {"spans": "span_names", "metrics": "metric_names", "logs": "bodies"}
LACKS = re.compile("no counterpart|not found in type|not support|cannot unmarshal|has no effect")
Outcome = collections.namedtuple("Outcome", "text warnings errors")


def read_table():
    """Returns the kind and default of each path, for each section and type."""
    table, settings = {}, {}
    for line in (TABLE.read_text() + (HERE / "settings_from_sources.txt").read_text()).splitlines():
        if line.startswith(" "):
            path, kind, default = line.split(maxsplit=2)
            if not kind.startswith("@"):
                settings[path] = kind, json.loads(default)
                continue
            group, defaults = table["group", kind[1:]], json.loads(default)
            assert defaults.keys() <= group.keys(), line
            settings |= {f"{path}/{inner}".removeprefix("./"): (kind, defaults.get(inner, usual))
                         for inner, (kind, usual) in group.items()}
        elif line and not line.startswith("#"):
            settings = table.setdefault(tuple(line.removeprefix("removed ").split()), {})
    return {key: settings for key, settings in table.items() if key[0] != "group"}


def look_up(patterns, subject, otherwise):
    return next((value for pattern, value in patterns.items() if fnmatchcase(subject, pattern)), otherwise)


def usual_sample(kind):
    container, _, element = kind.partition(":")
    if not element:
        return SAMPLES[kind]
    return [usual_sample(element)] if container == "list" else {"sample": usual_sample(element)}


def merged(base, settings):
    if isinstance(base, dict) and isinstance(settings, dict):
        return base | {key: merged(base.get(key), value) for key, value in settings.items()}
    return [merged(base[0], *settings)] if isinstance(base, list) and len(settings) == 1 else settings


def settings_with(name, path, *value):
    """Returns settings that have the maps around the path, and the value if there is one."""
    *around, last = path.split("/")
    settings = look_up(NEIGHBOURS, f"{name} {path}", {}) | {last: each for each in value}
    for depth, key in reversed(list(enumerate(around))):
        if name == "filter" and depth == 1 and key in ("include", "exclude"):
            settings = {"match_type": "regexp", CHOICES_OF_FILTER[around[0]]: ["a"]} | settings
        settings = [settings] if key == "[]" else {"sample" if key == "*" else key: settings}
    return merged(look_up(NEEDED, f"{name} {path}", {}), settings)


def configuration(section, name, cases):
    """Gives each case its own component `NAME/cN`, on the line N."""
    signal = next((each for each, names in SIGNALS.items() if name in names.split()), "metrics")
    extensions = ["oauth2client", "file_storage", "k8s_leader_elector"]
    others = {"receivers": ["nop: {}"], "exporters": ["nop: {}", "debug: {}"],
              "extensions": [f"{each}: {{}}" for each in extensions]}
    lines = [f"{section}:"] + [f"  {name}/c{number}: {json.dumps(cases[number])}" if number in cases else ""
                               for number in range(2, max(cases) + 1)]
    lines += [f"  {each}" for each in others.pop(section, [])]
    lines += [f"{key}: {{{', '.join(entries)}}}" for key, entries in others.items()]
    ids, usual = [f"{name}/c{number}" for number in cases], {"receivers": ["nop"], "exporters": ["nop"]}
    behind = {"metrics": usual | {"receivers": ids}}
    if name in AMONG_PIPELINES:
        behind = {"traces/a": {"receivers": ids, "exporters": ["nop"]}, "traces/b": {"receivers": ids, "exporters": ["debug"]}}
    pipelines = {"extensions": {signal: usual}, "connectors": {"traces": usual | {"exporters": ids}, **behind}}
    return "\n".join([*lines, "service: " + json.dumps({
        "extensions": [*extensions, *(ids if section == "extensions" else [])],
        "pipelines": pipelines.get(section, {signal: usual | {section: ids}}),
        "telemetry": {"metrics": {"level": "none"}}})])


def translate(section, name, settings):
    """Returns an Outcome for each of the settings. Those with errors are taken out until the rest has a text."""
    cases = dict(enumerate(settings, 2))
    outcomes = {number: Outcome([], set(), set()) for number in cases}
    while cases:
        done = subprocess.run([peers.ALLOY, "convert", "-f", "otel", "-"], input=configuration(section, name, cases),
                              capture_output=True, text=True, timeout=60 * peers.BUSY, check=False)
        for line in done.stderr.removeprefix("Error: ").splitlines():
            found = re.search(r"(?:line |[/_]c)(\d+)\b", line)
            if found and int(found[1]) in cases and not line.startswith("(Info)") and "has no actions" not in line:
                outcome = outcomes[int(found[1])]
                (outcome.warnings if line.startswith("(Warning)") else outcome.errors).add(
                    re.sub(r"(line |[/_]c)\d+\b", "", line))
        if done.returncode == 0:
            break
        left = {number: each for number, each in cases.items() if not outcomes[number].errors}
        if len(left) == len(cases):
            # Some messages of a failed conversion name no line.
            if len(settings) == 1:
                return [Outcome([], set(), set(re.findall(r"\((?:Error|Critical)\).*", done.stderr)))]
            half = len(settings) // 2
            return translate(section, name, settings[:half]) + translate(section, name, settings[half:])
        cases = left
    for number, body in re.findall(r'(?ms)^\S+ "\w*_c(\d+)\w*" ({ }|{\n.*?^})$', done.stdout):
        outcomes[int(number)].text.append(re.sub(r"\S*(_c\d+\w*|exporter\.nop)\b\S*|\s", "", body))
    return list(outcomes.values())


def trials_of(name, path, kind, default):
    """Returns settings without this one, with a value that must make a difference, and with one that mustn't."""
    without = settings_with(name, path)
    if kind == "section":
        return [settings_with(name, path, each) for each in ({}, {"enabled": False}, {"enabled": True})]
    if kind == "switch" or (kind == "bool" and default is None):
        return [settings_with(name, path, each) for each in (False, True, False)]
    sample = not default if kind == "bool" else look_up(SPECIAL_SAMPLES, f"{name} {path}", usual_sample(kind))
    is_empty = default in (None, "", [], {})
    return [without, settings_with(name, path, sample), without if is_empty else settings_with(name, path, default)]


def fate_of(without, with_sample, with_default):
    if any(map(LACKS.search, with_sample.errors)):
        return "refused"
    if any(map(LACKS.search, with_sample.warnings)):
        return "left-out"
    if with_default != without:
        return "default"
    return "silent" if with_sample == without else "works"


def paths_to_try(settings):
    """All switches of a type share the code for whatever they have beside `enabled`, so the last one stands for them."""
    shared = re.compile(r"^(metrics|resource_attributes)/[^/]+/(?!enabled)")
    return list({shared.sub(r"\1/*/", path): path for path in settings}.values()) if len(settings) > 100 else list(settings)


def fates_of(section, name, settings):
    paths = paths_to_try(settings)
    # A longer list of messages would be cut off.
    for part in (paths[begin:begin + 100] for begin in range(0, len(paths), 100)):
        outcomes = iter(translate(section, name, [each for path in part for each in trials_of(name, path, *settings[path])]))
        for path, *three in zip(part, outcomes, outcomes, outcomes):
            yield path, fate_of(*three), three


def catalog_of(name, part):
    """Returns the source text that has the defaults of a type's switches."""
    if name == "resource_detection":
        detector = re.sub("k8s_api|k8snode", "kubernetes_node", part)
        toggles = (COMPONENTS / "processor/resourcedetection/toggles.h").read_text()
        return toggles.partition(f" {detector}_attributes")[2].partition(";")[0].replace(".group_manager", "_group_manager")
    return "".join(file.read_text() for file in COMPONENTS.glob("receiver/*/*catalog.*")
                   if file.parent.name.replace("_", "") == name.replace("_", ""))


def read_differences():
    """Returns the fate for each pattern of "SECTION/TYPE PATH"."""
    text = re.sub(r"(?m)^#.*", "", (HERE / "settings_differences.txt").read_text()).replace("\n ", " ")
    return {f"{owner} {path}": fate for fate, owner, *paths in filter(None, map(str.split, text.splitlines()))
            for path in paths}


class Settings(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if "RECORD" in os.environ:
            TABLE.write_bytes(subprocess.check_output([os.environ["OTELCOL"], "settings"]))

    def test_the_tables_have_each_type_and_no_other(self):
        listed, section = set(), None
        for line in subprocess.check_output([peers.ALLOY, "otel", "components"], text=True).splitlines():
            if not line.startswith(" "):
                section = line.rstrip(":")
            elif "- name: " in line:
                listed.add((section, line.split()[-1].replace("_", "")))
        self.assertEqual(listed, {(section, name.replace("_", "")) for section, name in read_table()})

    def test_each_switch_has_its_default(self):
        differences = read_differences()
        for (section, name), settings in read_table().items():
            catalog = functools.cache(functools.partial(catalog_of, name))
            for path, (kind, default) in settings.items():
                subject = f"{section}/{name} {path}"
                if kind != "switch" or default is None or look_up(differences, subject, None) == "refused":
                    continue
                with self.subTest(subject):
                    row = re.search(r'{"%s"((?:"[^"]*"|[^{}"])*)' % re.escape(path.split("/")[-2]), catalog(path.partition("/")[0]))
                    self.assertEqual(not re.search(r"\b(off|false)\b", re.sub('"[^"]*"', "", row[1])), default)

    def test_each_setting_works_with_its_default_or_is_a_known_difference(self):
        differences, needed = read_differences(), set()
        for (section, name), settings in read_table().items():
            for path, fate, outcomes in fates_of(section, name, settings):
                subject = f"{section}/{name} {path}"
                pattern = look_up({each: each for each in differences}, subject, None)
                needed.add(pattern)
                with self.subTest(subject):
                    self.assertEqual(fate, differences.get(pattern, "works"), outcomes)
        self.assertEqual(set(differences) - needed, set())

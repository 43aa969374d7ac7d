"""Listeners in modules get their ports from a list that changes without a reload."""
import json
import re
import unittest

from changing_hands_test import push
from log_sink import LogSink
from peers import Alloy, Story, eventually, free_port
from safe_changes_test import KEEP, api, is_open, writer

LISTENER = api('to_number(SITE["port"])').replace("loki.write.out.receiver", "OUTPUTS[SITE.name]")
OUTPUTS = "{red = loki.write.red.receiver, blue = loki.write.blue.receiver, green = loki.write.red.receiver}"
FOREACH = ('foreach "each" {\ncollection = LIST\nvar = "site"\nid = "name"\ntemplate {\n'
           + LISTENER.replace("SITE", "site").replace("OUTPUTS", OUTPUTS) + "}\n}\n")
MODULES = ('declare "door" {\nargument "site" { }\nargument "to" { }\n'
           + LISTENER.replace("SITE", "argument.site.value").replace("OUTPUTS", "argument.to.value") + "}\n"
           + "".join(f'door "{name}" {{\nsite = [for each in LIST : each if each.name == "{name}"][0]\nto = {OUTPUTS}\n}}\n'
                     for name in ("red", "blue")))


class SwappedPorts(Story):
    def write_list(self, ports):
        groups = [{"targets": ["127.0.0.1:1"], "labels": {"name": name, "port": str(port)}} for name, port in ports.items()]
        self.file.with_suffix(".new").write_text(json.dumps(groups))
        self.file.with_suffix(".new").rename(self.file)

    def reaches(self, port, name):
        """Tells whether a new line for the port goes to this sink, and not to the other."""
        line = f"line {sum(len(sink.lines) for sink in self.sinks.values())}"
        try:
            if push(port, line) != 204:
                return False
        except OSError:
            return False  # A port keeps its socket when it changes hands, but not its connections.
        eventually(lambda: any(not sink.missing([line]) for sink in self.sinks.values()))
        return not self.sinks[name].missing([line])

    def swap(self, users, source, flags=()):
        self.file, self.sinks = self.folder / "sites.json", {"red": self.enter(LogSink()), "blue": self.enter(LogSink())}
        first, second = free_port(), free_port()
        self.write_list({"red": first, "blue": second})
        reader, sites = {
            "text": (f'local.file "sites" {{ filename = "{self.file}" }}\n',
                     "[for group in encoding.from_json(local.file.sites.content) : group.labels]"),
            "discovery": (f'discovery.file "sites" {{ files = ["{self.file}"] }}\n', "discovery.file.sites.targets")}[source]
        writers = "".join(writer([sink.url], name) for name, sink in self.sinks.items())
        self.alloy = self.enter(Alloy(self.folder, reader + writers + users.replace("LIST", sites), [*flags, "--stability.level=experimental"]))
        eventually(lambda: self.reaches(first, "red") and self.reaches(second, "blue"))
        self.write_list({"red": second, "blue": first})
        eventually(lambda: self.reaches(first, "blue") and self.reaches(second, "red"))
        return {"red": second, "blue": first}

    def test_items_of_a_foreach_by_a_text(self):
        self.swap(FOREACH, "text")

    def test_items_of_a_foreach_by_a_discovery(self):
        self.swap(FOREACH, "discovery", KEEP)

    def test_items_that_come_and_go_do_not_evaluate_the_whole_configuration(self):
        ports = self.swap(FOREACH, "discovery") | {"green": free_port()}
        whole_evaluations = lambda: len(re.findall('starting complete graph evaluation.*controller_id=""', self.alloy.log()))
        before = whole_evaluations()
        self.assertGreater(before, 0)
        self.write_list(ports)
        eventually(lambda: is_open(ports["green"]))
        gone = ports.pop("red")
        self.write_list(ports)
        eventually(lambda: not is_open(gone))
        self.assertEqual(whole_evaluations(), before)

    def test_instances_of_a_module_by_a_text(self):
        self.swap(MODULES, "text")


if __name__ == "__main__":
    unittest.main()

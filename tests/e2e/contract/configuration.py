"""Writes a graph in the program's language. No request ever times out."""
from typing import NamedTuple

from .graph import (API, ATTRIBUTES, BATCH, EXPORTER, FAILOVER, FILE, LOKI_WRITE, OTLP, PROCESS,
                   PROFILE_RELABEL, PROFILE_WRITE, PROFILES, RECEIVE, RELABEL, REMOTE_WRITE, ROUTING, SCRAPE,
                   STANDBY, TEAMS, TO_PROMETHEUS, TOTALS, Destination, Graph, Login, Node)

SIGNAL_OF = {"logs": "logs", "spans": "traces", "points": "metrics", "deltas": "metrics"}
SPOILED = "spoiled"
PAUSES = ("min_backoff", "max_backoff", "initial_interval", "max_interval")


class Ports(NamedTuple):
    backend: int
    api: int
    samples: int
    otlp: int
    profiles: int
    scraped: int


def render(graph: Graph, ports: Ports, folder: str) -> str:
    lines = []
    for node in graph.nodes:
        lines += _block(f'{node.kind} "{node.label}"', *_body(node, graph, ports, folder))
        if node.has_standby:
            lines += _failover(node, graph, ports)
        for each in node.destinations:
            if node.kind == EXPORTER and each.login.account:
                lines += _block(f'otelcol.auth.basic "{each.id}"', *_credentials(each.login))
    if graph.matches_files and "file" in graph.feeds:
        lines += _block('local.file_match "logs"', f"path_targets = {_targets(graph, folder)}")
    if graph.has_default_pauses:
        lines = [line for line in lines if not line.lstrip().startswith(PAUSES)]
    return "\n".join(lines + _ending(graph.failure, ports)) + "\n"


def _ending(failure: str, ports: Ports) -> list[str]:
    """The slow provider, and behind it what fails in a refused file."""
    def provider(label: str, path: str) -> list[str]:
        return _block(f'remote.http "{label}"', f'url = "http://127.0.0.1:{ports.backend}/{path}"')

    users = 'file = "missing"' if failure == "htpasswd" else 'inline = "user:password"'
    name = "missing" if failure == "local.file" else "present"
    return [*provider("provider", "usual" if failure in ("", "provider") else "other"),
            *(provider("added", "broken") if failure == "provider" else []),
            *_block('local.file "late"', f'filename = "{name}"'),
            *_block('otelcol.auth.basic "late"', *_block("htpasswd", users))]


def _body(node: Node, graph: Graph, ports: Ports, folder: str) -> list[str]:
    if write := {LOKI_WRITE: _loki_endpoint, REMOTE_WRITE: _prometheus_endpoint,
                 PROFILE_WRITE: _pyroscope_endpoint}.get(node.kind):
        return [line for each in node.destinations
                for line in _block("endpoint", *write(each, ports), *_name_and_account(each))]
    if node.kind == EXPORTER:
        return _exporter(node, ports)
    if node.kind == ROUTING:
        return [line for each in node.outputs for line in _block(
            "route", f'condition = `resource.attributes["team"] != "{each.drops}"`', 'action = "copy"',
            *_output([each], graph))]
    if node.kind in (OTLP, BATCH, ATTRIBUTES, TOTALS):
        outputs = _output(node.outputs, graph)
    else:
        outputs = [f"forward_to = {_references(node.outputs, 'receiver')}"]
    return _settings(node, graph, ports, folder) + outputs


def _output(outputs: list[Node], graph: Graph) -> list[str]:
    lists = [(SIGNAL_OF[feed], [each for each in outputs if each.carries(feed)])
             for feed in graph.feeds if feed in SIGNAL_OF]
    return _block("output", *(f"{signal} = {_references(nodes, 'input')}" for signal, nodes in lists if nodes))


def _settings(node: Node, graph: Graph, ports: Ports, folder: str) -> list[str]:
    if node.kind == FILE:
        matched = "local.file_match.logs.targets"
        return [f"targets = {matched if graph.matches_files else _targets(graph, folder)}"]
    if node.kind == SCRAPE:
        return [f'targets = [{{__address__ = "127.0.0.1:{ports.scraped}"}}]',
                'scrape_interval = "200ms"', 'scrape_timeout = "200ms"']
    if port := {API: ports.api, RECEIVE: ports.samples, PROFILES: ports.profiles}.get(node.kind):
        return _block("http", 'listen_address = "127.0.0.1"', f"listen_port = {port}")
    if node.kind == OTLP:
        return _block("http", f'endpoint = "127.0.0.1:{ports.otlp}"')
    if node.kind == PROCESS:
        mark = _block("stage.static_labels", f'values = {{{SPOILED} = "yes"}}')
        return _block("stage.drop", f'expression = "_{node.drops}:"') + mark * node.spoils
    if node.kind in (RELABEL, PROFILE_RELABEL):
        mark = _block("rule", f'target_label = "{SPOILED}"', 'replacement = "yes"')
        return _drop_rule("rule", node.drops) + mark * node.spoils
    if node.kind == ATTRIBUTES:
        action = ['action = "insert"', 'value = "yes"'] if node.spoils else ['action = "delete"']
        return _block("action", f'key = "{SPOILED if node.spoils else "absent"}"', *action)
    return {BATCH: ['timeout = "100ms"'],
            TO_PROMETHEUS: ["include_target_info = false"]}.get(node.kind, [])


def _loki_endpoint(destination: Destination, ports: Ports) -> list[str]:
    login = destination.login
    return [f'url = "{_url(login, ports)}/loki/api/v1/push"', 'batch_wait = "150ms"',
            'remote_timeout = "2m"', 'min_backoff_period = "100ms"', 'max_backoff_period = "500ms"',
            *([f'tenant_id = "{login.tenant}"'] if login.tenant else [])]


def _prometheus_endpoint(destination: Destination, ports: Ports) -> list[str]:
    return [f'url = "{_url(destination.login, ports)}/api/v1/write"', 'remote_timeout = "2m"',
            *_tenant_header(destination.login),
            *_block("queue_config", 'batch_send_deadline = "150ms"', 'min_backoff = "100ms"',
                    'max_backoff = "500ms"'),
            *(_drop_rule("write_relabel_config", destination.drops) if destination.drops else [])]


def _pyroscope_endpoint(destination: Destination, ports: Ports) -> list[str]:
    return [f'url = "{_url(destination.login, ports)}"', 'remote_timeout = "2m"',
            'min_backoff_period = "100ms"', 'max_backoff_period = "500ms"', *_tenant_header(destination.login)]


def _failover(node: Node, graph: Graph, ports: Ports) -> list[str]:
    """Returns the connector and its second exporter. The node itself is the first."""
    levels = [Node(EXPORTER, node.label + suffix, destinations=node.destinations) for suffix in ("", STANDBY)]
    return [*_block(f'{FAILOVER} "{node.label}"', 'retry_interval = "1s"', *_block("sending_queue", *node.queue),
                    *(line for level in levels for line in _block("priority_level", *_output([level], graph)))),
            *_block(f'{EXPORTER} "{levels[1].label}"', *_exporter(node, ports, STANDBY))]


def _exporter(node: Node, ports: Ports, suffix: str = "") -> list[str]:
    id, login = node.destinations[0].id, node.destinations[0].login
    auth = [f"auth = otelcol.auth.basic.{id}.handler"] if login.account else []
    return [*_block("client", f'endpoint = "{_url(login, ports)}{suffix}"', 'timeout = "2m"',
                    *_tenant_header(login), *auth),
            *_block("sending_queue", *node.queue),
            *_block("retry_on_failure", 'initial_interval = "200ms"', 'max_interval = "700ms"')]


def _name_and_account(destination: Destination) -> list[str]:
    name, login = destination.name, destination.login
    return [*([f'name = "{name}"'] if name else []),
            *(_block("basic_auth", *_credentials(login)) if login.account else [])]


def _credentials(login: Login) -> list[str]:
    return [f'username = "{login.account}"', f'password = "{login.password}"']


def _tenant_header(login: Login) -> list[str]:
    return [f'headers = {{"X-Scope-OrgID" = "{login.tenant}"}}'] if login.tenant else []


def _drop_rule(name: str, teams: str) -> list[str]:
    return _block(name, 'source_labels = ["team"]', f'regex = "{teams}"', 'action = "drop"')


def _targets(graph: Graph, folder: str) -> str:
    names = ["*"] if graph.matches_files else TEAMS
    return "[" + ", ".join(f'{{__path__ = "{folder}/{graph.files}-{n}.log"}}' for n in names) + "]"


def _url(login: Login, ports: Ports) -> str:
    return f"http://127.0.0.1:{ports.backend}/{login.site}"


def _references(nodes: list[Node], export: str) -> str:
    ids = (f"{FAILOVER if node.has_standby else node.kind}.{node.label}" for node in nodes)
    return "[" + ", ".join(f"{id}.{export}" for id in ids) + "]"


def _block(head: str, *lines: str) -> list[str]:
    return [head + " {", *("\t" + line for line in lines), "}"]

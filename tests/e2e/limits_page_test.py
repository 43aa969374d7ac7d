"""Holds the figures of docs/limits.md against the constants and defaults of the program."""
import pathlib
import re
import unittest

TOP = pathlib.Path(__file__).parents[2]
ROWS = [line for line in (TOP / "docs/limits.md").read_text().splitlines() if line.startswith("| ")]
UNITS = {"GiB": 1 << 30, "MiB": 1 << 20, "KiB": 1 << 10}

# Words that identify a row, a folder below src/, and the constants in it that the row states.
LIMITS = [
    ("response of a scraped target", "components/prometheus/scrape", "body_size_max"),
    ("its lines of metadata", "components/prometheus/scrape", "surplus_lines_max"),
    ("its lines of metadata", "wire", "line_labels_max"),
    ("its protobuf, written", "wire", "rewritten_bytes_base rewritten_growth_max rewritten_bytes_max metric_bytes_max"),
    ("its help texts", "components/prometheus/scrape", "help_bytes_max unit_bytes_max families_max"),
    ("sets of other members", "components/prometheus/aggregate/cluster", "rule_set_steps_max rule_set_bytes_max rule_set_bytes_min"),
    ("partitions of a Kafka cluster", "components/shared/kafka", "partitions_max topic_name_bytes_max"),
    ("positions of log groups", "components/otelcol/receiver/awscloudwatch", "others_max"),
    ("profile of which", "components/pyroscope/scrape", "view_bytes_max value_types_max"),
    ("secrets that `loki", "components/loki/secretfilter", "secrets_max passed_bytes_max"),
    ("operator `flatten`", "components/otelcol/shared/operators", "merged_members_max"),
    ("wait for their count", "components/otelcol/receiver/prometheus", "early_bytes_max"),
    ("different metadata", "components/prometheus/remote_write", "contents_max metadata_bytes_max"),
    ("targets that one answer", "signals", "usual_bytes_max long_bytes_max"),
    ("targets of a `local.file_match`", "signals", "usual_bytes_max long_bytes_max"),
    ("source labels of a relabelling rule", "signals", "written_bytes_max usual_written_bytes growth_factor_max overhead_bytes_per_label"),
    ("a command other than", "app/commands", "command_bytes_base command_growth_max"),
    ("a message to `alloy lsp`", "lsp", "request_bytes_max"),
    ("a request that takes turns", "services/pages", "answering_bytes_base"),
    ("while they are sent or wait", "services/pages", "waiting_bytes_min waiting_bytes_max small_body_bytes"),
    ("any other request", "services/http", "handler_bytes_base"),
    ("building or updating a component", "runtime/nodes", "update_bytes_base"),
    ("all components of a load", "runtime/nodes", "load_bytes_base"),
    ("answer of a Docker engine", "components/shared", "container_answer_bytes_max"),
    ("the operators of", "components/otelcol/shared/operators", "operators_bytes_base operators_growth_max"),
    ("texts in a list that a call spells out", "ottl", "texts_bytes_max"),
    ("archives that one component", "components/shared/file_tail/decoding", "turns_max"),
    ("nodes of ZooKeeper", "components/discovery/shared", "nodes_max paths_bytes_max"),
    ("a statement of PostgreSQL", "components/database_observability/postgres", "statement_bytes_max"),
    ("rules or receivers that one Kubernetes", "components/shared/kubernetes", "made_bytes_min"),
    ("levels of an answer of MongoDB", "components/prometheus/exporter/mongodb", "levels_max"),
    ("joins in a plan of MySQL", "components/database_observability/mysql", "joins_max"),
    ("a list of a discovery", "components/shared/clouds", "pages_max"),
    ("a list of a discovery", "components/prometheus/exporter/mongodb", "documents_max"),
    ("unread rest of a file", "components/shared/file_tail", "last_read_bytes_max"),
    ("tenants of `loki.write`", "components/loki/write", "tenants_max"),
    ("the body of a log record in", "components/otelcol/exporter/datadog", "message_bytes_max resource_length_max"),
    ("wait for the next collection", "components/database_observability/postgres", "entries_max"),
    ("requests that wait in memory", "components/otelcol/shared/exporting", "unqueued_bytes_max"),
    ("levels of a JSON answer", "text", "parsed_levels_max json_levels_max"),
    ("a file pattern, with", "components/otelcol/receiver/filelog", "pattern_steps_max"),
    ("one header of a response", "net/http/client", "head_line_bytes_max"),
    ("all headers of a response", "net/http/client", "head_size_max"),
    ("content of `remote.http`", "components/remote", "content_bytes_max"),
    ("content of `remote.http`", "components/remote/vault", "answer_bytes_max"),
    ("any other file read whole", "base", "file_bytes_max"),
    ("all files of a configuration", "base", "file_bytes_max"),
    ("all files of a configuration", "runtime", "texts_bytes_min"),
    ("the syntax trees of", "syntax", "tree_bytes_min"),
    ("the syntax trees of", "runtime", "trees_bytes_min"),
    ("one fetch of `import.git`", "runtime", "git_received_bytes_max"),
    ("its revision, with all", "runtime/imports", "checkout_entries_max checkout_submodules_max checkout_path_bytes_max checkout_file_bytes_max submodule_depth_max"),
    ("one collection of", "components/otelcol/shared/receiving", "collection_points_max collection_bytes_max"),
    ("each response to", "components/otelcol/receiver/httpcheck", "body_bytes_max parallel_checks_max"),
    ("answer of Redis", "components/shared/redis", "answer_bytes_max items_max info_bytes_max"),
    ("rows of a query", "components/shared/postgres", "answer_bytes_max"),
    ("object of Kubernetes", "components/shared/kubernetes", "object_bytes_max"),
    ("its name or id", "components/otelcol/receiver/k8s_cluster", "name_bytes_max"),
    ("that a receiver recognises", "components/shared/incoming", "requests_max"),
    ("a plan for sharing", "cluster", "plan_pins_max"),
    ("types of remote write 1.0", "components/prometheus/receive_http", "families_max"),
    ("labels of all outputs", "components/prometheus/aggregate", "output_label_bytes_max"),
    ("gets from other nodes", "components/prometheus/aggregate", "surplus_inputs_max"),
    ("whose size `prometheus.budget` learns", "components/prometheus/budget", "waiting_parts_per_place"),
    ("into the intervals of a silence", "components/prometheus/aggregate", "copied_buckets_max"),
    ("wait for each other", "components/prometheus/aggregate", "held_bytes_max gathered_parts_max"),
    ("series that the page *Cost*", "services/cost", "series_table_bytes_max other_table_bytes_max set_labels_max set_bytes_max"),
    ("types that the page *Cost*", "services/cost", "misleading_names_max main_value_bytes_max"),
    ("finds a series' stored result", "components/prometheus/aggregate", "shapes_per_metric_max"),
    ("files that the page *Cost*", "services/cost", "files_bytes_max query_bytes_max"),
    ("counters without a start", "components/otelcol/exporter/googlecloud", "state_bytes_max described_max"),
    ("`alloy lsp` proposes", "lsp", "proposals_bytes_max"),
    ("line of a log file", "components/shared/file_tail", "line_bytes_max"),
    ("line of a pod's log", "components/loki/shared/pod_tail", "line_bytes_max"),
    ("or `recombine` joins", "components/shared", "joined_bytes_max joined_bytes_short"),
    ("all open lines of such a stage", "components/shared", "all_joined_bytes_max"),
    ("what one request becomes", "signals/otlp", "bytes_base growth_max"),
    ("writes for one request", "signals/otlp", "bytes_base memory_base_min growth_max"),
    ("unanswered requests of one component", "components/shared/incoming", "in_progress_bytes_max"),
    ("metadata of a gRPC call", "net/grpc", "field_text_bytes_max"),
    ("| `faro.receiver`", "components/faro/receiver", "body_bytes_max"),
    ("its source maps", "components/faro/receiver", "map_bytes_max mappings_max root_bytes_max resolved_bytes_max"),
    ("| `loki.source.api`", "components/loki/source/api", "text_bytes_max"),
    ("| `loki.source.awsfirehose`", "components/loki/source/awsfirehose", "body_bytes_max unpacked_bytes_max record_bytes_max"),
    ("| `loki.source.gcplog`", "components/loki/source/gcplog", "body_bytes_max"),
    ("`loki.source.heroku`", "components/loki/source/heroku", "body_bytes_max"),
    ("| `loki.source.gelf`", "components/loki/source/gelf", "message_bytes_max waiting_bytes_max"),
    ("| `loki.source.syslog`", "components/loki/source/syslog", "line_bytes_max"),
    ("| `otelcol.receiver.datadog`", "components/otelcol/shared/receiving", "body_default_max"),
    ("query for acknowledgements", "components/otelcol/receiver/splunkhec", "ack_ids_max"),
    ("cookies that an", "components/otelcol/shared/exporting", "cookies_bytes_max"),
    ("| `otelcol.receiver.fluentforward`", "components/otelcol/receiver/fluentforward", "event_bytes_max"),
    ("| `prometheus.exporter.catchpoint`", "components/prometheus/exporter/catchpoint", "webhook_size_max"),
    ("| `prometheus.exporter.statsd`", "components/prometheus/exporter/statsd", "series_default_max"),
    ("| `prometheus.receive_http`", "components/prometheus/receive_http", "body_bytes_max"),
    ("| `pyroscope.receive_http`", "components/pyroscope/receive_http", "body_bytes_max pushed_series_max"),
    ("one piece in a backend's format", "components/otelcol/shared/exporting", "piece_bytes_max"),
    ("all pieces of one resource", "components/otelcol/shared/exporting", "resource_bytes_max"),
    ("lines of one data point", "components/otelcol/shared/exporting", "point_bytes_max page_bytes_max"),
    ("series of `stage.metrics`", "components/shared", "all_series_bytes_max usual_line_bytes_max"),
    ("page of a `prometheus.exporter.*`", "services/http", "page_bytes_max"),
    ("what the stages of", "components/loki/process", "batch_bytes_base growth_max"),
    ("labels of a series in", "components/otelcol/exporter/prometheus", "usual_bytes_max"),
    ("| an error", "base", "message_bytes_max"),
    ("| a log message", "base", "text_bytes_max"),
    ("series of `otelcol.processor.cumulativetodelta`", "components/otelcol/processor/cumulativetodelta", "series_max"),
    ("`.metric_start_time`", "components/otelcol/processor/metric_start_time", "series_max"),
    ("series of `otelcol.processor.interval`", "components/otelcol/processor/interval", "series_max bytes_max"),
    ("resources of `otelcol.connector.spanmetrics`", "components/otelcol/connector/spanmetrics", "series_max bytes_max surplus_resources_max"),
    ("unmatched calls", "components/otelcol/connector/servicegraph", "series_max series_bytes_max"),
    ("hosts of `otelcol.connector.host_info`", "components/otelcol/connector/host_info", "hosts_max bytes_max"),
]


def values_of(folder, name):
    """Returns the values of the constants with this name, which are numbers that may be shifted."""
    text = "".join(path.read_text() for path in (TOP / "src" / folder).rglob("*")
                   if path.suffix in (".cc", ".h") and not path.name.endswith("_test.cc"))
    found = re.findall(rf"constexpr \S+ {name} = (?:\w+\{{)?([\d']+)\}}?(?: << (\d+))?;", text)
    return {int(number.replace("'", "")) << int(shift or 0) for number, shift in found}


def figures_in(row):
    row = re.sub(r"\bM/\d+", "", row)  # A share of the memory limit must not pass for a constant.
    return {int(number.replace(",", "")) * UNITS.get(unit, 1)
            for number, unit in re.findall(r"(\d+(?:,\d{3})*)(?: ?([KMG]iB))?", row)}


class LimitsPage(unittest.TestCase):

    def test_its_figures_are_the_constants_of_the_program(self):
        for words, folder, names in LIMITS:
            for name in names.split():
                with self.subTest(words, constant=name):
                    [row] = [row for row in ROWS if words in row]
                    values = values_of(folder, name)
                    self.assertTrue(values)
                    self.assertLessEqual(values, figures_in(row))

    def test_its_defaults_are_those_on_the_pages_of_the_components(self):
        pages = "".join(page.read_text() for page in (TOP / "docs/components").glob("*.md"))
        defaults = re.findall(r"`(\w+)` \((\d+ [KMG]iB)\)", "\n".join(ROWS))
        self.assertGreater(len(defaults), 5)
        for name, size in defaults:
            with self.subTest(name):
                rows = re.findall(rf"^\| `{name}` \|.*", pages, re.M)
                self.assertTrue(any(figures_in(size) <= figures_in(row) for row in rows), rows[:1])


if __name__ == "__main__":
    unittest.main()

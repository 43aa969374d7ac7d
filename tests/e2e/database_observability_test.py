"""Runs database_observability.postgres against Debian's PostgreSQL and checks each kind of entry
and its fields."""
import base64
import collections
import json
import re
import subprocess
import unittest

import postgres_server
from http_targets import Quiet, Server, sink
from peers import Alloy, Story, eventually, has, http

DATA = """
CREATE EXTENSION pg_stat_statements;
CREATE TABLE orders (id INT PRIMARY KEY, city TEXT NOT NULL);
INSERT INTO orders VALUES (1, 'Rome');
CREATE ROLE shopper LOGIN;
GRANT ALL ON orders TO shopper;
"""
SETTINGS = {"shared_preload_libraries": "pg_stat_statements", "compute_query_id": "on",
            "log_line_prefix": "%m:%r:%u@%d:[%p]:%l:%e:%s:%v:%x:%c:%q%a", "log_timezone": "Asia/Kolkata"}
# Dashboards find the fields of a line by these names.
FIELDS = {
    "health_status": "check result value",
    "query_association": "queryid query_fingerprint querytext datname",
    "query_parsed_table_name": "queryid datname table validated",
    "table_detection": "datname schema table",
    "create_statement": "datname schema table table_spec",
    "explain_plan_output": "schema digest explain_plan_output",
    "query_sample": "datname pid leader_pid user app client backend_type state xid xmin xact_time query_time queryid",
    "wait_event": "datname pid leader_pid user backend_type state xid xmin wait_time wait_event_type wait_event "
                  "wait_event_name blocked_by_pids queryid",
    "error_message": "severity datname query_fingerprint user pid sqlstate sqlstate_class",
}
FIELD = re.compile(r' (\w+)=(?:"((?:[^"\\]|\\.)*)"|(\S*))')


class EntrySink(Server):
    """A mock of Loki that keeps the fields of all entries by their `op`."""

    def __init__(self):
        self.entries = collections.defaultdict(list)
        outer = self

        class Handler(Quiet):
            def do_POST(self):
                for labels, lines in sink.decode_push_request(self.rfile.read(int(self.headers["Content-Length"]))):
                    op = re.search('op="([^"]*)"', labels).group(1)
                    outer.entries[op] += [{name: quoted or bare for name, quoted, bare in FIELD.findall(line)}
                                          for line in lines]
                self.answer(204, b"")

        super().__init__(Handler)

    def find(self, op, **fields):
        """Returns the first entry with these values, if there is one."""
        return next((one for one in list(self.entries[op]) if fields.items() <= one.items()), None)


@unittest.skipUnless(postgres_server.PROGRAMS and has("setpriv"), "needs postgresql")
class Postgres(Story):
    def test_entries(self):
        entries = self.enter(EntrySink())
        server = self.enter(postgres_server.PostgresServer(self.folder, DATA, **SETTINGS))
        alloy = self.enter(Alloy(self.folder, f"""
database_observability.postgres "x" {{
  data_source_name = "{server.url}"
  forward_to       = [loki.write.out.receiver]

  query_samples {{
    collect_interval = "200ms"
  }}

  query_details {{
    collect_interval = "1s"
  }}

  explain_plans {{
    collect_interval = "1s"
  }}

  logs {{
    enable_error_logs_processing = true
  }}
}}

loki.source.file "log" {{
  targets    = [{{"__path__" = "{server.log_path}"}}]
  forward_to = [database_observability.postgres.x.logs_receiver]
}}

loki.write "out" {{
  endpoint {{
    url        = "http://{entries.address}/loki/api/v1/push"
    batch_wait = "100ms"
  }}
}}
"""))
        client = subprocess.Popen(
            [f"{postgres_server.PROGRAMS}/psql", "-Xq", server.url.replace("monitor", "shopper")], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(client.wait)
        self.addCleanup(client.stdin.close)

        def all_told():
            """A statement that ended before the component first looked isn't reported, so the
            client continues."""
            client.stdin.write("SELECT city, pg_sleep(0.5) FROM orders WHERE id = 1;\nSELECT * FROM orders;\n"
                               "SELECT 1/0;\n")
            client.stdin.flush()
            return (not set(FIELDS) - set(entries.entries) and
                    entries.find("wait_event", user="shopper", wait_event_name="Timeout:PgSleep") and
                    entries.find("error_message", user="shopper", sqlstate="22012"))
        # A statement that was seen computing also has cpu_time.
        waiting = eventually(lambda: all_told() and [one for one in entries.entries["query_sample"] if "cpu_time" not in one],
                             30, "each kind of entry", step=1)
        self.assertEqual({op: " ".join(found[0]) for op, found in (entries.entries | {"query_sample": waiting}).items()}, FIELDS)

        statement = eventually(lambda: entries.find("query_association", querytext="SELECT * FROM orders"))
        parsed = eventually(lambda: entries.find("query_parsed_table_name", queryid=statement["queryid"]))
        self.assertEqual(parsed["validated"], "true")
        eventually(lambda: entries.find("health_status", check="TrackActivityQuerySize", result="false", value="1024"))
        table = json.loads(base64.b64decode(entries.find("create_statement", table="orders")["table_spec"]))
        self.assertEqual([column["name"] for column in table["columns"]], ["id", "city"])
        plan = eventually(lambda: entries.find("explain_plan_output", digest=statement["queryid"]))
        plan = json.loads(base64.b64decode(plan["explain_plan_output"]))
        self.assertEqual(plan["plan"]["operation"], "Seq Scan")

        status, body = http(alloy.url("/api/v0/component/database_observability.postgres.x/metrics"))
        self.assertEqual(status, 200)
        self.assertRegex(body, r'\ndatabase_observability_connection_info\{.*engine="postgres"')
        self.assertRegex(body, r'\ndatabase_observability_pg_errors_total\{datname="postgres",severity="ERROR",'
                               r'sqlstate="22012",sqlstate_class="22",user="shopper"\} [1-9]')
        self.assertIn("\npg_up 1\n", body)

    def test_statements_of_users_change_nothing(self):
        """A view stands in for the extension, because users have ways to get any text into it."""
        entries = self.enter(EntrySink())
        server = self.enter(postgres_server.PostgresServer(self.folder, """
CREATE TABLE orders (id INT);
CREATE SEQUENCE numbers;
CREATE FUNCTION constant() RETURNS bigint IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN nextval('numbers'); END$$;
CREATE VIEW pg_stat_statements AS SELECT oid AS dbid, datdba AS userid, queryid, query, 1 AS calls
FROM pg_database, (VALUES (1, 'SELECT * FROM orders WHERE id = $1'), (2, 'SELECT 1; SELECT * INTO loot FROM orders'),
                          (3, 'SELECT constant()'), (4, 'SELECT id FROM orders')) AS s(queryid, query)
WHERE datname = 'postgres';
"""))
        alloy = self.enter(Alloy(self.folder, f"""
database_observability.postgres "x" {{
  data_source_name     = "{server.url}"
  forward_to           = [loki.write.out.receiver]
  exclude_current_user = false
  disable_collectors   = ["query_details", "query_samples", "schema_details"]
}}

loki.write "out" {{
  endpoint {{
    url        = "http://{entries.address}/loki/api/v1/push"
    batch_wait = "100ms"
  }}
}}
"""))
        for digest in "14":
            plan = eventually(lambda: entries.find("explain_plan_output", digest=digest), 60)
            self.assertEqual(json.loads(base64.b64decode(plan["explain_plan_output"]))["plan"]["operation"], "Seq Scan")
        self.assertEqual(server.query("SELECT to_regclass('loot') IS NULL, is_called FROM numbers"), "t|f")
        body = http(alloy.url("/api/v0/component/database_observability.postgres.x/metrics"))[1]
        for reason in ("query denylisted", "query failed"):
            self.assertIn(f'explain_plans_missing_total{{reason="{reason}"}} 1\n', body)


if __name__ == "__main__":
    unittest.main()

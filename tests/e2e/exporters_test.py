"""Runs exporters against servers from Debian's packages. While a server runs, every family that
dashboards use must be there with its type, labels and help; while it doesn't, the exporter must
answer in time."""
import os
import pathlib
import subprocess
import unittest

import families
import postgres_server
from peers import Alloy, Process, Story, eventually, free_port, has, http

# Squid's and MariaDB's programs are where only root looks for them.
os.environ["PATH"] += ":/usr/sbin"
IS_ROOT = os.getuid() == 0


class ExporterStory(Story):
    name = ""
    up = ""  # This line appears once the server has answered.

    def watch(self, arguments):
        self.alloy = self.enter(Alloy(self.folder, f'prometheus.exporter.{self.name} "x" {{\n{arguments}\n}}\n'))

    def scrape(self, query=""):
        return http(self.alloy.url(f"/api/v0/component/prometheus.exporter.{self.name}.x/metrics{query}"), timeout=30)

    def check_families(self, query=""):
        """A server that has just started may not answer everything yet, or not in time."""
        def as_listed():
            status, body = self.scrape(query)
            assert status == 200 and self.up in body, (status, body)
            found = families.differences(self.name, body)
            assert not found, "\n".join(found)
            return body
        return eventually(as_listed, what=f"the families of {self.name}.txt")

    def check_absence(self, *lines):
        """Checks the exporter's response after the server has ended."""
        def there():
            status, body = self.scrape()
            assert status == 200 and not set(lines) - set(body.splitlines()), (status, body)
            return body
        self.assertNotIn("hidden", eventually(there, what="the server's absence to show"))
        self.assertNotIn("hidden", self.alloy.log())
        health = self.alloy.component(f"prometheus.exporter.{self.name}.x")["health"]["state"]
        self.assertEqual(health, "healthy")


@unittest.skipUnless(has("redis-server", "redis-cli"), "needs redis-server")
class Redis(ExporterStory):
    name = "redis"
    up = "\nredis_up 1\n"
    DATA = """
SET greeting hello
SET price 3.5
SET session:1 a EX 3000
SET cache:x:1 1
XADD events * kind start
XGROUP CREATE events readers 0
XREADGROUP GROUP readers alice COUNT 1 STREAMS events >
NOSUCHCOMMAND
"""

    def test_families_and_absence(self):
        port = free_port()
        server = self.enter(Process([
            "redis-server", "--bind", "127.0.0.1", "--port", port, "--requirepass", "hidden", "--save", "",
            "--latency-tracking", "yes", "--dir", self.folder], self.folder, "redis"))

        def ask(commands):
            return subprocess.run(["redis-cli", "-p", str(port), "--no-auth-warning", "-a", "hidden"],
                                  input=commands, text=True, capture_output=True).stdout
        eventually(lambda: "PONG" in ask("PING\n"), what="redis")
        self.assertIn("unknown command", ask(self.DATA))
        self.watch(f"""
  redis_addr               = "127.0.0.1:{port}"
  redis_password           = "hidden"
  include_exporter_metrics = true
  check_keys               = ["session:*"]
  check_key_groups         = ["^(cache:[^:]+):.*"]
  check_single_keys        = ["greeting", "price"]
  check_single_streams     = ["events"]
  count_keys               = ["cache:*"]
  export_client_list       = true
  ping_on_connect          = true
  incl_system_metrics      = true""")
        self.check_families()
        server.stop()
        self.check_absence("redis_up 0")


@unittest.skipUnless(has("squid"), "needs squid")
class Squid(ExporterStory):
    name = "squid"
    up = '\nsquid_up{host="127.0.0.1"} 1\n'

    def test_families_and_absence(self):
        port = free_port()
        config = self.folder / "squid.conf"
        config.write_text(f"""
http_port 127.0.0.1:{port}
pid_filename none
access_log none
cache_log /dev/null
cache_store_log none
coredump_dir {self.folder}
cache_mem 8 MB
icp_port 0
pinger_enable off
dns_nameservers 127.0.0.1
visible_hostname squid.test
acl here src 127.0.0.1
http_access allow here
shutdown_lifetime 0 seconds
""")
        self.folder.chmod(0o777)
        server = self.enter(Process(["squid", "-N", "-f", config, "-n", f"alloy{port}"], self.folder, "squid"))
        self.watch(f'  address = "127.0.0.1:{port}"')
        self.check_families()
        server.stop()
        self.check_absence('squid_up{host="127.0.0.1"} 0')


@unittest.skipUnless(has("dnsmasq"), "needs dnsmasq-base")
class Dnsmasq(ExporterStory):
    name = "dnsmasq"

    def test_families_and_absence(self):
        port = free_port()
        leases = self.folder / "leases"
        leases.write_text("1798060000 00:11:22:33:44:55 192.0.2.10 laptop *\n")
        server = self.enter(Process(["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--listen-address=127.0.0.1",
                                     "--bind-interfaces", "--no-resolv", "--no-hosts", "--pid-file=", "--user=",
                                     f"--port={port}", "--server=127.0.0.1#9"], self.folder, "dnsmasq"))
        self.watch(f'  address       = "127.0.0.1:{port}"\n  leases_file   = "{leases}"\n  expose_leases = true')
        self.check_families()
        server.stop()
        self.check_absence("dnsmasq_leases 1")
        self.assertNotIn("dnsmasq_cachesize", self.scrape()[1])


@unittest.skipUnless(has("snmpd"), "needs snmpd")
class Snmp(ExporterStory):
    name = "snmp"
    MODULES = "if_mib,system,hrDevice,hrStorage,hrSystem,ip_mib,ucd_la_table,ucd_memory,ucd_system_stats"

    def test_families_and_absence(self):
        port = free_port()
        config = self.folder / "snmpd.conf"
        config.write_text(f"agentaddress udp:127.0.0.1:{port}\nrocommunity public 127.0.0.1\nsysName lab.test\n")
        server = self.enter(Process(["env", f"SNMP_PERSISTENT_DIR={self.folder}", "MIBS=", "snmpd", "-f", "-Lo", "-C",
                                     "-c", config, "-I", "-smux", "-p", self.folder / "pid"], self.folder, "snmpd"))
        self.watch(f'  target "a" {{\n    address = "127.0.0.1:{port}"\n    module  = "{self.MODULES}"\n'
                   '    walk_params = "short"\n  }\n'
                   '  walk_param "short" {\n    retries = 0\n    timeout = "1s"\n  }')
        query = f"?target=127.0.0.1:{port}&module={self.MODULES}&walk_params=short"
        self.check_families(query)
        server.stop()
        self.assertEqual(self.scrape(query)[0], 500)


@unittest.skipUnless(has("mariadbd", "mariadb-install-db"), "needs mariadb-server-core")
class MariaDb(ExporterStory):
    name = "mysql"
    up = "\nmysql_up 1\n"
    # These collectors are off by default and return something here.
    COLLECTORS = [
        "auto_increment.columns", "binlog_size", "engine_innodb_status", "heartbeat", "info_schema.clientstats",
        "info_schema.innodb_metrics", "info_schema.innodb_tablespaces", "info_schema.processlist",
        "info_schema.schemastats", "info_schema.tables", "info_schema.tablestats", "info_schema.userstats",
        "mysql.user", "perf_schema.eventsstatements", "perf_schema.eventsstatementssum", "perf_schema.eventswaits",
        "perf_schema.file_events", "perf_schema.file_instances", "perf_schema.indexiowaits",
        "perf_schema.memory_events", "perf_schema.tableiowaits", "perf_schema.tablelocks", "sys.user_summary"]
    DATA = """
CREATE USER monitor@localhost IDENTIFIED BY 'hidden';
GRANT ALL ON *.* TO monitor@localhost;
CREATE DATABASE shop;
CREATE TABLE shop.orders (id INT AUTO_INCREMENT PRIMARY KEY, city VARCHAR(20), KEY (city));
INSERT INTO shop.orders (city) VALUES ('Rome'), ('Oslo');
CREATE DATABASE heartbeat;
CREATE TABLE heartbeat.heartbeat (ts VARCHAR(26) NOT NULL, server_id INT UNSIGNED NOT NULL PRIMARY KEY);
INSERT INTO heartbeat.heartbeat VALUES ('2026-01-02T03:04:05.000006', 1);
CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_PORT=9, MASTER_USER='nobody';
"""

    def test_families_and_absence(self):
        port = free_port()
        data, config, first = self.folder / "data", self.folder / "my.cnf", self.folder / "first.sql"
        first.write_text(self.DATA)
        user = "user = root" if IS_ROOT else ""
        config.write_text(f"""[mysqld]
{user}
bind-address = 127.0.0.1
port = {port}
datadir = {data}
socket = {self.folder}/s
pid-file = {self.folder}/pid
innodb_buffer_pool_size = 16M
innodb_log_file_size = 4M
innodb_flush_log_at_trx_commit = 0
performance_schema = ON
performance_schema_instrument = '%=ON'
log-bin = binlog
userstat = 1
""")
        made = self.enter(Process(["mariadb-install-db", f"--defaults-file={config}", "--skip-test-db",
                                   "--auth-root-authentication-method=normal"], self.folder, "install"))
        self.assertEqual(made.child.wait(200), 0, made.log())
        server = self.enter(Process(["mariadbd", f"--defaults-file={config}", f"--init-file={first}"],
                                    self.folder, "mariadb"))
        collectors = ", ".join(f'"{name}"' for name in self.COLLECTORS)
        self.watch(f'  data_source_name  = "monitor:hidden@(localhost:{port})/"\n'
                   f"  enable_collectors = [{collectors}]\n\n  mysql.user {{\n    privileges = true\n  }}")
        self.check_families()
        server.stop()
        self.check_absence("mysql_up 0")


@unittest.skipUnless(postgres_server.PROGRAMS and has("setpriv"), "needs postgresql")
class Postgres(ExporterStory):
    name = "postgres"
    up = "\npg_up 1\n"
    COLLECTORS = [
        "buffercache_summary", "database", "database_wraparound", "locks", "long_running_transactions", "postmaster",
        "process_idle", "replication", "replication_slot", "roles", "stat_bgwriter", "stat_database",
        "stat_statements", "stat_user_tables", "statio_user_indexes", "statio_user_tables", "wal"]
    DATA = """
CREATE EXTENSION pg_stat_statements;
CREATE EXTENSION pg_buffercache;
CREATE TABLE orders (id INT PRIMARY KEY, city TEXT);
INSERT INTO orders VALUES (1, 'Rome');
SELECT pg_create_physical_replication_slot('standby', true);
"""

    def test_families_and_absence(self):
        server = self.enter(postgres_server.PostgresServer(self.folder, self.DATA,
                                                           shared_preload_libraries="pg_stat_statements"))
        self.enter(Process([f"{postgres_server.PROGRAMS}/pg_receivewal", "-d", server.url, "-S", "standby",
                            "-D", self.folder], self.folder, "standby"))
        collectors = ", ".join(f'"{name}"' for name in self.COLLECTORS)
        self.watch(f'  data_source_names  = ["{server.url}"]\n  enabled_collectors = [{collectors}]')
        self.check_families()
        # The connection is kept between scrapes. If it is lost, the server still counts as up.
        server.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() "
                     "AND backend_type = 'client backend'")
        self.assertIn(self.up, self.scrape()[1])
        server.stop()
        self.check_absence("pg_up 0")

    def test_custom_queries_replace_built_in_ones(self):
        """The server writes times and text in its own way unless it is asked to do otherwise."""
        server = self.enter(postgres_server.PostgresServer(
            self.folder, "ALTER DATABASE postgres SET datestyle = 'German'", client_encoding="LATIN1"))
        queries = self.folder / "queries.yaml"
        queries.write_text("""
pg_stat_activity:
  query: "SELECT 'Malmö' AS city, 5 AS count, '1970-01-02 00:00:00+00'::timestamptz AS since"
  metrics:
    - city: {usage: LABEL, description: City}
    - count: {usage: GAUGE, description: Sessions}
    - since: {usage: GAUGE, description: Start}
pg_stat_archiver:
  query: ""
""")
        self.watch(f'  data_source_names          = ["{server.url}"]\n  custom_queries_config_path = "{queries}"')
        status, body = self.scrape()
        self.assertIn(self.up, body)
        labels = f'{{city="Malmö",server="127.0.0.1:{server.port}"}}'
        self.assertEqual([line for line in body.splitlines() if line.startswith(("pg_stat_activity_", "pg_stat_arch"))],
                         [f"pg_stat_activity_count{labels} 5", f"pg_stat_activity_since{labels} 86400"])
        self.assertIn("\npg_exporter_last_scrape_error 0\n", body)

    def test_labels_of_custom_queries_are_written_as_go_writes_them(self):
        server = self.enter(postgres_server.PostgresServer(self.folder, "SELECT 1"))
        queries = self.folder / "queries.yaml"
        queries.write_text("""
own:
  query: "SELECT true AS a, 't' AS b, '2024-01-02 03:04:05+00'::timestamptz AS c, 1e15::float8 AS d, 1 AS one"
  metrics:
""" + "".join(f"    - {name}: {{usage: LABEL}}\n" for name in "abcd") + "    - one: {usage: GAUGE}\n")
        self.watch(f'  data_source_names          = ["{server.url}"]\n  custom_queries_config_path = "{queries}"')
        self.assertIn('own_one{a="true",b="t",c="1704164645",d="1e+15",', self.scrape()[1])


class ClientLibraries(Story):
    def test_one_that_is_missing_or_old_only_makes_its_exporter_unhealthy(self):
        (self.folder / "libmariadb.so.3").write_text("no library")
        (self.folder / "libclntsh.so").write_text("no library")
        # Any other library lacks the functions, as an old one does.
        other = next(line.split()[-1] for line in pathlib.Path("/proc/self/maps").read_text().splitlines()
                     if "/libm." in line or "/libm-" in line)
        (self.folder / "libpq.so.5").symlink_to(other)
        alloy = self.enter(Alloy(self.folder, f"""
prometheus.exporter.mysql "x" {{
  data_source_name = "monitor@(127.0.0.1:{free_port()})/"
}}

prometheus.exporter.postgres "x" {{
  data_source_names = ["postgresql://monitor@127.0.0.1:{free_port()}/postgres"]
}}

prometheus.exporter.oracledb "x" {{
  connection_string = "oracle://monitor:secret@127.0.0.1:{free_port()}/orcl"
}}
""", wrap=["env", f"LD_LIBRARY_PATH={self.folder}"]))
        for name, down, remedy in [("mysql", "mysql_up 0", "install the package libmariadb3"),
                                   ("oracledb", 'oracledb_up{database="default"} 0', "Oracle's Instant Client is needed"),
                                   ("postgres", "pg_up 0", "upgrade the package libpq5")]:
            health = alloy.component(f"prometheus.exporter.{name}.x")["health"]
            self.assertEqual(health["state"], "unhealthy")
            self.assertIn(remedy, health["message"])
            self.assertIn(down, http(alloy.url(f"/api/v0/component/prometheus.exporter.{name}.x/metrics"))[1])


if __name__ == "__main__":
    unittest.main()

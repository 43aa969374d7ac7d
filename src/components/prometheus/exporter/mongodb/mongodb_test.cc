#include <doctest/doctest.h>

#include "base/file.h"
#include "components/prometheus/exporter/mongodb/collectors.h"
#include "components/prometheus/exporter/mongodb/driver_uri.h"
#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_mongodb;

namespace {

TEST_CASE("prometheus.exporter.mongodb exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_mongodb);
  CHECK(exporter.target_of(R"(mongodb_uri = "mongodb://user:secret@mongo.example.com:27017/")") ==
        "integrations/mongodb mongo.example.com:27017");
}

TEST_CASE("the options of Go's driver for MongoDB become those of the library") {
  using prometheus::exporter_mongodb::make_driver_uri;
  CHECK(make_driver_uri("mongodb://a/").value().text == "mongodb://a/");
  CHECK(make_driver_uri("mongodb://u:p@a/?appName=b@c"));
  CHECK_FALSE(make_driver_uri("mongodb://u:p@w@a/"));
  CHECK(make_driver_uri("mongodb://a/?ssl=true&sslInsecure=true").value().text ==
        "mongodb://a/?ssl=true&tlsInsecure=true");
  const auto certificate = FileInMemory::create("certificate").value();
  const auto key = FileInMemory::create("key").value();
  const std::string half = "mongodb://a/?tlsCertificateFile=" + certificate->path();
  CHECK_FALSE(make_driver_uri(half));
  const auto made = make_driver_uri(half + "&tlsPrivateKeyFile=" + key->path());
  REQUIRE(made);
  CHECK(made->text.starts_with("mongodb://a/?tlsCertificateKeyFile=%2Fproc%2Fself%2Ffd%2F"));
  CHECK(read_file(made->identity->path()).value() == "certificate\nkey");
}

// A server that refuses to say anything about the database "a".
class HalfOpenMongo final : public prometheus::exporter_mongodb::Client {
 public:
  using Document = prometheus::exporter_mongodb::Document;

  Result<Document> run(const std::string& database, const std::string& command) override {
    if (command.contains("listDatabases"))
      return object({{"databases", object({{"0", named("a")}, {"1", named("b")}})}});
    if (database == "a") return fail("not authorized on a", ErrorKind::invalid);
    if (command.contains("dbStats")) return object({{"objects", number(7)}});
    const Document batch = object({{"0", named("c")}});
    return object({{"cursor", object({{"firstBatch", batch}})}});
  }
  bool set_limits(SteadyTime, StopToken) override { return true; }

 private:
  static Document object(std::vector<prometheus::exporter_mongodb::Member> members) {
    return {.kind = Document::Kind::object, .members = std::move(members)};
  }
  static Document number(double value) { return {.kind = Document::Kind::number, .number = value}; }
  static Document named(std::string name) {
    return object(
        {{"name", {.kind = Document::Kind::text, .text = std::move(name)}}, {"count", number(3)}});
  }
};

TEST_CASE("prometheus.exporter.mongodb shows what it may see, whatever else is refused") {
  using namespace prometheus::exporter_mongodb;
  HalfOpenMongo client;
  const Server server;
  const CollectorOptions options;
  Metrics metrics;
  Naming naming({}, false, metrics);
  const auto databases = collect_databases({client, server, options, naming});
  const auto collections = collect_collections({client, server, options, naming});
  const std::string text = metrics.write();
  CAPTURE(text);
  CHECK(text.contains("mongodb_dbstats_objects{database=\"b\"} 7\n"));
  CHECK(text.contains("collection=\"c\",database=\"b\"} 3\n"));
  REQUIRE_FALSE(databases);
  CHECK(databases.error().message() == "not authorized on a");
  CHECK_FALSE(collections);
}

// Has its diagnostic data in blocks, as MongoDB 8 does.
class Mongo8 final : public prometheus::exporter_mongodb::Client {
 public:
  using Document = prometheus::exporter_mongodb::Document;

  Result<Document> run(const std::string&, const std::string& command) override {
    if (!command.contains("getDiagnosticData")) return fail("unknown command");
    const Document common = object("serverStatus", object("uptime", number(5)));
    Document data = object("common", common);
    data.members.push_back({"shard", object("systemMetrics", object("cpus", number(2)))});
    return object("data", data);
  }
  bool set_limits(SteadyTime, StopToken) override { return true; }

 private:
  static Document object(std::string name, Document value) {
    return {.kind = Document::Kind::object, .members = {{std::move(name), std::move(value)}}};
  }
  static Document number(double value) { return {.kind = Document::Kind::number, .number = value}; }
};

TEST_CASE("prometheus.exporter.mongodb reads the diagnostic data of MongoDB 8") {
  using namespace prometheus::exporter_mongodb;
  Mongo8 client;
  Metrics metrics;
  Naming naming({}, false, metrics);
  REQUIRE(collect_diagnostics({client, Server(), CollectorOptions(), naming}));
  const std::string text = metrics.write();
  CAPTURE(text);
  CHECK(text.contains("\nmongodb_ss_uptime 5\n"));
  CHECK(text.contains("\nmongodb_sys_cpus 2\n"));
}

}  // namespace
}  // namespace alloy

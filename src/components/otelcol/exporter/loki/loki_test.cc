#include <doctest/doctest.h>

#include "base/testing/large_test.h"
#include "components/otelcol/exporter/loki/log_line.h"
#include "components/otelcol/exporter/loki/record_labels.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/otelcol/shared/testing/test_requests.h"

namespace alloy {
extern const ComponentType otelcol_exporter_loki;
}

namespace alloy::otelcol::exporter_loki {
namespace {

std::string line_of(std::string_view body, LineFormat format) {
  Scratch scratch;
  otlp::LogRecord record;
  record.body = otlp::AnyValue::text(body);
  record.severity_text = "Info";
  otlp::Attributes attributes;
  attributes.set(scratch, "n", otlp::AnyValue::integer(7));
  const otlp::Attributes resource;
  std::string line;
  OutputBudget budget(1 << 20);
  CHECK(append_line({record, attributes, resource, {}}, format, line, budget));
  return line;
}

}  // namespace

TEST_CASE("a record becomes a line in three formats") {
  CHECK(line_of("a <b>", LineFormat::json) ==
        R"({"body":"a \u003cb\u003e","severity":"Info","attributes":{"n":7}})");
  CHECK(line_of("x=1 plain", LineFormat::logfmt) == "x=1 plain= severity=Info attribute_n=7");
  CHECK(line_of("a <b>", LineFormat::raw) == "a <b>");
}

TEST_CASE("a body of pairs keeps them, and the record's own values replace them") {
  Scratch scratch;
  otlp::LogRecord record;
  otlp::AnyValue body = otlp::AnyValue::map(scratch);
  body.as_map().set(scratch, "severity", otlp::AnyValue::text("old"));
  body.as_map().set(scratch, "n", otlp::AnyValue::real(2e6));
  body.as_map().set(scratch, "none", {});
  record.body = body;
  record.severity_text = "null";
  std::string line;
  OutputBudget budget(1 << 20);
  CHECK(append_line({record, {}, {}, {}}, LineFormat::logfmt, line, budget));
  CHECK(line == "severity=\"null\" n=2e+06");
}

TEST_CASE("hints name the attributes that become labels, also members of maps") {
  Scratch scratch;
  otlp::LogRecord record;
  record.severity_number = 10;
  const auto set = [&](otlp::Attributes& attributes, const char* name, const char* value) {
    attributes.set(scratch, name, otlp::AnyValue::text(value));
  };
  otlp::AnyValue user = otlp::AnyValue::map(scratch);
  set(user.as_map(), "id", "7");
  record.attributes.set(scratch, "user", user);
  set(record.attributes, "host.name", "own");
  set(record.attributes, "loki.attribute.labels", "user.id, missing, __");
  set(record.attributes, "loki.resource.labels", "host.name");
  otlp::Attributes resource;
  set(resource, "host.name", "h");
  set(resource, "service.name", "s");
  using Labels = decltype(LabelledRecord::labels);
  LabelledRecord labelled = label_record(record, resource, scratch);
  CHECK(labelled.labels == Labels{{"exporter", "OTLP"},
                                  {"host_name", "h"},
                                  {"job", "s"},
                                  {"level", "INFO2"},
                                  {"user_id", "7"}});
  // The map stays in the line, and so does the value that isn't in a label.
  CHECK(labelled.attributes.size() == 2);
  CHECK(labelled.resource.size() == 1);
  set(record.attributes, "level", "notice");
  CHECK(label_record(record, resource, scratch).labels[3].second == "notice");
}

// Keeps how many entries each batch had.
class BatchSizes final : public LogsReceiver {
 public:
  Result<> receive(const LogBatch& batch) override {
    if (sizes.size() == room) return fail("full", ErrorKind::full);
    sizes.push_back(batch.entries.size());
    return {};
  }
  std::vector<size_t> sizes;
  size_t room = SIZE_MAX;
};

TEST_CASE("a resource that makes every line large leads to several batches" * large_test()) {
  SeriesStore store;
  TestExporter exporter(otelcol_exporter_loki);
  exporter.harness().services().add<SeriesStore>(store);
  const auto next = std::make_shared<BatchSizes>();
  exporter.harness().variables().set("next", encapsulate<LogsReceiver>(next));
  exporter.start("forward_to = [next]");
  const std::string value(9 << 20, 'x');
  REQUIRE(exporter.send(otlp::Signal::logs,
                        R"({"resourceLogs":[{"resource":{"attributes":[{"key":"a","value":)"
                        R"({"stringValue":")" +
                            value + R"("}}]},"scopeLogs":[{"logRecords":[{},{},{}]}]}]})"));
  CHECK(next->sizes == std::vector<size_t>{2, 1});

  // If the last one is refused, the request comes again without the first.
  next->sizes.clear();
  next->room = 1;
  const std::string encoded = items_of_large_resource(otlp::Signal::logs, 9 << 20, 3);
  const DeliveryPointer delivery = Delivery::create([](Delivery::Outcome) {});
  CHECK(!exporter.send_encoded(otlp::Signal::logs, encoded, delivery));
  next->room = SIZE_MAX;
  CHECK(exporter.send_encoded(otlp::Signal::logs, encoded, delivery));
  CHECK(next->sizes == std::vector<size_t>{2, 1});
}

TEST_CASE("a request whose lines would be too much is refused before the first one goes on") {
  SeriesStore store;
  TestExporter exporter(otelcol_exporter_loki);
  exporter.harness().services().add<SeriesStore>(store);
  const auto next = std::make_shared<BatchSizes>();
  exporter.harness().variables().set("next", encapsulate<LogsReceiver>(next));
  exporter.start("forward_to = [next]");
  const auto sent = send_encoded(exporter.harness(), otlp::Signal::logs,
                                 items_of_large_resource(otlp::Signal::logs, 200'000, 3000));
  REQUIRE(!sent);
  CHECK(sent.error().kind() == ErrorKind::invalid);
  CHECK(exporter.harness().metric("otelcol_processor_rejected_items_total") == 3000);
  CHECK(next->sizes.empty());
}

}  // namespace alloy::otelcol::exporter_loki

#include <doctest/doctest.h>

#include "components/otelcol/exporter/kafka/message_sender.h"
#include "components/otelcol/exporter/kafka/partition_chooser.h"
#include "components/otelcol/exporter/kafka/settings.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/otelcol/shared/testing/test_large_resource.h"

namespace alloy {

extern const ComponentType otelcol_exporter_kafka;

namespace otelcol {
namespace {

using exporter_kafka::KafkaMessages;

constexpr std::string_view full_span =
    R"({"traceId":"0102030405060708090a0b0c0d0e0f10","spanId":"0000000000000001",)"
    R"("parentSpanId":"0000000000000002","name":"GET","kind":2,)"
    R"("startTimeUnixNano":"1750000000000000000","endTimeUnixNano":"1750000000005000000",)"
    R"("status":{"code":2,"message":"bad"},"attributes":[{"key":"net.peer.ip","value":)"
    R"({"stringValue":"10.0.0.1"}},{"key":"n","value":{"intValue":"7"}}]})";

std::string encoded_spans(std::string_view spans) {
  return wire::otlp_from_json(otlp::Signal::traces, spans_json(spans)).value();
}

KafkaMessages messages_of(const exporter_kafka::Arguments& arguments, otlp::Signal signal,
                          std::string_view encoded, const otlp::ClientContext* client = nullptr) {
  OutputBudget budget(1 << 20);
  return exporter_kafka::make_messages(
             {.signal = signal, .encoded = encoded, .client = client},
             exporter_kafka::message_settings_of(arguments, signal).value(), budget)
      .value();
}

Result<KafkaMessages> spans_in(const char* encoding, std::string_view spans = full_span) {
  exporter_kafka::Arguments arguments;
  arguments.encoding = encoding;
  OutputBudget budget(1 << 20);
  const std::string encoded = encoded_spans(spans);
  return exporter_kafka::make_messages(
      {.signal = otlp::Signal::traces, .encoded = encoded},
      exporter_kafka::message_settings_of(arguments, otlp::Signal::traces).value(), budget);
}

}  // namespace

TEST_CASE("each trace is a message with its id as the key, if that is wanted") {
  const std::string encoded = encoded_spans(
      R"({"traceId":"01000000000000000000000000000000","spanId":"0000000000000001","name":"a"},)"
      R"({"traceId":"02000000000000000000000000000000","spanId":"0000000000000002","name":"b"},)"
      R"({"traceId":"01000000000000000000000000000000","spanId":"0000000000000003","name":"c"})");
  exporter_kafka::Arguments arguments;
  CHECK(messages_of(arguments, otlp::Signal::traces, encoded).messages.size() == 1);
  arguments.partition_traces_by_id = true;
  const KafkaMessages parted = messages_of(arguments, otlp::Signal::traces, encoded);
  REQUIRE(parted.messages.size() == 2);
  CHECK(parted.messages[0].topic == "otlp_spans");
  CHECK(parted.messages[0].key == "01000000000000000000000000000000");
  CHECK(parted.messages[0].items == 2);
}

TEST_CASE("topics come from the sender, the resource or the arguments, in this order") {
  const std::string encoded =
      wire::otlp_from_json(otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"x"}})"))
          .value();
  exporter_kafka::Arguments arguments;
  arguments.topic = "all";
  arguments.include_metadata_keys = {"X-Tenant"};
  CHECK(messages_of(arguments, otlp::Signal::logs, encoded).messages[0].topic == "all");
  arguments.topic_from_attribute = "service.name";
  CHECK(messages_of(arguments, otlp::Signal::logs, encoded).messages[0].topic == "s");
  arguments.logs.emplace().topic_from_metadata_key = "X-Topic";
  const otlp::ClientContext client{.metadata = {{"x-topic", {"own"}}, {"x-tenant", {"t", "u"}}}};
  const KafkaMessages made = messages_of(arguments, otlp::Signal::logs, encoded, &client);
  CHECK(made.messages[0].topic == "own");
  const std::vector<std::pair<std::string, std::string>> headers = {{"X-Tenant", "t"},
                                                                    {"X-Tenant", "u"}};
  CHECK(made.headers == headers);
  arguments.record_headers["team"].value = "red";
  CHECK(messages_of(arguments, otlp::Signal::logs, encoded).headers.at(0).second == "red");
}

TEST_CASE("spans can have the form of Jaeger") {
  const auto spans = spans_in("jaeger_json").value().messages;
  REQUIRE(spans.size() == 1);
  CHECK(spans[0].key == "0102030405060708090a0b0c0d0e0f10");
  CHECK(spans[0].value ==
        R"({"traceId":"AQIDBAUGBwgJCgsMDQ4PEA==","spanId":"AAAAAAAAAAE=","operationName":"GET",)"
        R"("references":[{"traceId":"AQIDBAUGBwgJCgsMDQ4PEA==","spanId":"AAAAAAAAAAI="}],)"
        R"("startTime":"2025-06-15T15:06:40Z","duration":"0.005s","tags":[{"key":"net.peer.ip",)"
        R"("vStr":"10.0.0.1"},{"key":"n","vType":"INT64","vInt64":"7"},{"key":"span.kind",)"
        R"("vStr":"server"},{"key":"otel.status_code","vStr":"ERROR"},{"key":"error",)"
        R"("vType":"BOOL","vBool":true},{"key":"otel.status_description","vStr":"bad"}],)"
        R"("process":{"serviceName":"s"}})");
  CHECK(spans_in("jaeger_proto").value().messages[0].value.contains("10.0.0.1"));
}

TEST_CASE("spans can have the form of Zipkin") {
  CHECK(spans_in("zipkin_json").value().messages[0].value ==
        R"([{"traceId":"0102030405060708090a0b0c0d0e0f10","id":"0000000000000001",)"
        R"("parentId":"0000000000000002","name":"get","kind":"SERVER",)"
        R"("timestamp":1750000000000000,"duration":5000,"localEndpoint":{"serviceName":"s"},)"
        R"("tags":{"error":"true","n":"7","net.peer.ip":"10.0.0.1",)"
        R"("otel.status_code":"STATUS_CODE_ERROR","otel.status_description":"bad"}}])");
  CHECK_FALSE(spans_in("zipkin_proto", R"({"name":"no ids"})"));
}

TEST_CASE("only some messages for Kafka repeat the resource") {
  const auto repeats = [](const exporter_kafka::Arguments& arguments) {
    return exporter_kafka::message_settings_of(arguments, otlp::Signal::traces)
        ->repeats_resources();
  };
  exporter_kafka::Arguments arguments;
  CHECK_FALSE(repeats(arguments));
  arguments.encoding = "zipkin_proto";
  CHECK(repeats(arguments));
  arguments.encoding = "";
  arguments.partition_traces_by_id = true;
  CHECK(repeats(arguments));
}

TEST_CASE("partitions are taken in turn, or where the least is under way") {
  using exporter_kafka::PartitionChooser;
  PartitionChooser in_turn(PartitionChooser::Way::round_robin);
  CHECK(in_turn.choose("t", 3) == 0);
  CHECK(in_turn.choose("t", 3) == 1);
  CHECK(in_turn.choose("u", 3) == 0);
  PartitionChooser least(PartitionChooser::Way::least_backup);
  CHECK(least.choose("t", 2) == 0);
  CHECK(least.choose("t", 2) == 1);
  least.release("t", 1);
  CHECK(least.choose("t", 2) == 1);
}

TEST_CASE("messages that the brokers took don't come again with one that they refused") {
  // The brokers of the second message are away at first.
  struct HalfProducer final : exporter_kafka::Producer {
    Task<std::vector<exporter_kafka::MessageOutcome>> send(const KafkaMessages* messages,
                                                           size_t first, StopToken) override {
      std::vector<exporter_kafka::MessageOutcome> outcomes;
      for (size_t i = first; i < messages->messages.size(); ++i) {
        const std::string& topic = messages->messages[i].topic;
        const bool is_taken = topic != "b" || asked.contains("b");
        asked += topic;
        outcomes.push_back({.is_taken = is_taken, .problem = "leader not available"});
      }
      co_return outcomes;
    }
    void set_token(const std::string&, WallTime) override {}
    void refuse_token(const std::string&) override {}
    std::string asked;
  };
  const auto producer = std::make_shared<HalfProducer>();
  const std::string encoded =
      wire::otlp_from_json(otlp::Signal::logs,
                           R"({"resourceLogs":[)"
                           R"({"resource":{"attributes":[{"key":"t","value":)"
                           R"({"stringValue":"a"}}]},"scopeLogs":[{"logRecords":)"
                           R"([{"severityText":"x"}]}]},)"
                           R"({"resource":{"attributes":[{"key":"t","value":)"
                           R"({"stringValue":"b"}}]},"scopeLogs":[{"logRecords":)"
                           R"([{"severityText":"x"}]}]},)"
                           R"({"resource":{"attributes":[{"key":"t","value":)"
                           R"({"stringValue":"c"}}]},"scopeLogs":[{"logRecords":)"
                           R"([{"severityText":"x"}]}]}]})")
          .value();
  exporter_kafka::Arguments arguments;
  arguments.topic_from_attribute = "t";
  exporter_kafka::KafkaSender::SettingsOfSignals settings;
  settings.fill(exporter_kafka::message_settings_of(arguments, otlp::Signal::logs).value());
  PiecewiseSender sender(std::make_shared<exporter_kafka::KafkaSender>(producer, settings), {});
  size_t parts_sent = 0;
  LeftOut left_out;
  const ExportRequest request{.signal = otlp::Signal::logs,
                              .encoded = encoded,
                              .items = 3,
                              .parts_sent = &parts_sent,
                              .left_out = &left_out};
  struct Run {
    static Task<> send(RequestSender* sender, ExportRequest request, bool is_taken) {
      const auto refusal = co_await sender->send(request, {});
      CHECK(refusal.has_value() != is_taken);
    }
  };
  Executor executor(1);
  executor.run(Run::send(&sender, request, false));
  executor.run(Run::send(&sender, request, true));
  CHECK(producer->asked == "abcb");
}

// librdkafka brings brokers of its own for tests.
TEST_CASE("the brokers take messages, and refuse alone the one that is too large") {
  Executor executor(2);
  MetricRegistry metrics;
  struct Run {
    static Task<> send(Executor* executor, MetricRegistry* metrics) {
      auto producer =
          exporter_kafka::Producer::open({.settings = {{"test.mock.num.brokers", "1"},
                                                       {"message.max.bytes", "1000"},
                                                       {"linger.ms", "0"}},
                                          .partitioning = exporter_kafka::Partitioning::round_robin,
                                          .metrics = *metrics,
                                          .blocking = executor->blocking()});
      REQUIRE_MESSAGE(producer, (producer ? "" : producer.error().message()));
      const KafkaMessages messages{.messages = {{"t", "k", "small", 1},
                                                {"t", "", std::string(5000, 'x'), 1},
                                                {"t", "", "last", 1}},
                                   .headers = {{"h", "v"}}};
      const auto outcomes = co_await (*producer)->send(&messages, 0, {});
      REQUIRE(outcomes.size() == 3);
      CHECK(outcomes[0].is_taken);
      CHECK(outcomes[1].is_permanent);
      CHECK(outcomes[2].is_taken);
    }
  };
  executor.run(Run::send(&executor, &metrics));
}

TEST_CASE("each message for a topic that mustn't be created is refused by itself") {
  Executor executor(2);
  MetricRegistry metrics;
  struct Run {
    static Task<> send(Executor* executor, MetricRegistry* metrics) {
      auto producer = exporter_kafka::Producer::open({.settings = {{"test.mock.num.brokers", "1"}},
                                                      .creates_topics = false,
                                                      .metrics = *metrics,
                                                      .blocking = executor->blocking()});
      REQUIRE_MESSAGE(producer, (producer ? "" : producer.error().message()));
      const KafkaMessages messages{.messages = {{"a", "", "x", 1}, {"b", "", "x", 1}},
                                   .headers = {}};
      const auto outcomes = co_await (*producer)->send(&messages, 0, {});
      REQUIRE(outcomes.size() == 2);
      for (const auto& outcome : outcomes) {
        CHECK_FALSE(outcome.is_taken);
        CHECK_FALSE(outcome.is_permanent);  // Somebody may create the topic.
        CHECK(outcome.problem == "there is no such topic");
      }
    }
  };
  executor.run(Run::send(&executor, &metrics));
}

TEST_CASE("otelcol.exporter.kafka has room for its largest message in a request") {
  exporter_kafka::Arguments arguments{.protocol_version = "2.0.0"};
  exporter_kafka::ProducerArguments& producer = arguments.producer.emplace();
  CHECK(exporter_kafka::producer_settings_of(arguments));
  producer.max_message_bytes = 200 << 20;
  CHECK(exporter_kafka::producer_settings_of(arguments).error().message().starts_with(
      "producer.max_broker_write_bytes has to be at least 209715200"));
  producer.max_broker_write_bytes = 200 << 20;
  CHECK(exporter_kafka::producer_settings_of(arguments));
}

TEST_CASE("otelcol.exporter.kafka says what is wrong with its settings") {
  TestExporter exporter(otelcol_exporter_kafka);
  const auto updated = exporter.harness().update(
      "protocol_version = \"2.0.0\"\npartition_logs_by_trace_id = true\n"
      "partition_logs_by_resource_attributes = true\n");
  REQUIRE_FALSE(updated);
  CHECK(updated.error().message().contains("cannot both be enabled"));
}

TEST_CASE("otelcol.exporter.kafka refuses TLS that its library can't have") {
  exporter_kafka::Arguments arguments{.protocol_version = "2.0.0"};
  TlsSettings& tls = arguments.tls.emplace().settings;
  const auto refusal = [&] {
    const auto settings = exporter_kafka::producer_settings_of(arguments);
    return settings ? "" : settings.error().message();
  };
  tls.cipher_suites = {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"};
  tls.curve_preferences = {"P256"};
  CHECK(refusal().empty());
  tls.min_version = "1.3";
  CHECK(refusal().contains("chooses between TLS 1.2 and 1.3"));
  tls.min_version = "1.2";
  tls.include_system_ca_certs_pool = true;
  CHECK(refusal().empty());
  tls.ca_pem = "x";
  CHECK(refusal().empty());
}

TEST_CASE("otelcol.exporter.kafka tells its library what Go's client does by itself") {
  exporter_kafka::Arguments arguments{.protocol_version = "2.0.0"};
  const auto has = [&](const char* name, const char* value) {
    const auto library = exporter_kafka::producer_settings_of(arguments).value().library;
    return std::ranges::count(library, std::pair<std::string, std::string>(name, value)) == 1;
  };
  CHECK_FALSE(has("enable.idempotence", "true"));
  arguments.producer.emplace().required_acks = -1;
  CHECK(has("enable.idempotence", "true"));
  arguments.producer->compression = "zstd";
  arguments.producer->compression_params.emplace().level = 19;
  CHECK(has("compression.level", "12"));
  arguments.tls.emplace().insecure = true;
  CHECK(has("security.protocol", "plaintext"));
  arguments.tls->settings.ca_pem = "x";
  CHECK(has("security.protocol", "ssl"));
}

TEST_CASE("a message that is too large is halved, and only an item that is too large is lost") {
  struct StrictProducer final : exporter_kafka::Producer {
    Task<std::vector<exporter_kafka::MessageOutcome>> send(const KafkaMessages* messages,
                                                           size_t first, StopToken) override {
      const std::string& value = messages->messages[first].value;
      const bool fits = value.size() < 3000;
      if (fits) taken += value;
      co_return std::vector<exporter_kafka::MessageOutcome>{
          {.is_taken = fits, .is_permanent = !fits, .is_too_large = !fits}};
    }
    void set_token(const std::string&, WallTime) override {}
    void refuse_token(const std::string&) override {}
    std::string taken;
  };
  struct Run {
    static Task<> send(RequestSender* sender, ExportRequest request) {
      const auto refusal = co_await sender->send(request, {});
      CHECK_FALSE(refusal);
    }
  };
  std::string records;
  for (int i = 0; i < 9; ++i) {
    records += fmt::format(R"({}{{"body":{{"stringValue":"line-{}{}"}}}})", i == 0 ? "" : ",", i,
                           std::string(i == 4 ? 5000 : 1000, '.'));
  }
  const std::string encoded = wire::otlp_from_json(otlp::Signal::logs, logs_json(records)).value();
  for (const auto encoding :
       {exporter_kafka::Encoding::otlp_proto, exporter_kafka::Encoding::otlp_json}) {
    const auto producer = std::make_shared<StrictProducer>();
    exporter_kafka::KafkaSender::SettingsOfSignals settings;
    settings.fill({.topic = "t", .topic_from_metadata_key = "X-Topic", .encoding = encoding});
    PiecewiseSender sender(std::make_shared<exporter_kafka::KafkaSender>(producer, settings), {});
    CHECK(sender.client_keys().headers == std::set<std::string>{"x-topic"});
    size_t parts_sent = 0;
    LeftOut left_out;
    Executor(1).run(Run::send(&sender, {.signal = otlp::Signal::logs,
                                        .encoded = encoded,
                                        .items = 9,
                                        .parts_sent = &parts_sent,
                                        .left_out = &left_out}));
    CHECK(left_out.items == 1);
    CHECK(left_out.taken_items == 8);
    std::string order;
    for (size_t at = 0; (at = producer->taken.find("line-", at)) != std::string::npos; ++at)
      order += producer->taken[at + 5];
    CHECK(order == "01235678");
  }
}

TEST_CASE("no message is made of a resource that is larger than max_message_bytes") {
  const std::string small = records_of_large_resource(1, 3);
  const std::string encoded = records_of_large_resource(2000, 5) + small;
  OutputBudget budget(1 << 20);
  const auto made =
      exporter_kafka::make_messages({.signal = otlp::Signal::logs, .encoded = encoded, .items = 8},
                                    {.topic = "t", .message_bytes_max = 1000}, budget);
  REQUIRE(made);
  CHECK(made->oversized_items == 5);
  REQUIRE(made->messages.size() == 1);
  CHECK(made->messages[0].value == small);
}

TEST_CASE("a resource that is too large for any message isn't copied for each of its items") {
  struct CountingProducer final : exporter_kafka::Producer {
    Task<std::vector<exporter_kafka::MessageOutcome>> send(const KafkaMessages* messages,
                                                           size_t first, StopToken) override {
      const size_t size = messages->messages[first].value.size();
      bytes += size;
      co_return std::vector<exporter_kafka::MessageOutcome>{{.is_taken = size < 50'000,
                                                             .is_permanent = size >= 50'000,
                                                             .is_too_large = size >= 50'000}};
    }
    void set_token(const std::string&, WallTime) override {}
    void refuse_token(const std::string&) override {}
    size_t bytes = 0;
  };
  struct Run {
    static Task<> send(RequestSender* sender, ExportRequest request) {
      const auto refusal = co_await sender->send(request, {});
      CHECK_FALSE(refusal);
    }
  };
  const std::string encoded =
      records_of_large_resource(100'000, 2000) + records_of_large_resource(1, 3);
  const auto producer = std::make_shared<CountingProducer>();
  exporter_kafka::KafkaSender::SettingsOfSignals settings;
  settings.fill({.topic = "t"});
  PiecewiseSender sender(std::make_shared<exporter_kafka::KafkaSender>(producer, settings), {});
  size_t parts_sent = 0;
  LeftOut left_out;
  Executor(1).run(Run::send(&sender, {.signal = otlp::Signal::logs,
                                      .encoded = encoded,
                                      .items = 2003,
                                      .parts_sent = &parts_sent,
                                      .left_out = &left_out}));
  CHECK(left_out.items == 2000);
  CHECK(left_out.taken_items == 3);
  CHECK(producer->bytes < 100 * encoded.size());
}

}  // namespace otelcol
}  // namespace alloy

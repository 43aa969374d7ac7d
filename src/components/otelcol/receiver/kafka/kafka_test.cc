#include <atomic>
#include <chrono>
#include <functional>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/mutex.h"
#include "components/otelcol/receiver/kafka/jaeger_json.h"
#include "components/otelcol/receiver/kafka/messages.h"
#include "components/otelcol/receiver/kafka/settings.h"
#include "components/otelcol/receiver/zipkin/testing/test_payloads.h"
#include "components/otelcol/shared/testing/test_fetcher.h"

namespace alloy {

extern const ComponentType otelcol_receiver_kafka;

namespace otelcol {
namespace {

using otlp::Signal;

// Reads a message. Returns the telemetry as OTLP's JSON, or the error.
std::string read_kafka_message(Signal signal, const std::string& encoding, std::string_view bytes) {
  const auto read = receiver_kafka::message_reader_of(signal, encoding);
  if (!read) return read.error().message();
  std::string telemetry;
  const auto content = (*read)(bytes, 5, telemetry);
  if (!content) return content.error().message();
  std::string json;
  wire::append_otlp_json(signal, telemetry, json);
  return json;
}

constexpr std::string_view arguments_of_kafka =
    "brokers = [\"127.0.0.1:1\"]\nprotocol_version = \"2.0.0\"\noutput { logs = [test] }\n";

struct SilentHost final : ComponentHost {
  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState, std::string) override {}
};

// Answers when the test wants it to.
class LateConsumer final : public Consumer {
 public:
  Result<> receive(const otlp::Batch& batch) override {
    const MutexLock lock(mutex_);
    CHECK(batch.is_stored);
    waiting_.push_back(batch.delivery);
    return {};
  }
  size_t waiting() const {
    const MutexLock lock(mutex_);
    return waiting_.size();
  }
  void answer() {
    std::vector<DeliveryPointer> answered;
    const MutexLock lock(mutex_);
    answered.swap(waiting_);
  }

 private:
  mutable Mutex mutex_;
  std::vector<DeliveryPointer> waiting_ GUARDED_BY(mutex_);
};

// Knows where the partition ends, and one header.
struct KnownDetails final : kafka::MessageDetails {
  std::vector<std::pair<std::string_view, std::string_view>> headers() const override {
    return {{"tenant", "t"}};
  }
  int64_t end_offset() const override { return end; }

  int64_t end = 0;
};

// Gathers lines and passes them on to a consumer.
class LineGatherer {
 public:
  explicit LineGatherer(receiver_kafka::GathererSettings settings, const std::string& encoding) {
    settings.signal = Signal::logs;
    settings.read = receiver_kafka::message_reader_of(Signal::logs, encoding).value();
    forwarder_.set_output({.logs = {consumer_}});
    gatherer_ = std::make_unique<receiver_kafka::TelemetryGatherer>(options_, forwarder_, topics_,
                                                                    std::move(settings));
  }

  void add(std::string_view line, int32_t partition = 0) {
    CHECK(gatherer_->add({.topic = "t", .partition = partition, .value = line}));
  }
  void add(const kafka::Message& message) { CHECK(gatherer_->add(message)); }
  size_t messages() const { return gatherer_->items(); }
  void forget(int32_t partition) { gatherer_->forget({.topic = "t", .number = partition}); }
  void end_and_rest(int32_t partition, Duration time) {
    gatherer_->end({.topic = "t", .number = partition});
    gatherer_->rest();
    clock_.advance(time);
    gatherer_->rest();
  }

  // Tells whether the delivery ends by itself.
  bool is_delivered() {
    return is_delivered_while([&](StopSource&, const std::atomic<bool>& is_done) {
      wait_until([&] { return is_done || clock_.sleepers() > 0; });
    });
  }

  // Stops while the consumer has all lines, which then answers. Tells whether they are delivered.
  bool is_delivered_late(size_t lines) {
    const auto late = std::make_shared<LateConsumer>();
    forwarder_.set_output({.logs = {late}});
    return is_delivered_while([&](StopSource& stop, const std::atomic<bool>&) {
      wait_until([&] { return late->waiting() >= lines; });
      stop.request_stop();
      late->answer();
    });
  }

  // The first message makes a reload remove the output and ask for a stop.
  void deliver_into_reload() {
    struct Reloading final : Consumer {
      Result<> receive(const otlp::Batch&) override {
        reload();
        return {};
      }
      std::function<void()> reload;
    };
    StopSource stop;
    const auto reloading = std::make_shared<Reloading>();
    reloading->reload = [&] {
      forwarder_.set_output({});
      stop.request_stop();
    };
    forwarder_.set_output({.logs = {reloading}});
    const auto deliver = [](kafka::Gatherer* gatherer, StopToken token) -> Task<> {
      (void)co_await gatherer->deliver(std::move(token));
    };
    executor_.run(deliver(gatherer_.get(), stop.get_token()));
  }

  // Adds an output that is full at first. Tells whether it gets everything once it has room.
  bool is_delivered_to_both() {
    const auto full = std::make_shared<TestConsumer>();
    full->set_full(true);
    forwarder_.set_output({.logs = {consumer_, full}});
    const bool is_done =
        is_delivered_while([&](StopSource&, const std::atomic<bool>& is_delivered) {
          wait_until([&] { return clock_.sleepers() > 0; });
          full->set_full(false);
          wait_until([&] {
            clock_.advance(1min);
            return is_delivered.load();
          });
        });
    return is_done && full->items() == consumer_->items();
  }

  // The consumer refuses the message "second" until the clock has reached `until`. Tells whether
  // the delivery has ended by then, or soon after if `makes_room`.
  bool is_delivered_after(Duration until, bool makes_room) {
    struct Narrow final : Consumer {
      Result<> receive(const otlp::Batch& batch) override {
        if (is_full && batch.encoded.contains("second")) return fail("full", ErrorKind::full);
        return next->receive(batch);
      }
      std::shared_ptr<TestConsumer> next;
      std::atomic<bool> is_full = true;
    };
    const auto narrow = std::make_shared<Narrow>();
    narrow->next = consumer_;
    forwarder_.set_output({.logs = {narrow}});
    return is_delivered_while([&](StopSource&, const std::atomic<bool>& is_done) {
      for (Duration time{}; time <= until; time += 1min) {
        wait_until([&] { return is_done || clock_.sleepers() > 0; });
        if (time == until) narrow->is_full = !makes_room;
        clock_.advance(1min);
      }
      wait_until([&] {
        clock_.advance(1min);
        return is_done || !makes_room;
      });
    });
  }
  std::optional<int64_t> finished_until(int64_t end) const {
    return gatherer_->finished_until({.topic = "t", .number = 0}, end);
  }

  TestConsumer& consumer() { return *consumer_; }
  double lag() {
    return metrics_
        .gauge("otelcol_kafka_receiver_offset_lag_ratio", "", {{"partition", "0"}, {"topic", "t"}})
        .value();
  }
  // The number of records that are counted as "accepted" or "refused".
  double counted(std::string_view outcome) {
    return metrics_
        .counter(fmt::format("otelcol_receiver_{}_log_records_total", outcome), "",
                 {{"receiver", "kafka/x"}, {"transport", "kafka"}})
        .value();
  }
  double given_up() {
    return metrics_.counter("otelcol_receiver_dropped_log_records_total", "", {{"reason", "full"}})
        .value();
  }
  double unreadable() {
    return metrics_
        .counter("otelcol_kafka_receiver_unmarshal_failed_log_records_total", "",
                 {{"partition", "0"}, {"topic", "t"}})
        .value();
  }

 private:
  static void wait_until(const std::function<bool()>& condition) {
    const auto give_up_at = std::chrono::steady_clock::now() + 20s;
    while (!condition() && std::chrono::steady_clock::now() < give_up_at) std::this_thread::yield();
  }
  // Delivers on another thread until `meanwhile` returns, and then asks it to stop.
  bool is_delivered_while(
      const std::function<void(StopSource& stop, const std::atomic<bool>& is_done)>& meanwhile) {
    StopSource stop;
    std::atomic<bool> is_done = false;
    std::jthread running([&] {
      const auto deliver = [&]() -> Task<> {
        is_done = (co_await gatherer_->deliver(stop.get_token())).has_value();
      };
      executor_.run(deliver());
    });
    meanwhile(stop, is_done);
    stop.request_stop();
    running.join();
    return is_done;
  }

  Executor executor_{1};
  ManualClock clock_;
  Services services_;
  MetricRegistry metrics_;
  SilentHost host_;
  const Options options_{.id = "x",
                         .label = "x",
                         .module_path = "",
                         .data_path = "",
                         .logger = {},
                         .metrics = metrics_,
                         .executor = executor_,
                         .strand = executor_.strand(),
                         .clock = clock_,
                         .services = services_,
                         .stability_min = Stability::experimental,
                         .host = host_};
  std::shared_ptr<TestConsumer> consumer_ = std::make_shared<TestConsumer>();
  Forwarder forwarder_{options_, "kafka"};
  receiver_kafka::TopicSeries topics_{options_};
  std::unique_ptr<receiver_kafka::TelemetryGatherer> gatherer_;
};

// Tells whether the delivery of a line ends by itself if the consumer refuses it for good.
bool ends_refused(std::string_view line, bool holds_invalid) {
  LineGatherer gatherer({.holds_failed = !holds_invalid, .holds_invalid = holds_invalid}, "json");
  gatherer.consumer().refuse(Refusal{.code = StatusCode::invalid_argument,
                                     .message = "no",
                                     .retry_after = std::nullopt,
                                     .is_permanent = true});
  gatherer.add(line);
  return gatherer.is_delivered();
}

}  // namespace

TEST_CASE("messages that fail for good are dropped, or hold up the others if that is wanted") {
  for (const std::string_view line : {R"({"a":1})", "this is no JSON"}) {
    CHECK(ends_refused(line, false));
    CHECK_FALSE(ends_refused(line, true));
  }
}

TEST_CASE("records count as refused if the next component takes them and refuses them later") {
  LineGatherer gatherer({}, "text");
  gatherer.add("taken");
  REQUIRE(gatherer.is_delivered());
  gatherer.consumer().refuse(
      Refusal{.message = "no", .retry_after = std::nullopt, .is_permanent = true});
  gatherer.add("refused");
  REQUIRE(gatherer.is_delivered());
  CHECK(gatherer.counted("accepted") == 1);
  CHECK(gatherer.counted("refused") == 1);
}

TEST_CASE("records of Azure that can't be read are counted and hold up nothing") {
  LineGatherer gatherer({.holds_invalid = true}, "azure_resource_logs");
  gatherer.add(R"({"records":[{"time":"noon"},{"time":""}]})");
  CHECK(gatherer.is_delivered());
  CHECK(gatherer.unreadable() == 2);
}

TEST_CASE("messages of a partition are joined if the next component joins them anyway") {
  for (const bool may_join : {true, false}) {
    CAPTURE(may_join);
    LineGatherer gatherer({.may_join = [may_join] { return may_join; }}, "text");
    for (const std::string_view line : {"one", "two", "three"}) gatherer.add(line);
    gatherer.add("given back", 1);
    gatherer.add("other", 2);
    CHECK(gatherer.messages() == 5);
    gatherer.forget(1);
    CHECK(gatherer.messages() == 4);
    REQUIRE(gatherer.is_delivered());
    CHECK(gatherer.messages() == 0);
    CHECK(gatherer.consumer().items() == 4);
    const auto taken = gatherer.consumer().take();
    REQUIRE(taken.size() == (may_join ? 2 : 4));
    CHECK(taken.front().contains("three") == may_join);
    CHECK(taken.back().contains("other"));
  }
}

TEST_CASE("a component that answers late gets all messages, and may answer while all stops") {
  LineGatherer gatherer({}, "text");
  constexpr int lines = 30;
  for (int i = 0; i < lines; ++i) gatherer.add("line");
  CHECK(gatherer.is_delivered_late(lines));
}

TEST_CASE("the messages that a reload interrupts are not committed") {
  LineGatherer gatherer({}, "text");
  for (int64_t i = 0; i < 30; ++i) gatherer.add({.topic = "t", .offset = i, .value = "line"});
  gatherer.deliver_into_reload();
  CHECK(gatherer.finished_until(30) == 1);
}

TEST_CASE("an output gets each message once while another one is full") {
  LineGatherer gatherer({}, "text");
  gatherer.add("line");
  CHECK(gatherer.is_delivered_to_both());
  CHECK(gatherer.consumer().items() == 1);
}

TEST_CASE("by default a refused message waits without end, and the later ones wait behind it") {
  for (const bool makes_room : {true, false}) {
    CAPTURE(makes_room);
    const receiver_kafka::Arguments defaults{.protocol_version = "2.0.0"};
    LineGatherer gatherer(receiver_kafka::receiver_settings_of(defaults, Signal::logs)->gatherer,
                          "text");
    int64_t offset = 10;
    for (const std::string_view line : {"first", "second", "third"})
      gatherer.add(kafka::Message{.topic = "t", .offset = offset++, .key = "", .value = line});
    CHECK(gatherer.is_delivered_after(20min, makes_room) == makes_room);
    const auto taken = gatherer.consumer().take();
    REQUIRE(taken.size() == (makes_room ? 3 : 1));
    CHECK(taken.back().contains(makes_room ? "third" : "first"));
    // After a stop, the next reader goes on with the refused message.
    if (!makes_room) CHECK(gatherer.finished_until(offset) == 11);
  }
}

TEST_CASE("a message whose retries end is counted as lost") {
  LineGatherer gatherer({.retries = {.trial_max = 1min}}, "text");
  gatherer.add("second");
  CHECK(gatherer.is_delivered_after(30min, false));
  CHECK(gatherer.given_up() == 1);
}

TEST_CASE("the lag of a partition follows its end, and headers become attributes") {
  LineGatherer gatherer({.headers = {"tenant", "none"}}, "text");
  KnownDetails details;
  const auto add = [&](int64_t offset, int64_t end) {
    details.end = end;
    gatherer.add(kafka::Message{
        .topic = "t", .offset = offset, .key = "", .value = "a", .details = &details});
  };
  add(0, 3);
  CHECK(gatherer.lag() == 2);
  add(1, 3);
  CHECK(gatherer.lag() == 1);
  add(2, 10);
  CHECK(gatherer.lag() == 7);
  add(9, 10);
  CHECK(gatherer.lag() == 0);
  REQUIRE(gatherer.is_delivered());
  CHECK(gatherer.consumer().take().front().contains(R"("key":"kafka.header.tenant")"));
}

TEST_CASE("messages of Kafka can be lines, bytes and JSON") {
  CHECK(read_kafka_message(Signal::logs, "text", "a")
            .contains(R"([{"body":{"stringValue":"a"},"observedTimeUnixNano":"5"}])"));
  CHECK(read_kafka_message(Signal::logs, "text_iso-8859-1", "\xe4")
            .contains("{\"stringValue\":\"\u00e4\"}"));
  CHECK(read_kafka_message(Signal::logs, "raw", "a").contains(R"({"bytesValue":"YQ=="})"));
  CHECK(read_kafka_message(Signal::logs, "json", R"({"a":1})")
            .contains(R"({"kvlistValue":{"values":[{"key":"a","value":{"doubleValue":1}}]}})"));
  CHECK(read_kafka_message(Signal::logs, "json", "[1]") == "the JSON is no object");
  CHECK(read_kafka_message(Signal::metrics, "text", "a") ==
        "unrecognized metrics encoding \"text\"");
}

TEST_CASE("messages of Kafka can be spans of Jaeger and Zipkin") {
  constexpr std::string_view span =
      R"({"traceId":"AQIDBAUGBwgJCgsMDQ4PEA==","spanId":"AAAAAAAAAAE=","operationName":"GET",)"
      R"("references":[{"traceId":"AQIDBAUGBwgJCgsMDQ4PEA==","spanId":"AAAAAAAAAAI="}],)"
      R"("startTime":"2025-06-15T15:06:40Z","duration":"0.005s","tags":[{"key":"n","vType":)"
      R"("INT64","vInt64":"7"}],"process":{"serviceName":"shop"}})";
  const std::string json = read_kafka_message(Signal::traces, "jaeger_json", span);
  CAPTURE(json);
  CHECK(json.contains(R"("traceId":"0102030405060708090a0b0c0d0e0f10")"));
  CHECK(json.contains(R"("parentSpanId":"0000000000000002")"));
  CHECK(json.contains(R"("startTimeUnixNano":"1750000000000000000")"));
  CHECK(json.contains(R"("endTimeUnixNano":"1750000000005000000")"));
  CHECK(json.contains(R"({"key":"n","value":{"intValue":"7"}})"));
  CHECK(json.contains(R"({"key":"service.name","value":{"stringValue":"shop"}})"));
  const std::string encoded = receiver_kafka::jaeger_span_from_json(span).value();
  CHECK(read_kafka_message(Signal::traces, "jaeger_proto", encoded) == json);
  CHECK(read_kafka_message(Signal::traces, "jaeger_json", R"({"startTime":"noon"})") ==
        "not a time: \"noon\"");
  CHECK(read_kafka_message(Signal::traces, "zipkin_json", receiver_zipkin::v2_json)
            .contains(R"("name":"GET /")"));
}

TEST_CASE("headers become attributes of each resource") {
  const auto read = receiver_kafka::message_reader_of(Signal::logs, "text").value();
  std::string telemetry;
  REQUIRE(read("a", 5, telemetry));
  REQUIRE(
      receiver_kafka::add_to_resources(Signal::logs, {{"kafka.header.tenant", "t"}}, telemetry));
  std::string json;
  wire::append_otlp_json(Signal::logs, telemetry, json);
  CHECK(json.contains(
      R"("resource":{"attributes":[{"key":"kafka.header.tenant","value":{"stringValue":"t"}}]})"));
}

TEST_CASE("strategies of both kinds don't go together, the first says which are left out") {
  receiver_kafka::Arguments arguments{.protocol_version = "2.0.0"};
  const auto strategies = [&](std::vector<std::string> given) {
    arguments.group_rebalance_strategies = std::move(given);
    const auto settings = receiver_kafka::receiver_settings_of(arguments, Signal::logs).value();
    for (const auto& [name, value] : settings.group.consumer) {
      if (name == "partition.assignment.strategy") return value;
    }
    return std::string();
  };
  CHECK(strategies({}) == "range");
  CHECK(strategies({"roundrobin", "sticky", "range"}) == "roundrobin,range");
  CHECK(strategies({"sticky", "cooperative-sticky", "range"}) == "cooperative-sticky");
}

TEST_CASE("a block that only sets the encoding is about the usual topics") {
  receiver_kafka::Arguments arguments{.protocol_version = "2.0.0"};
  arguments.logs = {.encoding = "json"};
  const auto settings = receiver_kafka::receiver_settings_of(arguments, Signal::logs);
  REQUIRE(settings);
  CHECK(settings->group.topics == std::vector<std::string>{"otlp_logs"});
}

TEST_CASE("otelcol.receiver.kafka refuses what can't be") {
  ComponentHarness harness(otelcol_receiver_kafka);
  use_as_output(harness.variables(), std::make_shared<TestConsumer>());
  const auto problem = [&](std::string_view more) {
    const auto updated = harness.update(std::string(arguments_of_kafka) + std::string(more));
    return updated ? "" : updated.error().message();
  };
  CHECK(problem("") == "");
  CHECK(problem("logs {\ntopics = [\"x\"]\nencoding = \"azure_resource_logs\"\n}") == "");
  CHECK(problem("initial_offset = \"now\"")
            .contains("initial_offset should be one of 'latest' or 'earliest'"));
  CHECK(problem("group_rebalance_strategy = \"x\"").contains("must be one of 'range'"));
  CHECK(problem("logs { encoding = \"x\" }").contains("unrecognized logs encoding \"x\""));
  CHECK(problem("logs { exclude_topics = [\"x\"] }").contains("exclude_topics needs a topic"));
  CHECK(problem("logs { topics = [\"^(\"] }").contains("invalid topic pattern"));
  CHECK(problem("error_backoff { enabled = true }") == "");
  CHECK(problem("error_backoff {\nenabled = true\nmultiplier = -1\n}").contains("negative"));
}

TEST_CASE("the series of a topic go an hour after its last partition") {
  LineGatherer lines({}, "otlp_json");
  lines.add("unreadable", 0);
  lines.add("unreadable", 1);
  lines.end_and_rest(0, 2h);
  lines.end_and_rest(1, 59min);
  lines.add("unreadable", 0);
  CHECK(lines.is_delivered());
  CHECK(lines.unreadable() == 2);
  lines.end_and_rest(0, 1h);
  CHECK(lines.unreadable() == 0);
}

}  // namespace otelcol
}  // namespace alloy

// Gives every shape of request to every component that takes OTLP, and watches the memory. Nothing
// listens at the address of an exporter's backend: the first piece shows enough.
#include <arpa/inet.h>
#include <atomic>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

#include <doctest/doctest.h>

#include "app/output_limits.h"
#include "app/shapes/new_items.h"
#include "app/shapes/request_shapes.h"
#include "app/shapes/shaped_components.h"
#include "base/contains.h"
#include "base/linux/heap.h"
#include "base/memory/memory_budget.h"
#include "base/system/is_sanitized.h"
#include "base/testing/large_test.h"
#include "base/testing/test_variable.h"
#include "base/testing/wait_until.h"
#include "component/registry.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/output_budget.h"
#include "components/otelcol/shared/processing/offer.h"
#include "net/http/client/http_client.h"
#include "schema/find_field.h"
#include "services/identity.h"
#include "signals/series.h"

extern "C" size_t __sanitizer_get_current_allocated_bytes();  // NOLINT

namespace alloy::app {
namespace {

struct ShapeTrial {
  ShapeSize size;
  size_t peak_bytes_max = 0;  // It is less than one text that is repeated with each part.
};
// The limits of exporters are made small, to save time. Processors have the real ones.
constexpr ShapeTrial exporter_trial = {{.text_bytes = 16 << 10, .parts = 1024}, 14 << 20};
constexpr ShapeTrial processor_trial = {
    {.text_bytes = 100'000, .parts = 8000, .has_shared_key = true}, 600 << 20};
// These products are just within the usual budget of a request, so only the small one ends them.
constexpr size_t small_memory_limit = 128 << 20;
constexpr ShapeTrial small_memory_trial = {
    {.text_bytes = 100'000, .parts = 1200, .has_shared_key = true}, small_memory_limit};
constexpr otelcol::OutputLimits small_limits = {.piece_bytes = 256 << 10,
                                                .point_bytes = 256 << 10,
                                                .page_bytes = 1 << 20,
                                                .converted_bytes = 1 << 20};

// The port is bound but doesn't listen, so that no other test gets it. A server that sets
// SO_REUSEADDR too can still listen there.
class ReservedPort {
 public:
  ReservedPort() {
    const int yes = 1;
    ::setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    REQUIRE(::bind(socket_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    ::getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size);
    number = std::to_string(ntohs(address.sin_port));
  }
  ~ReservedPort() { ::close(socket_); }

  std::string number;

 private:
  const int socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
};

// It may miss a short peak, but never sees one that wasn't there.
class HeapWatch {
 public:
  size_t peak() {
    look();
    return peak_ - before_;
  }

  static size_t in_use() {
    if constexpr (is_sanitized) return __sanitizer_get_current_allocated_bytes();
    return heap_bytes_in_use();
  }

 private:
  void look() {
    const size_t now = in_use();
    for (size_t known = peak_; known < now && !peak_.compare_exchange_weak(known, now);) continue;
  }

  const size_t before_ = in_use();
  std::atomic<size_t> peak_ = before_;
  std::jthread thread_{[this](const std::stop_token& stop) {
    for (; !stop.stop_requested(); look()) std::this_thread::sleep_for(2ms);
  }};
};

Task<> scrape_page(AnyExecutor executor, std::string url) {
  const auto client = net::HttpClient::create(std::move(executor), {});
  REQUIRE(client);
  const auto response = co_await (*client)->fetch({.url = std::move(url)}, {});
  CHECK((response && response->status == 200));
}

class DiscardingConsumer final : public otelcol::Consumer {
 public:
  Result<> receive(const otlp::Batch& batch) override {
    if (look != nullptr) (*look)(batch);
    return {};
  }

  // It is thread-local, so it only sees what is handed on within a call of the test.
  static inline thread_local const std::function<void(const otlp::Batch&)>* look = nullptr;
};

class ShapedComponent {
 public:
  ShapedComponent(const ComponentType& type, std::string arguments,
                  const otelcol::OutputLimits& limits, uint64_t memory_limit = 0)
      : limits_(limits),
        memory_(memory_limit, memory_clock_, [this] { return heap_growth(); }),
        is_page_(type.name.ends_with("_endpoint")),
        harness_(type) {
    harness_.services().add(identity_);
    harness_.services().add(series_);
    harness_.services().add(limits_);
    if (memory_.limit() > 0) harness_.services().add(memory_);
    harness_.variables().set(
        "next", encapsulate<otelcol::Consumer>(std::make_shared<DiscardingConsumer>()));
    REQUIRE(::mkdtemp(folder_.data()) != nullptr);
    for (const auto& [mark, text] :
         {std::pair{"ADDRESS", address()}, {"PORT", port_.number}, {"FOLDER", folder_}}) {
      for (size_t at = 0; (at = arguments.find(mark)) != std::string::npos;)
        arguments.replace(at, std::string_view(mark).size(), text);
    }
    const Result<> updated = harness_.update(arguments);
    REQUIRE_MESSAGE(updated, type.name, ": ", updated.error().message());
    harness_.start();
    harness_.wait_until([] { return true; });
  }
  ~ShapedComponent() {
    stop();
    std::filesystem::remove_all(folder_);
  }

  // Returns nothing if it takes no telemetry of the signal.
  std::optional<size_t> peak_for(const RequestShape& shape) {
    HeapWatch heap;
    const Result<> taken = harness_.exports<otelcol::ConsumerExports>()->input->receive(
        {.signal = shape.signal,
         .encoded = shape.encoded,
         .items = otlp::count_items(shape.signal, shape.encoded)});
    if (!taken && taken.error().message().contains("not supported")) return std::nullopt;
    if (is_page_)
      harness_.executor().run(
          scrape_page(harness_.executor().any(), "http://" + address() + "/metrics"));
    harness_.wait_until([] { return true; });
    stop();  // On a busy machine, it may still be writing.
    return heap.peak();
  }

  // Offers a large batch that nobody else needs. Tells whether a copy of it would stay in memory
  // beside the one that the next processor makes.
  bool keeps_copy(otlp::Signal signal) {
    otlp::Batch batch{.signal = signal};
    batch.memory = std::make_shared<std::string>();
    for (size_t number = 1; number <= 20; ++number)
      *batch.memory += request_with_new_items(signal, number, 50'000);
    batch.encoded = *batch.memory;
    batch.items = otlp::count_items(signal, batch.encoded);
    bool is_kept = false;
    const std::function<void(const otlp::Batch&)> look = [&](const otlp::Batch& passed) {
      const bool is_only_copy = batch.memory->empty() || passed.memory == batch.memory;
      const otlp::Batch* const spare = otelcol::Offer::terms().spare;
      const bool may_be_freed = spare != nullptr && spare->memory == passed.memory;
      is_kept |= passed.signal == signal && !(is_only_copy && may_be_freed);
    };
    DiscardingConsumer::look = &look;
    const otelcol::Offer offer({.batch_bytes = batch.encoded.size(), .spare = &batch});
    (void)harness_.exports<otelcol::ConsumerExports>()->input->receive(batch);
    DiscardingConsumer::look = nullptr;
    return is_kept;
  }

  // Sends requests whose long texts are all new, and returns the level at which memory ends up. At
  // `high`, the program would refuse the input of all pipelines.
  MemoryLevel level_after_new_items(otlp::Signal signal) {
    constexpr size_t text_bytes = 50'000;
    constexpr size_t first_requests = 20;
    for (size_t number = 1; number < 2 * memory_.limit() / text_bytes; ++number) {
      const std::string encoded = request_with_new_items(signal, number, text_bytes);
      (void)harness_.exports<otelcol::ConsumerExports>()->input->receive(
          {.signal = signal, .encoded = encoded, .items = otlp::count_items(signal, encoded)});
      memory_clock_.advance(1s);
      if (memory_.is_at_least(MemoryLevel::tight)) memory_.give_back();
      const bool keeps_nothing = number == first_requests && heap_growth() < number * text_bytes;
      if (keeps_nothing || memory_.is_at_least(MemoryLevel::high)) break;
    }
    return memory_.level();
  }

 private:
  uint64_t heap_growth() const {
    return std::max(HeapWatch::in_use(), heap_before_) - heap_before_;
  }

  // It would go on trying to send for a while.
  void stop() {
    const std::jthread hurry([this](const std::stop_token& end) {
      for (; !end.stop_requested(); std::this_thread::sleep_for(1ms))
        harness_.clock().advance(1min);
    });
    harness_.stop();
  }

  std::string address() const { return "127.0.0.1:" + port_.number; }

  Identity identity_{.uid = "1", .version = "v1", .user_agent = "Alloy/v1"};
  SeriesStore series_;
  otelcol::OutputLimits limits_;
  const uint64_t heap_before_ = HeapWatch::in_use();
  ManualClock memory_clock_;
  MemoryBudget memory_;
  const bool is_page_;
  const ReservedPort port_;
  std::string folder_ = (std::filesystem::temp_directory_path() / "shapes.XXXXXX").string();
  ComponentHarness harness_;
};

void check_shapes(const ComponentType& type, const std::string& arguments,
                  const std::vector<RequestShape>& shapes, size_t peak_bytes_max) {
  std::set<otlp::Signal> unsupported;
  for (const RequestShape& shape : shapes) {
    // Sanitizers make each request take several times as long.
    if (unsupported.contains(shape.signal) || (is_sanitized && shape.is_alike)) continue;
    const auto peak = ShapedComponent(type, arguments, small_limits).peak_for(shape);
    if (!peak) unsupported.insert(shape.signal);
    CHECK_MESSAGE(peak.value_or(0) <= peak_bytes_max, type.name, ": ", shape.name);
  }
  CHECK_MESSAGE(unsupported.size() < otlp::signal_count, type.name, " has taken no signal");
}

bool is_otlp_exporter(const ComponentType& type) { return type.name.contains(".exporter."); }

using TypeFilter = std::function<bool(const ComponentType&)>;

void for_each_row(const TypeFilter& is_wanted, const ShapedArguments& arguments,
                  const auto& check) {
  size_t rows_used = 0;
  for (const ComponentType* type : built_in_components()) {
    if (type->exports == nullptr || !find_field(*type->exports, nullptr, "input")) continue;
    if (!is_wanted(*type)) continue;
    // One receiver declares an input that is always null, as in Grafana Alloy.
    if (type->name.contains(".receiver.")) continue;
    const auto [first, end] = arguments.equal_range(type->name.substr(type->name.rfind('.') + 1));
    CHECK_MESSAGE((first != end), type->name, " needs a row in shaped_components.h");
    for (auto each = first; each != end; ++each, ++rows_used) check(*type, each->second);
  }
  CHECK(rows_used == arguments.size());
}

void check_registry(const TypeFilter& is_wanted, const ShapedArguments& arguments,
                    const ShapeTrial& trial) {
  const std::vector<RequestShape> shapes = RequestShapes::all(trial.size);
  for (const RequestShape& shape : shapes)
    REQUIRE_MESSAGE(otlp::check_and_count(shape.signal, shape.encoded), shape.name);
  for_each_row(is_wanted, arguments, [&](const ComponentType& type, const std::string& row) {
    check_shapes(type, row, shapes, trial.peak_bytes_max);
  });
}

}  // namespace

TEST_CASE("Shapes: no exporter makes more of a request at once than its budget allows") {
  const TestVariable access_key("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE");
  const TestVariable secret_key("AWS_SECRET_ACCESS_KEY", "secret");
  ShapeTrial trial = exporter_trial;
  // Sanitizers find mistakes in small requests of each shape, too.
  if (!runs_large_tests()) trial.size = {.text_bytes = 100, .parts = 3};
  check_registry(is_otlp_exporter, exporter_arguments(), trial);
}

// Requests of this size would take many minutes under the sanitizers.
TEST_CASE("Shapes: no processor or connector makes more of a request than its budget allows" *
          doctest::skip(is_sanitized)) {
  check_registry(std::not_fn(is_otlp_exporter), processor_arguments(), processor_trial);
}

TEST_CASE("Shapes: no processor or connector takes a small memory limit for one request" *
          doctest::skip(is_sanitized)) {
  otlp::RequestBudget::set_memory_limit(small_memory_limit);
  // These still follow the usual budget, since the small one would refuse requests that fit.
  constexpr std::string_view usual[] = {"batch", "spanmetrics"};
  const auto shapes = RequestShapes::all(small_memory_trial.size);
  const auto check = [&](const ComponentType& type, const std::string& row) {
    const bool is_usual = contains(usual, type.name.substr(type.name.rfind('.') + 1));
    check_shapes(type, row, shapes, (is_usual ? 3 : 1) * small_memory_trial.peak_bytes_max);
  };
  for_each_row(std::not_fn(is_otlp_exporter), processor_arguments(), check);
  otlp::RequestBudget::set_memory_limit(0);
}

TEST_CASE("Shapes: no component keeps new items until memory is high" *
          doctest::skip(is_sanitized)) {
  const TestVariable access_key("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE");
  const TestVariable secret_key("AWS_SECRET_ACCESS_KEY", "secret");
  constexpr uint64_t memory_limit = 64 << 20;
  otlp::RequestBudget::set_memory_limit(memory_limit);
  const auto check = [](const ComponentType& type, const std::string& row) {
    for (const auto signal : {otlp::Signal::traces, otlp::Signal::metrics, otlp::Signal::logs}) {
      ShapedComponent component(type, row, output_limits_within(memory_limit), memory_limit);
      CHECK_MESSAGE((component.level_after_new_items(signal) < MemoryLevel::high), type.name, ": ",
                    otlp::name_of(signal));
    }
  };
  for_each_row(std::not_fn(is_otlp_exporter), processor_arguments(), check);
  for_each_row(is_otlp_exporter, exporter_arguments(), check);
  otlp::RequestBudget::set_memory_limit(0);
}

TEST_CASE("Shapes: no processor keeps a copy of a batch while the next one works") {
  // These still need the batch for further routes, or make small metrics of it.
  constexpr std::string_view exempt[] = {"count", "failover", "routing", "signaltometrics"};
  ShapedArguments arguments = processor_arguments();
  const std::string output = "output {\n traces = [next]\n logs = [next]\n}";
  arguments.emplace(
      "transform", "flatten_data = true\n statements {\n log = [`set(log.body, 1)`]\n}\n" + output);
  const auto check = [&](const ComponentType& type, const std::string& row) {
    if (contains(exempt, type.name.substr(type.name.rfind('.') + 1))) return;
    for (const auto signal : {otlp::Signal::traces, otlp::Signal::metrics, otlp::Signal::logs}) {
      CHECK_MESSAGE(!ShapedComponent(type, row, small_limits).keeps_copy(signal), type.name, ": ",
                    otlp::name_of(signal));
    }
  };
  for_each_row(std::not_fn(is_otlp_exporter), arguments, check);
}

TEST_CASE("Shapes: the watch notices an exporter whose budget is too large" * large_test()) {
  const auto types = built_in_components();
  const auto type =
      std::ranges::find(types, "otelcol.exporter.elasticsearch", &ComponentType::name);
  REQUIRE(type != types.end());
  const std::vector<RequestShape> shapes = RequestShapes::all(exporter_trial.size);
  const auto events = std::ranges::find(shapes, "traces 1.2.2.11", &RequestShape::name);
  REQUIRE(events != shapes.end());
  CHECK(wait_until([&] {
    return ShapedComponent(**type, std::string(http_client),
                           {.piece_bytes = exporter_trial.peak_bytes_max})
               .peak_for(*events) > exporter_trial.peak_bytes_max;
  }));
}

}  // namespace alloy::app

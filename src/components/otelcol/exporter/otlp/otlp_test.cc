#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/mutex.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "net/grpc/server.h"
#include "services/identity.h"

namespace alloy {

extern const ComponentType otelcol_exporter_otlp;

namespace otelcol {
namespace {

// A backend that remembers what it took.
class Backend {
 public:
  explicit Backend(Executor& executor) : executor_(executor), tasks_(executor.any()) {
    net::grpc::ServerOptions options;
    options.methods["/opentelemetry.proto.collector.logs.v1.LogsService/Export"] = net::grpc::unary(
        [this](net::grpc::Call, std::string message) { return take(this, message); });
    auto server = net::grpc::Server::create(executor.any(), std::move(options));
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~Backend() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  std::string address() const { return server_->address(); }
  void answer(net::grpc::Status status) {
    const MutexLock lock(mutex_);
    status_ = std::move(status);
  }
  // Returns how often a text was sent, whether it was accepted or not.
  size_t attempts(std::string_view text) const {
    const MutexLock lock(mutex_);
    return static_cast<size_t>(std::ranges::count_if(
        offered_, [&](const std::string& message) { return message.contains(text); }));
  }
  bool has(std::string_view text) const {
    const MutexLock lock(mutex_);
    return taken_.contains(text);
  }

 private:
  static Task<net::grpc::Reply> take(Backend* self, std::string message) {
    const MutexLock lock(self->mutex_);
    self->offered_.push_back(message);
    if (!self->status_.is_ok()) co_return self->status_;
    self->taken_ += message;
    co_return net::grpc::Reply(std::string());
  }

  Executor& executor_;
  TaskGroup tasks_;
  StopSource stop_;
  std::unique_ptr<net::grpc::Server> server_;
  mutable Mutex mutex_;
  std::vector<std::string> offered_ GUARDED_BY(mutex_);
  std::string taken_ GUARDED_BY(mutex_);
  net::grpc::Status status_ GUARDED_BY(mutex_);
};

}  // namespace

TEST_CASE("otelcol.exporter.otlp tries again what may pass and gives up what may not") {
  Identity identity{.uid = "1", .version = "v1", .user_agent = "Alloy/v1"};
  ComponentHarness exporter(otelcol_exporter_otlp);
  exporter.services().add<Identity>(identity);
  Backend backend(exporter.executor());
  // However far the clock runs ahead of an answer, no attempt ends and nothing is given up.
  const auto updated = exporter.update(
      fmt::format("timeout = \"1h\"\n retry_on_failure {{\n max_elapsed_time = \"0s\"\n }}\n"
                  "client {{\n endpoint = \"{}\"\n tls {{\n insecure = true\n }}\n }}",
                  backend.address()));
  REQUIRE_MESSAGE(updated, updated.error().message());
  exporter.start();
  const auto send = [&](std::string_view text) {
    const std::string encoded = encode_log(text);
    return exporter.exports<ConsumerExports>()->input->receive(
        {.signal = otlp::Signal::logs, .encoded = encoded, .items = 1, .delivery = nullptr});
  };
  // A connection may end while the clock runs, and what it carried comes again.
  const auto wait_until = [&](const std::function<bool()>& condition) {
    return exporter.wait_until([&] {
      exporter.clock().advance(1s);
      return condition();
    });
  };
  backend.answer({.code = net::grpc::Code::unavailable, .message = "not yet"});
  REQUIRE(send("kept"));
  REQUIRE(exporter.wait_until([&] { return backend.attempts("kept") > 0; }));
  backend.answer({});
  REQUIRE(wait_until([&] { return backend.has("kept"); }));
  // A backend that asks for a pause of a minute gets it, although the usual pause is much shorter.
  backend.answer(
      {.code = net::grpc::Code::resource_exhausted, .message = "too much", .retry_delay = 1min});
  REQUIRE(send("later"));
  REQUIRE(wait_until([&] { return backend.attempts("later") > 0; }));
  const size_t attempts = backend.attempts("later");
  for (int i = 0; i < 25; ++i) {
    exporter.clock().advance(2s);
    int looks = 0;
    REQUIRE(exporter.wait_until([&] { return ++looks > 2; }));
  }
  CHECK(backend.attempts("later") == attempts);
  backend.answer({});
  REQUIRE(wait_until([&] { return backend.has("later"); }));
  // Nothing is on its way any more that the next answer could be for.
  REQUIRE(
      wait_until([&] { return exporter.metric("otelcol_exporter_sent_log_records_total") == 2; }));
  backend.answer({.code = net::grpc::Code::invalid_argument, .message = "never"});
  REQUIRE(send("lost"));
  REQUIRE(wait_until(
      [&] { return exporter.metric("otelcol_exporter_send_failed_log_records_total") == 1; }));
}

}  // namespace otelcol
}  // namespace alloy

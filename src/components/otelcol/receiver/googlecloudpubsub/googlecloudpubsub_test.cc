#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/mutex.h"
#include "base/protobuf.h"
#include "components/otelcol/shared/testing/test_fetcher.h"
#include "net/grpc/server.h"
#include "net/http/body_codec.h"

namespace alloy {

extern const ComponentType otelcol_receiver_googlecloudpubsub;

namespace otelcol {
namespace {

// A subscription with messages, each of which comes once on a connection.
class TestSubscription {
 public:
  explicit TestSubscription(Executor& executor) : executor_(executor), tasks_(executor.any()) {
    net::grpc::ServerOptions options;
    options.methods["/google.pubsub.v1.Subscriber/StreamingPull"] = net::grpc::streaming(
        [this](net::grpc::Call call, std::shared_ptr<net::grpc::MessageStream> stream) {
          if (!call.metadata.get("x-goog-user-project").empty()) has_billed_project = true;
          return serve(this, std::move(stream));
        });
    auto server = net::grpc::Server::create(executor.any(), std::move(options));
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~TestSubscription() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  TestSubscription(const TestSubscription&) = delete;
  TestSubscription& operator=(const TestSubscription&) = delete;

  std::string address() const { return server_->address(); }
  // Before the receiver starts.
  void add(std::string_view id, std::string_view data,
           std::initializer_list<std::pair<const char*, const char*>> attributes) {
    ProtobufWriter message;
    message.text(1, data);
    for (const auto& [name, value] : attributes) {
      ProtobufWriter entry;
      entry.text(1, name);
      entry.text(2, value);
      message.message(2, entry);
    }
    ProtobufWriter received;
    received.text(1, id);
    received.message(2, message);
    answer_.message(1, received);
  }
  std::string requests() const {
    const MutexLock lock(mutex_);
    return requests_;
  }
  // Instead of sending messages, connections wait for end_connection().
  void have_no_messages() { is_empty_ = true; }
  void end_connection() { over_.notify(); }

  // The header that says so needs a permission of its own.
  std::atomic<bool> has_billed_project = false;

 private:
  static Task<net::grpc::Status> serve(TestSubscription* self,
                                       std::shared_ptr<net::grpc::MessageStream> stream) {
    for (bool is_first = true;; is_first = false) {
      const auto request = co_await stream->read();
      if (!request) co_return net::grpc::Status();
      {
        const MutexLock lock(self->mutex_);
        self->requests_ += *request;
      }
      if (self->is_empty_) {
        co_await self->over_.wait(self->stop_.get_token());
        co_return net::grpc::Status{.code = net::grpc::Code::unavailable, .message = "idle"};
      }
      if (is_first) co_await stream->write(self->answer_.bytes());
    }
  }

  Executor& executor_;
  TaskGroup tasks_;
  StopSource stop_;
  std::unique_ptr<net::grpc::Server> server_;
  ProtobufWriter answer_;
  std::atomic<bool> is_empty_ = false;
  alloy::Event over_;
  mutable Mutex mutex_;
  std::string requests_ GUARDED_BY(mutex_);
};

std::string of_subscription(const TestSubscription& subscription, std::string_view more = "") {
  return fmt::format(
      "subscription = \"projects/p/subscriptions/s\"\nendpoint = \"{}\"\n"
      "insecure = true\n{}",
      subscription.address(), more);
}

}  // namespace

TEST_CASE("otelcol.receiver.googlecloudpubsub acknowledges what it has passed on") {
  TestFetcher receiver(otelcol_receiver_googlecloudpubsub);
  TestSubscription subscription(receiver.executor());
  subscription.add(
      "first", encode_log("one"),
      {{"ce-type", "org.opentelemetry.otlp.logs.v1"}, {"content-type", "application/protobuf"}});
  subscription.add("packed", net::pack_body("gzip", encode_log("two"), 0).value(),
                   {{"ce-type", "org.opentelemetry.otlp.logs.v1"},
                    {"content-type", "application/protobuf"},
                    {"content-encoding", "gzip"}});
  subscription.add("unknown", "x", {});
  receiver.start(of_subscription(subscription), "logs");
  const std::string logs = receiver.take(2);
  CHECK(logs.contains(R"("stringValue":"one")"));
  CHECK(logs.contains(R"("stringValue":"two")"));
  CHECK(receiver.wait_until([&] { return subscription.requests().contains("packed"); }));
  CHECK(subscription.requests().contains("projects/p/subscriptions/s"));
  CHECK(subscription.requests().contains("first"));
  CHECK(!subscription.requests().contains("unknown"));
}

TEST_CASE("what the next component refuses for now stays with Pub/Sub") {
  TestFetcher receiver(otelcol_receiver_googlecloudpubsub);
  TestSubscription subscription(receiver.executor());
  subscription.add("late", encode_log("one"), {});
  receiver.consumer().refuse(Refusal{.code = StatusCode::unavailable,
                                     .message = "full",
                                     .retry_after = std::nullopt,
                                     .is_permanent = false});
  receiver.start(of_subscription(subscription, "encoding = \"otlp_proto_log\"\n"), "logs");
  REQUIRE(receiver.wait_until([&] {
    return receiver.harness().metric("otelcol_receiver_refused_log_records_total") == 1;
  }));
  CHECK(!subscription.requests().contains("late"));
}

TEST_CASE("a subscription without messages is no failure") {
  TestFetcher receiver(otelcol_receiver_googlecloudpubsub);
  TestSubscription subscription(receiver.executor());
  subscription.have_no_messages();
  receiver.start(of_subscription(subscription), "logs");
  const auto connections = [&] {
    return std::ranges::count(subscription.requests(), 's') /
           std::ranges::count(std::string_view("projects/p/subscriptions/s"), 's');
  };
  REQUIRE(receiver.wait_until([&] { return connections() == 1; }));
  receiver.harness().clock().advance(2min);
  subscription.end_connection();
  REQUIRE(receiver.wait_until([&] { return connections() == 2; }));
  CHECK(receiver.harness().health().state != HealthState::unhealthy);
}

TEST_CASE("a subscription is healthy again once a connection lasts, and bills no project") {
  TestFetcher receiver(otelcol_receiver_googlecloudpubsub);
  TestSubscription subscription(receiver.executor());
  subscription.have_no_messages();
  subscription.end_connection();
  ComponentHarness& harness = receiver.harness();
  receiver.start(of_subscription(subscription, "project = \"p\""), "logs");
  // The clock stands still, or the first connection might count as one that has lasted.
  REQUIRE(harness.wait_until([&] { return harness.health().state == HealthState::unhealthy; }));
  CHECK(receiver.wait_until([&] { return harness.health().state == HealthState::healthy; }));
  CHECK_FALSE(subscription.has_billed_project);
}

TEST_CASE("a subscription of Pub/Sub has its project in its name") {
  TestFetcher receiver(otelcol_receiver_googlecloudpubsub);
  const auto updated = receiver.harness().update("subscription = \"s\"\noutput {}\n");
  REQUIRE(!updated);
  CHECK(updated.error().message().contains("is not a valid format"));
}

}  // namespace otelcol
}  // namespace alloy


#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/mutex.h"
#include "base/protobuf.h"
#include "components/otelcol/receiver/solace/amqp_value.h"
#include "components/otelcol/receiver/solace/spans.h"
#include "components/otelcol/shared/testing/test_fetcher.h"
#include "net/socket/stream_server.h"

namespace alloy {

extern const ComponentType otelcol_receiver_solace;

namespace otelcol {
namespace {

using receiver_solace::AmqpWriter;

std::string big_endian_size(size_t size) {
  std::string bytes;
  for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(size >> shift);
  return bytes;
}

std::string amqp_frame_of(char type, const std::string& body) {
  return big_endian_size(body.size() + 8) + std::string{'\x02', type, '\0', '\0'} + body;
}

// A broker with one message in its queue. It says all it has to say at once, as a broker may, and
// keeps what it hears.
class TestBroker {
 public:
  TestBroker(Executor& executor, std::string_view topic, std::string_view data)
      : executor_(executor), tasks_(executor.any()) {
    using namespace std::string_literals;
    AmqpWriter source(0x28);
    const std::string message = AmqpWriter(0x73).null().null().text(topic).bytes() +
                                "\0\x53\x75\xb0"s + big_endian_size(data.size()) +
                                std::string(data);
    script_ =
        "AMQP\x03\x01\0\0"s + amqp_frame_of(1, AmqpWriter(0x40).symbol("PLAIN").bytes()) +
        amqp_frame_of(1, AmqpWriter(0x44).number(0).bytes()) + "AMQP\0\x01\0\0"s +
        amqp_frame_of(0, AmqpWriter(0x10).text("broker").bytes()) +
        amqp_frame_of(0, AmqpWriter(0x11).number(0).number(7).number(100).number(100).bytes()) +
        amqp_frame_of(0, AmqpWriter(0x12)
                             .text("rx")
                             .number(0)
                             .boolean(false)
                             .null()
                             .null()
                             .described(source.text("q"))
                             .null()
                             .null()
                             .null()
                             .number(0)
                             .bytes()) +
        // In two parts.
        amqp_frame_of(0, AmqpWriter(0x14)
                                 .number(0)
                                 .number(42)
                                 .binary("t")
                                 .number(0)
                                 .boolean(false)
                                 .boolean(true)
                                 .bytes() +
                             message.substr(0, 20)) +
        amqp_frame_of(0, AmqpWriter(0x14).number(0).bytes() + message.substr(20));
    auto server = net::StreamServer::create(
        executor.any(), {}, [this](std::shared_ptr<net::Transport> transport, StopToken) {
          return serve(this, std::move(transport));
        });
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~TestBroker() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  TestBroker(const TestBroker&) = delete;
  TestBroker& operator=(const TestBroker&) = delete;

  std::string address() const { return server_->address(); }
  bool has_heard(std::string_view bytes) const {
    const MutexLock lock(mutex_);
    return heard_.contains(bytes);
  }

 private:
  static Task<> serve(TestBroker* self, std::shared_ptr<net::Transport> transport) {
    if (!co_await transport->write(self->script_, "", 0s)) co_return;
    char bytes[4096];
    while (true) {
      const auto got = co_await transport->read(bytes, sizeof bytes, 0s);
      if (!got || *got == 0) co_return;
      const MutexLock lock(self->mutex_);
      self->heard_.append(bytes, *got);
    }
  }

  Executor& executor_;
  TaskGroup tasks_;
  StopSource stop_;
  std::string script_;
  std::unique_ptr<net::StreamServer> server_;
  mutable Mutex mutex_;
  std::string heard_ GUARDED_BY(mutex_);
};

std::string from_broker(const TestBroker& broker) {
  return fmt::format(
      "broker = \"{}\"\nqueue = \"queue://q\"\ntls {{\n insecure = true\n }}\n"
      "auth {{\n sasl_plain {{\n username = \"u\"\n password = \"p\"\n }}\n }}",
      broker.address());
}

std::string receive_span() {
  ProtobufWriter span;
  span.text(1, "0123456789abcdef");
  span.text(2, "01234567");
  span.fixed64(3, 10);
  span.fixed64(4, 20);
  span.text(5, "orders");
  span.text(8, std::string_view("\x7f\0\0\x01", 4));
  span.number(9, 55555);
  span.text(20, "router");
  span.number(28, 5);
  span.text(39, "a=b%20c;d=e");
  ProtobufWriter event;
  event.fixed64(1, 15);
  event.text(2, "q1");
  span.message(15, event);
  return span.bytes();
}

// A disposition that settles delivery 42 with this state.
std::string settled_with(uint8_t state) {
  AmqpWriter outcome(state);
  if (state == 0x27) outcome.boolean(true);
  return AmqpWriter(0x15)
      .boolean(true)
      .number(42)
      .number(42)
      .boolean(true)
      .described(outcome)
      .bytes();
}

}  // namespace

TEST_CASE("otelcol.receiver.solace makes spans of a broker's messages") {
  TestFetcher receiver(otelcol_receiver_solace);
  TestBroker broker(receiver.executor(), "_telemetry/broker/trace/receive/v1", receive_span());
  receiver.start(from_broker(broker), "traces");
  const std::string spans = receiver.take();
  for (const char* part :
       {R"("name":"orders receive")", R"("key":"service.name","value":{"stringValue":"router"})",
        R"("name":"q1 enqueue")", R"("stringValue":"127.0.0.1")", R"("stringValue":"persistent")",
        R"("key":"messaging.solace.message.baggage.a","value":{"stringValue":"b c"})"}) {
    CAPTURE(part);
    CHECK(spans.contains(part));
  }
  CHECK(receiver.wait_until([&] { return broker.has_heard(settled_with(0x24)); }));
  CHECK(broker.has_heard(std::string_view("\0u\0p", 4)));
  CHECK(broker.has_heard("queue://q"));
}

TEST_CASE("messages of a newer Solace broker stay in the queue") {
  TestFetcher receiver(otelcol_receiver_solace);
  TestBroker broker(receiver.executor(), "_telemetry/broker/trace/receive/v2", "x");
  receiver.start(from_broker(broker), "traces");
  CHECK(receiver.wait_until([&] { return broker.has_heard(settled_with(0x27)); }));
  CHECK(receiver.wait_until(
      [&] { return receiver.harness().metric("otelcol_solacereceiver_need_upgrade_total") == 1; }));
}

TEST_CASE("what is no AMQP is refused") {
  using receiver_solace::read_amqp;
  for (const std::string_view bytes :
       {std::string_view("\xb0\0\0\0\x09x", 6), std::string_view("\xc0\x02\x09", 3),
        std::string_view("\xf0\xff\xff\xff\xff", 5), std::string_view("\x00", 1),
        std::string_view()}) {
    std::string_view rest = bytes;
    CHECK(!read_amqp(rest));
  }
}

}  // namespace otelcol
}  // namespace alloy

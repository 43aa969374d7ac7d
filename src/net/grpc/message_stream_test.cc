#include "net/grpc/message_stream.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "net/testing/test_pair.h"

namespace alloy::net::grpc {
namespace {

using Messages = std::shared_ptr<MessageStream>;

// Answers each message with itself.
Task<Status> echo_messages(Call, Messages messages) {
  while (auto message = co_await messages->read()) {
    if (!co_await messages->write(*std::move(message))) break;
  }
  co_return Status{};
}

Task<Status> count(Call, Messages messages) {
  size_t bytes = 0;
  while (const auto message = co_await messages->read()) bytes += message->size();
  co_await messages->write(std::to_string(bytes));
  co_return Status{Code::aborted, "counted"};
}

Task<Status> wait_for_end(Call call, Messages) {
  Event never;
  co_await never.wait(call.stop);
  co_return Status{};
}

ServerOptions server_options() {
  ServerOptions options;
  options.methods["/test.Flow/Echo"] = streaming(echo_messages);
  options.methods["/test.Flow/Count"] = streaming(count);
  options.methods["/test.Flow/Wait"] = streaming(wait_for_end);
  return options;
}

// Runs the body of a test on the thread pool.
template <class F>
void run(TestPair& pair, F task) {
  pair.executor.run(task(pair.client));
}

TEST_CASE("messages flow both ways at once") {
  for (const Compression compression : {Compression::none, Compression::gzip}) {
    TestPair pair(server_options(), {.compression = compression});
    run(pair, [](std::shared_ptr<Client> client) -> Task<> {
      const auto call = co_await client->open("/test.Flow/Echo", {}, {});
      for (int i = 0; i < 200; ++i) {
        const std::string message(static_cast<size_t>(i) * 100, 'x');
        CHECK(co_await call->write(message));
        CHECK(co_await call->read() == message);
      }
      call->finish_writing();
      CHECK_FALSE(co_await call->read());
      CHECK(co_await call->finish() == Status{});
    });
  }
}

TEST_CASE("a writer waits for its reader, and nothing is lost") {
  TestPair pair(server_options());
  run(pair, [](std::shared_ptr<Client> client) -> Task<> {
    const auto call = co_await client->open("/test.Flow/Count", {}, {});
    const std::string message(100'000, 'x');
    for (int i = 0; i < 200; ++i) CHECK(co_await call->write(message));
    call->finish_writing();
    CHECK(co_await call->read() == "20000000");
    CHECK_FALSE(co_await call->read());
    CHECK(co_await call->finish() == Status{Code::aborted, "counted"});
  });
}

TEST_CASE("a message larger than the window gets through") {
  TestPair pair(server_options(), {.message_bytes_max = 8 << 20});
  run(pair, [](std::shared_ptr<Client> client) -> Task<> {
    const auto call = co_await client->open("/test.Flow/Echo", {}, {});
    const std::string message(4 << 20, 'x');
    CHECK(co_await call->write(message));
    CHECK(co_await call->read() == message);
  });
}

TEST_CASE("letting go of a call, or its deadline, ends the handler") {
  TestPair pair(server_options());
  run(pair, [](std::shared_ptr<Client> client) -> Task<> {
    {
      const auto call = co_await client->open("/test.Flow/Wait", {}, {});
    }
    const auto call = co_await client->open("/test.Flow/Wait", {.timeout = 50ms}, {});
    CHECK_FALSE(co_await call->read());
    CHECK((co_await call->finish()).code == Code::deadline_exceeded);
  });
}  // The pair waits for its handlers.

TEST_CASE("a call that can't begin says why at its end") {
  TestPair pair(server_options());
  run(pair, [](std::shared_ptr<Client> client) -> Task<> {
    const auto unknown = co_await client->open("/test.Flow/Nope", {}, {});
    CHECK_FALSE(co_await unknown->read());
    CHECK((co_await unknown->finish()).code == Code::unimplemented);
    CHECK_FALSE(co_await unknown->write("x"));
    const auto broken = co_await client->open("/test.Flow/Echo", {.metadata = {{"A", "b"}}}, {});
    CHECK_FALSE(co_await broken->write("x"));
    CHECK((co_await broken->finish()).code == Code::internal);
  });
}

}  // namespace
}  // namespace alloy::net::grpc

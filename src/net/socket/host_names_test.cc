#include "net/socket/host_names.h"

#include <atomic>

#include "net/testing/http_test_support.h"

namespace alloy::net {
namespace {

using Names = HostNames::Names;
using test::wait_for;

// A name server that knows every address, but doesn't say the names of 10.0.0.9 before it may.
struct NameServer {
  ManualClock clock;
  std::atomic<int> questions = 0;
  Event may_answer;
  Executor executor{2};

  HostNames names(Duration timeout) {
    return HostNames({.clock = clock,
                      .executor = executor.any(),
                      .lookup = [this](std::string address) { return answer(this, address); },
                      .timeout = timeout});
  }
  static Task<Result<Names>> answer(NameServer* self, std::string address) {
    ++self->questions;
    if (address == "10.0.0.9") co_await self->may_answer.wait({});
    co_return Names{"host-" + address};
  }
  Names ask(const HostNames& names, std::string address) {
    return *wait_for(executor, names.names_of(std::move(address), {}));
  }
};

TEST_CASE("the name of a sender is asked for once in a while") {
  NameServer server;
  const HostNames names = server.names(1h);
  CHECK(server.ask(names, "10.0.0.1") == Names{"host-10.0.0.1"});
  CHECK(server.ask(names, "10.0.0.1") == Names{"host-10.0.0.1"});
  CHECK(server.questions == 1);
  server.clock.advance(10min);
  CHECK(server.ask(names, "10.0.0.1") == Names{"host-10.0.0.1"});
  while (server.questions == 1) std::this_thread::yield();
}

TEST_CASE("a name server that is silent holds nobody up") {
  NameServer server;
  const HostNames names = server.names(1ms);
  CHECK(server.ask(names, "10.0.0.9").empty());
  while (server.ask(names, "10.0.0.1").empty()) std::this_thread::yield();
  CHECK(server.ask(names, "10.0.0.9").empty());
  server.may_answer.notify();
  while (server.ask(names, "10.0.0.9").empty()) std::this_thread::yield();
  CHECK(server.questions == 2);
}

}  // namespace
}  // namespace alloy::net

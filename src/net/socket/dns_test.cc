#include "net/socket/dns.h"

#include <algorithm>

#include "net/testing/http_test_support.h"

namespace alloy::net {
namespace {

using namespace std::string_literals;
using test::wait_for;

// A reply to "_x._tcp.example." with two SRV records whose owner is a pointer to the question.
std::string srv_reply() {
  const std::string question = "\x02_x\x04_tcp\x07"s + "example\0"s + "\x00\x21\x00\x01"s;
  const auto record = [](std::string fixed, std::string target) {
    const std::string data = fixed + target;
    return "\xc0\x0c\x00\x21\x00\x01\x00\x00\x00\x3c\x00"s + static_cast<char>(data.size()) + data;
  };
  return "\x12\x34\x81\x80\x00\x01\x00\x02\x00\x00\x00\x00"s + question +
         record("\x00\x14\x00\x05\x1f\x90"s, "\x01"s + "b\xc0\x14"s) +
         record("\x00\x0a\x00\x05\x00\x50"s, "\x01"s + "a\xc0\x14"s);
}

TEST_CASE("an SRV reply is read with its compressed names, in order of priority") {
  const auto answer = parse_dns_reply(srv_reply());
  REQUIRE_MESSAGE(answer, answer.error().message());
  REQUIRE(answer->srv.size() == 2);
  CHECK(answer->srv[0] == SrvRecord{"a.example", 80, 10, 5});
  CHECK(answer->srv[1] == SrvRecord{"b.example", 8080, 20, 5});
}

TEST_CASE("an address in place of a name is not looked up") {
  Executor executor{1};
  const auto address_of = [&](std::string host, AddressFamily family) {
    std::string address;
    struct Lookup {
      static Task<> run(std::string host, AddressFamily family, std::string* address) {
        // Nothing can run on an executor that isn't there.
        const auto found = co_await lookup_host(AnyExecutor(), std::move(host), family);
        if (found && found->size() == 1) *address = found->front();
      }
    };
    executor.run(Lookup::run(std::move(host), family, &address));
    return address;
  };
  CHECK(address_of("127.0.0.1", AddressFamily::any) == "127.0.0.1");
  CHECK(address_of("127.0.0.1", AddressFamily::v4) == "127.0.0.1");
  CHECK(address_of("2001:DB8:0::1", AddressFamily::any) == "2001:db8::1");
  CHECK(address_of("::ffff:192.0.2.1", AddressFamily::v6) == "::ffff:192.0.2.1");
}

TEST_CASE("a truncated or circular reply is refused") {
  const std::string reply = srv_reply();
  for (size_t size = 0; size < reply.size(); ++size) {
    CHECK_FALSE(parse_dns_reply(std::string_view(reply).substr(0, size)));
  }
  const std::string circle = "\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\xc0\x0c\x00\x01"s;
  CHECK_FALSE(parse_dns_reply(circle));
}

TEST_CASE("an address has all the names that a hosts file gives it") {
  const std::string_view hosts =
      "127.0.0.1 localhost # this one\n10.0.0.1\tdb.example db\n#10.0.0.1 old\n\n"
      "::1 localhost6\nnonsense x\n10.0.0.1 primary";
  using Names = std::vector<std::string>;
  CHECK(names_in_hosts(hosts, "10.0.0.1") == Names{"db.example.", "db", "primary"});
  CHECK(names_in_hosts(hosts, "0:0:0::1") == Names{"localhost6"});
  CHECK(names_in_hosts(hosts, "10.0.0.2").empty());
}

TEST_CASE("the names of an address are read from a reply") {
  const std::string reply = "\x12\x34\x81\x80\x00\x00\x00\x01\x00\x00\x00\x00"s +
                            "\x01"
                            "5\x00\x00\x0c\x00\x01\x00\x00\x00\x3c\x00\x05"s +
                            "\x01"
                            "a\x01"
                            "b\x00"s;
  const auto answer = parse_dns_reply(reply);
  REQUIRE(answer);
  CHECK(answer->names == std::vector<std::string>{"a.b"});
}

TEST_CASE("localhost has an address, and a name that can't exist is said not to") {
  Executor executor(1, 1);
  const auto local = wait_for(executor, lookup_host(executor.blocking(), "localhost"));
  REQUIRE(local);
  CHECK(std::ranges::any_of(*local, [](const std::string& address) {
    return address == "127.0.0.1" || address == "::1";
  }));
  const auto none = wait_for(executor, lookup_host(executor.blocking(), "no-such-host.invalid"));
  REQUIRE_FALSE(none);
  CHECK(none.error().message().starts_with("lookup no-such-host.invalid on "));
}

}  // namespace
}  // namespace alloy::net

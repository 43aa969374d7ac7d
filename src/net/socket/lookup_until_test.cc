#include "net/socket/lookup_until.h"

#include <boost/asio/io_context.hpp>
#include <doctest/doctest.h>

#include "base/executor.h"

namespace alloy::net {
namespace {

Task<> lookup_into(AnyExecutor blocking, std::string host, SteadyTime deadline,
                   Result<std::vector<std::string>>* found) {
  *found = co_await lookup_host_until(std::move(blocking), std::move(host), AddressFamily::any,
                                      deadline, {});
}

TEST_CASE("a lookup ends with its result, or at the deadline while the resolver hangs") {
  Executor executor{1};
  Result<std::vector<std::string>> found;
  executor.run(lookup_into(executor.blocking(), "localhost", SteadyTime::max(), &found));
  REQUIRE(found);
  CHECK_FALSE(found->empty());

  boost::asio::io_context hanging;  // Nobody runs it.
  executor.run(lookup_into(hanging.get_executor(), "localhost", real_clock().steady(), &found));
  REQUIRE_FALSE(found);
  CHECK(found.error().kind() == ErrorKind::timeout);
  CHECK(found.error().message() == "lookup localhost: i/o timeout");

  // An address needs no resolver.
  executor.run(lookup_into({}, "127.0.0.1", SteadyTime::max(), &found));
  REQUIRE(found);
  CHECK(*found == std::vector<std::string>{"127.0.0.1"});
}

}  // namespace
}  // namespace alloy::net

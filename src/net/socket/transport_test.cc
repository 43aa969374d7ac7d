#include "net/socket/transport.h"

#include <sstream>

#include "net/socket/stream_server.h"
#include "net/testing/http_test_support.h"

namespace alloy::net {
namespace {

using namespace test;

// Reads 100 bytes as one piece, again and again, and tells how many came each time.
Task<> count_pieces(std::shared_ptr<Transport> transport, StopToken) {
  std::ostringstream counts;
  char data[100];
  Result<size_t> got;
  do {
    got = co_await transport->read_whole(data, sizeof data, 200ms);
    counts << (got ? std::to_string(*got) : "failed") << ' ';
  } while (got && *got > 0);
  std::ignore = co_await transport->write(counts.str(), ".", 10s);
}

TEST_CASE("data of known size is read at once, and a peer that sends less is noticed") {
  Executor executor(2);
  const auto server = StreamServer::create(executor.any(), {}, count_pieces);
  REQUIRE(server);
  StopSource stop;
  TaskGroup tasks(executor.any());
  tasks.spawn((*server)->run(stop.get_token()));
  const std::string address = (*server)->address();
  RawConnection client(static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
  client.send(std::string(230, 'x'));
  // The last 30 bytes are taken when the time is over; only then is the peer silent.
  CHECK(client.receive(".") == "100 100 30 failed .");
  stop.request_stop();
  executor.run(tasks.join());
}

}  // namespace
}  // namespace alloy::net

#include "base/system/stream_output.h"

#include <fcntl.h>
#include <unistd.h>

#include <doctest/doctest.h>

namespace alloy {

TEST_CASE("a pipe that nobody reads refuses texts, and gets each begun one whole and once") {
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  REQUIRE(::fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0);
  std::string got;
  const auto drain = [&] {
    char bytes[4096];
    for (ssize_t size; (size = ::read(ends[0], bytes, sizeof bytes)) > 0;)
      got.append(bytes, static_cast<size_t>(size));
  };
  StreamOutput output(ends[1], 1ms);
  const std::string large(static_cast<size_t>(::fcntl(ends[1], F_GETPIPE_SZ)) + 10, 'a');
  const auto refused = output.write(large);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().kind() == ErrorKind::full);
  CHECK(output.write_or_skip("skipped\n"));
  drain();
  CHECK(StreamOutput(ends[1]).write(large));
  drain();
  CHECK(got == large);
  got.clear();
  CHECK(output.write_or_skip("next\n"));
  drain();
  CHECK(got == "level=warn msg=\"lines were left out while nobody read them\" lines=1\nnext\n");
  ::close(ends[0]);
  ::close(ends[1]);
}

}  // namespace alloy

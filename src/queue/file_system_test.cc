#include "queue/file_system.h"

#include <cstdlib>

#include <doctest/doctest.h>

#include "queue/log.h"
#include "queue/reader.h"

namespace alloy::queue {

TEST_CASE("a log that waits for the disk at each record keeps them in the same way") {
  std::string folder = "/tmp/queue_file_system_test.XXXXXX";
  REQUIRE(mkdtemp(folder.data()));
  for (const std::string payload : {"one", "two"}) {
    const auto log = Log::open({.folder = folder, .limits = {}});
    REQUIRE(log);
    (*log)->set_synced(true);
    const auto reader = (*log)->reader("a");
    (*log)->append({}, payload);
    const auto record = reader->next();
    REQUIRE((record && *record));
    CHECK((*record)->payload == payload);
    reader->acknowledge((*record)->header.sequence);
    CHECK((*log)->stats().write_failures == 0);
  }
  CHECK(Log::destroy(real_file_system(), folder));
}

}  // namespace alloy::queue

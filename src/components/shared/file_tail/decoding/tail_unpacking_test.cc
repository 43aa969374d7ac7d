// Tests how compressed targets share the turns to unpack.
#include <doctest/doctest.h>

#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {

TEST_CASE("an archive that is deleted while it waits long for its turn is still read") {
  const TestFolder folder;
  run_steps(folder, {"for name in b c d e f; do echo $name | gzip >$name.gz; done"});
  Run run(folder);
  const auto settings = std::make_shared<const TailSettings>(
      TailSettings{.read = {.encoding = "", .compression = Compression::gz}});
  std::vector<std::shared_ptr<Tail>> tails;
  for (const char name : {'b', 'c', 'd', 'e', 'f'}) {
    const PositionKey key{fmt::format("{}/{}.gz", folder.path, name), "{}"};
    tails.push_back(std::make_shared<Tail>(run.environment, key, run.store.intern({}), settings));
    tails.back()->open();
  }
  run.collector->is_full = true;
  run_steps(folder, {"rm f.gz"});
  for (int round = 0; round < 10; ++round) {
    for (const auto& tail : tails) run.read_with(*tail);
    run.clock.advance(10s);
  }
  run.collector->is_full = false;
  CHECK(run.read_with(*tails.back()).empty());
  for (const auto& tail : tails) run.read_with(*tail);
  CHECK(run.collector->lines == "b c d e f ");
}

}  // namespace alloy::file_tail

#include "components/prometheus/scrape/line_hash.h"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace alloy::prometheus::scrape {

TEST_CASE("the hash of a line depends on its length, on each byte and on the order of its parts") {
  const LineHash& hash = LineHash::of_process();
  std::vector<uint64_t> hashes;
  for (size_t size = 1; size <= 1100; size += size < 80 || size > 1000 ? 1 : 37) {
    std::string line(size, 'a');
    hashes.push_back(hash(line));
    CHECK(hash(std::string(line)) == hashes.back());
    for (char& byte : line) {
      byte = 'b';
      hashes.push_back(hash(line));
      byte = 'a';
    }
  }
  std::ranges::sort(hashes);
  CHECK(std::ranges::adjacent_find(hashes) == hashes.end());
}

}  // namespace alloy::prometheus::scrape

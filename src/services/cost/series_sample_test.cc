#include "services/cost/series_sample.h"

#include <doctest/doctest.h>

namespace alloy::cost {
namespace {

struct Node {
  uint64_t first = 0;
  uint64_t end = 0;
  bool is_new = false;
};

Amount cluster_of(std::initializer_list<Node> nodes) {
  SeriesSample merged;
  Amount sum;
  for (const Node& node : nodes) {
    SeriesSample own;
    const Amount one{.series = 1, .growth = node.is_new ? 1 : 0, .items = 2};
    for (uint64_t hash = node.first; hash < node.end; ++hash) {
      own.add(hash, one);
      sum += one;
    }
    merged.merge(own.encode(SeriesSample::size_max));
  }
  for (const char* malformed : {"", "?", "AAAA"}) merged.merge(malformed);
  return merged.without_doubles(sum);
}

}  // namespace

TEST_CASE("a series that has moved to another node counts once, and is no growth") {
  const Amount amount = cluster_of({{0, 300}, {200, 500, true}, {}});
  CHECK(amount.series == 500);
  CHECK(amount.growth == 200);
  CHECK(amount.items == 1200);
}

TEST_CASE("many series are exact if no node or every node shares them, and else within 2 %") {
  CHECK(cluster_of({{0, 100'000}, {100'000, 150'000}}).series == 150'000);
  CHECK(cluster_of({{0, 100'000}, {0, 100'000}, {0, 100'000}}).series == 100'000);
  const Amount moved = cluster_of({{0, 100'000}, {50'000, 200'000}, {180'000, 181'000}});
  CHECK(std::abs(moved.series - 200'000) < 4000);
}

}  // namespace alloy::cost

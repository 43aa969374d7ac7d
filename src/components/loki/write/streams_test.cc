#include "components/loki/write/streams.h"

#include <random>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/testing/large_test.h"
#include "queue/record.h"

namespace alloy::loki::write {

TEST_CASE("a stream keeps its text, tenant and lane, however often it is forgotten" *
          large_test()) {
  SeriesStore store;
  Streams streams(store, {});
  std::mt19937 random(1);
  std::map<std::string, uint64_t> numbers;
  for (int i = 0; i < 40'000; ++i) {
    const std::string id = std::to_string(random() % 5'000);
    const std::string tenant = random() % 2 == 0 ? "x" : "y";
    const SeriesRef series = store.intern(std::vector<Label>{{tenant_label, tenant}, {"id", id}});
    const Stream& stream = streams.find(*series);
    const std::string labels = fmt::format(R"({{id="{}"}})", id);
    const std::string key = fmt::format("{}{}{}", tenant, '\0', labels);
    REQUIRE(stream.labels == labels);
    REQUIRE(stream.tenant->name == tenant);
    // Stored requests of earlier releases got their lanes by this hash.
    REQUIRE(stream.hash == queue::checksum(key));
    REQUIRE(stream.number == numbers.try_emplace(key, stream.number).first->second);
    streams.trim();
    REQUIRE(streams.size() < 10'000);
  }
}

}  // namespace alloy::loki::write

#include "components/prometheus/remote_write/metadata_table.h"

#include <doctest/doctest.h>

namespace alloy::prometheus::remote_write {

TEST_CASE("metadata that no series has any more makes room") {
  SeriesStore store;
  const SeriesRef steady = store.intern(std::vector<Label>{{"a", "1"}});
  const SeriesRef changing = store.intern(std::vector<Label>{{"a", "2"}});
  MetadataTable table;
  const auto tell = [&](const Series& series, const std::string& help) {
    const SeriesMetadata told{&series, {FamilyType::gauge, help, ""}};
    table.learn({&told, 1});
    return table.find(series) != nullptr;
  };
  REQUIRE(tell(*steady, "steady"));
  for (int i = 0; i < 2500; ++i)
    REQUIRE(tell(*changing, std::string(30'000, 'x') + std::to_string(i)));
  CHECK(table.size() < 1000);
  CHECK(table.find(*steady)->help == "steady");
}

}  // namespace alloy::prometheus::remote_write

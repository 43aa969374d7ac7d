// The file with the totals, whole and damaged.
#include "components/prometheus/aggregate/state_file.h"

#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>

#include "base/file.h"
#include "base/system/private_storage.h"

namespace alloy::prometheus::aggregate {
namespace {

struct Fixture {
  std::string top = std::filesystem::temp_directory_path() / "alloy-totals-XXXXXX";

  Fixture() { REQUIRE(::mkdtemp(top.data()) != nullptr); }
  ~Fixture() { std::filesystem::remove_all(top); }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "the totals are read as they were written, and damage is noticed") {
  const std::string folder = top + "/component";
  const std::string path = folder + "/totals";
  const std::string records = "\x02\x20\x01";  // One record that declares a counter.
  CHECK(read_state(folder).value().empty());
  REQUIRE(write_state(folder, records).has_value());
  CHECK(read_state(folder).value() == records);

  const std::string whole = read_file(path).value();
  for (size_t place = 0; place < whole.size(); ++place) {
    std::string changed = whole;
    changed[place] ^= 1;
    for (const std::string& damaged : {changed, whole.substr(0, place)}) {
      REQUIRE(replace_private_file(path, damaged).has_value());
      CHECK_FALSE(read_state(folder).has_value());
    }
  }
}

TEST_CASE_FIXTURE(Fixture, "totals don't outlast a run of the program without their component") {
  REQUIRE(write_state(top, "\x02\x20\x01").has_value());
  REQUIRE(replace_private_file(top + "/unowned", "").has_value());
  CHECK_FALSE(read_state(top).has_value());
  CHECK_FALSE(std::filesystem::exists(top + "/totals"));
}

TEST_CASE_FIXTURE(Fixture, "totals that can't be written leave no older ones behind") {
  const std::string folder = top + "/component";
  REQUIRE(write_state(folder, "\x02\x20\x01").has_value());
  std::filesystem::create_directory(folder + "/totals.new");
  CHECK_FALSE(write_state(folder, "\x02\x20\x02").has_value());
  CHECK(read_state(folder).value().empty());
}

}  // namespace alloy::prometheus::aggregate

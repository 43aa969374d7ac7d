// The file with the totals, whole and damaged.
#include "components/prometheus/aggregate/state_file.h"

#include <cstdlib>
#include <filesystem>
#include <thread>

#include <doctest/doctest.h>

#include "base/file.h"
#include "base/linux/file_info.h"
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
  REQUIRE(write_state(folder, records, Moment::running).has_value());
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
  REQUIRE(write_state(top, "\x02\x20\x01", Moment::running).has_value());
  REQUIRE(replace_private_file(top + "/unowned", "").has_value());
  CHECK_FALSE(read_state(top).has_value());
  CHECK_FALSE(std::filesystem::exists(top + "/totals"));
}

TEST_CASE_FIXTURE(Fixture,
                  "a copy of the totals isn't believed, since the original may have gone on") {
  for (const Moment moment : {Moment::running, Moment::stop}) {
    REQUIRE(write_state(top + "/own", "\x02\x20\x01", moment).has_value());
    const std::string copy = top + (moment == Moment::stop ? "/moved" : "/backup");
    // The clock of the file system is coarse, so an immediate copy would have the same times.
    const int64_t written_ns = inspect(top + "/own").value().changed_ns;
    while (file_time_now() <= written_ns) std::this_thread::yield();
    std::filesystem::copy(top + "/own", copy);
    const bool is_noticed = moment == Moment::running || inspect(copy).value().is_birth_known;
    CHECK(read_state(copy).has_value() != is_noticed);
    CHECK(read_state(copy).value().empty() == is_noticed);
    CHECK_FALSE(read_state(top + "/own").value().empty());
  }
}

TEST_CASE_FIXTURE(Fixture,
                  "the totals of a stop go on in a folder with a new name and new rights") {
  namespace fs = std::filesystem;
  for (const Moment moment : {Moment::stop, Moment::running, Moment::stop, Moment::stop}) {
    REQUIRE(write_state(top + "/own", "\x02\x20\x01", moment).has_value());
    CHECK_FALSE(read_state(top + "/own").value().empty());
  }
  fs::rename(top + "/own", top + "/mounted");
  for (const auto& file : fs::directory_iterator(top + "/mounted"))
    fs::permissions(file, fs::perms::group_write, fs::perm_options::add);
  CHECK_FALSE(read_state(top + "/mounted").value().empty());
}

TEST_CASE_FIXTURE(Fixture, "totals from long ago are given up, unless an older release left them") {
  for (const bool is_ours : {true, false}) {
    REQUIRE(write_state(top, "\x02\x20\x01", Moment::running).has_value());
    REQUIRE(write_state(top, "\x02\x20\x01", Moment::stop).has_value());
    if (!is_ours) std::filesystem::remove(top + "/run");
    std::filesystem::last_write_time(top + "/totals", std::chrono::file_clock::now() - 2h);
    CHECK(read_state(top, 3h).has_value());
    CHECK(read_state(top, 1h).has_value() != is_ours);
  }
}

TEST_CASE_FIXTURE(Fixture, "totals that can't be written leave no older ones behind") {
  const std::string folder = top + "/component";
  REQUIRE(write_state(folder, "\x02\x20\x01", Moment::running).has_value());
  std::filesystem::create_directory(folder + "/totals.new");
  CHECK_FALSE(write_state(folder, "\x02\x20\x02", Moment::running).has_value());
  CHECK(read_state(folder).value().empty());
}

}  // namespace alloy::prometheus::aggregate

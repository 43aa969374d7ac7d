#include "app/storage/unowned_folders.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>

#include <doctest/doctest.h>

#include "queue/log.h"
#include "queue/reader.h"

namespace alloy::app {
namespace {

struct UnownedFixture {
  std::filesystem::path storage = make_storage();
  std::set<std::string> components;
  ManualClock clock;
  MetricRegistry metrics;
  outgoing::StoredData stored{{.path = storage}, clock};
  UnownedFolders folders{
      {.storage_path = storage,
       .has_component = [this](const std::string& id) { return components.contains(id); },
       .stored = stored,
       .clock = clock,
       .logger = Logger(),
       .metrics = metrics}};

  ~UnownedFixture() { std::filesystem::remove_all(storage); }

  static std::string make_storage() {
    std::string path = std::filesystem::temp_directory_path() / "alloy-unowned-XXXXXX";
    REQUIRE(::mkdtemp(path.data()) != nullptr);
    return path;
  }
  void add_queue(const std::string& id, uint32_t items) const {
    const auto log = queue::Log::open({.folder = storage / id / "queue/1-0"});
    REQUIRE(log);
    (*log)->add_reader("endpoint");
    if (items > 0) (*log)->append({.counts = {items}}, "request");
  }
  void look_twice() {
    folders.look();
    clock.advance(1min);
    folders.look();
  }
  bool has(const std::string& path) const { return std::filesystem::exists(storage / path); }
  double waiting() const {
    MetricFamilies families;
    metrics.collect(families);
    return families.empty() ? 0 : families.at("alloy_storage_unowned_items").samples.at(0).value;
  }
};

TEST_CASE("data of a component that is gone is counted and kept, until the component is back") {
  UnownedFixture f;
  f.add_queue("team.a/loki.write.old", 7);
  f.add_queue("loki.write.new", 3);
  f.components = {"loki.write.new"};
  f.look_twice();
  CHECK(f.waiting() == 7);
  CHECK(f.has("team.a/loki.write.old/unowned"));
  f.components.insert("team.a/loki.write.old");
  f.folders.look();
  CHECK(f.waiting() == 0);
  CHECK_FALSE(f.has("team.a/loki.write.old/unowned"));
}

TEST_CASE("only folders of components that are gone and hold nothing are removed") {
  UnownedFixture f;
  for (const char* id : {"team.a/loki.write.old", "loki.write.new", "other/loki.write.x"})
    f.add_queue(id, 0);
  f.components = {"loki.write.new"};
  std::filesystem::create_directory(f.storage / "loki.source.file.old");
  std::ofstream(f.storage / "loki.source.file.old/positions.yml") << "positions: {}\n";
  f.folders.look();
  CHECK(f.has("team.a/loki.write.old"));  // Its module may be loading.
  f.look_twice();
  CHECK_FALSE(f.has("team.a"));
  CHECK(f.has("loki.write.new"));
  CHECK(f.has("other/loki.write.x"));
  CHECK(f.has("loki.source.file.old/positions.yml"));
}

}  // namespace
}  // namespace alloy::app

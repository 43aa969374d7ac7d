#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/shared/arguments/storage_handler.h"
#include "queue/log.h"

namespace alloy {

extern const ComponentType otelcol_storage_file;

TEST_CASE("otelcol.storage.file wants a folder that is there, or makes it") {
  ComponentHarness storage(otelcol_storage_file);
  const auto refused = storage.update("directory = \"/nowhere/x\"\ncreate_directory = false");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message().contains("directory must exist"));
  CHECK_FALSE(storage.update("directory = \"/dev/null\""));
  CHECK_FALSE(storage.update("directory_permissions = \"9\""));
  CHECK(storage.update(""));
  CHECK(storage.exports_count() == 1);
}

TEST_CASE("a storage keeps clear of Grafana Alloy's files, and reports queues that nobody sends") {
  std::string folder = "/tmp/storage_file_test.XXXXXX";
  REQUIRE(mkdtemp(folder.data()));
  std::ofstream(folder + "/exporter_theirs") << "a database";
  for (const char* name : {"exporter_ours", "exporter_renamed"}) {
    const auto log = *queue::Log::open({.folder = folder + "/" + name});
    log->add_reader("exporter");
    log->append({.counts = {7}}, "data");
  }
  ComponentHarness storage(otelcol_storage_file);
  REQUIRE(storage.update("directory = \"" + folder + "\""));
  // The handler is the only member of the exports.
  const auto handler = *storage.exports<otelcol::StorageHandlerPointer>();
  const auto claim = [&](std::string_view name, std::string module_path = "") {
    Options user = storage.make_options();
    user.module_path = std::move(module_path);
    return handler->claim_folder(name, user);
  };
  CHECK(claim("exporter_theirs") == folder + "/exporter_theirs.d");
  CHECK(std::filesystem::is_regular_file(folder + "/exporter_theirs"));
  CHECK(std::filesystem::is_directory(claim("exporter_ours")));
  CHECK_FALSE(std::filesystem::exists(folder + "/exporter_ours"));
  CHECK(claim("x", "one.module") != claim("x", "another.module"));
  storage.start();
  CHECK(storage.wait_until([&] {
    storage.clock().advance(1min);
    return storage.health().message.starts_with("no exporter");
  }));
  CHECK(storage.health().message ==
        "no exporter sends the 7 items in " + folder + "/exporter_renamed");
  storage.stop();
  std::filesystem::remove_all(folder);
}

}  // namespace alloy

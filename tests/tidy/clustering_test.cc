// Checks that no component gives work to a node of the cluster that lacks it.
#include <set>
#include <string>

#include <doctest/doctest.h>

#include "project_text.h"

namespace tidy {
namespace {

// These ask the members themselves, because they also have to know who answers.
const std::set<std::string, std::less<>> asking_folders = {
    "src/components/otelcol/processor/tail_sampling/", "src/components/prometheus/aggregate/"};
// These look at the cluster, and divide no work.
const std::set<std::string, std::less<>> onlookers = {
    "src/components/prometheus/remote_write/remote_write.cc",
    "src/components/shared/exporter/exporter.cc", "src/components/shared/measure_load.h"};

}  // namespace

// The build makes the registry from these folders. Without a view for the component, the share of a
// node that lacks it is left undone. Without an offer, each node does all of the work.
TEST_CASE("whoever shares work in a cluster offers it, and divides it by the component's view") {
  std::set<std::string, std::less<>> sharing = asking_folders;
  std::set<std::string, std::less<>> with_block;
  for (const File& file : project()) {
    const std::string& path = file.path;
    if (!path.starts_with("src/components/") || path.ends_with("_test.cc") ||
        !(path.ends_with(".cc") || path.ends_with(".h")) || path.contains("/testing/") ||
        onlookers.contains(path))
      continue;
    const std::string folder = path.substr(0, path.rfind('/') + 1);
    for (const std::string& line : file.lines)
      if (line.contains(R"(>("clustering")")) with_block.insert(folder);
    if (asking_folders.contains(folder)) continue;
    const std::string code = code_of(file);
    if (!code.contains("<Cluster>") && !code.contains("view_for(")) continue;
    sharing.insert(folder);
    INFO(path);
    CHECK(code.contains("offer_work("));
    CHECK(code.contains("view_for("));
    for (const std::string& line : split(code)) {
      const bool takes_view = line.contains("->view()") || line.contains(".view()");
      CHECK_MESSAGE((!takes_view || line.contains("view_for(")), line);
    }
  }
  CHECK(with_block.contains("src/components/prometheus/scrape/"));
  for (const std::string& folder : with_block) CHECK_MESSAGE(sharing.contains(folder), folder);
}

}  // namespace tidy

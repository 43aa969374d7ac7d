// beyla.ebpf as its users see it, with a script in Beyla's place.
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/file.h"
#include "component/testing/component_harness.h"

namespace alloy {

extern const ComponentType beyla_ebpf;

TEST_CASE("beyla.ebpf: Beyla gets its configuration, and how it ended is said") {
  std::string folder = (std::filesystem::temp_directory_path() / "beyla-XXXXXX").string();
  REQUIRE(::mkdtemp(folder.data()) != nullptr);
  const std::string program = folder + "/beyla";
  std::ofstream(program) << "#!/bin/sh\ncat \"$2\" > " << folder << "/seen\nexit 3\n";
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  {
    ComponentHarness harness{beyla_ebpf};
    const auto updated = harness.update(fmt::format(R"(
      beyla_path = "{}"
      discovery {{
        instrument {{
          open_ports = "80"
        }}
      }}
      metrics {{
        features = ["application"]
      }}
      stats {{
        reverse_dns {{
          cache_ttl = "5m"
        }}
      }})",
                                                    program));
    INFO((updated ? std::string() : updated.error().message()));
    REQUIRE(updated);
    harness.start();
    CHECK(harness.wait_until([&] { return harness.health().message.contains("exit status 3"); }));
    CHECK(read_file(folder + "/seen").value_or("").contains("open_ports"));
    CHECK(read_file(folder + "/seen").value_or("").contains("cache_expiry: 5m0s"));
  }
  std::filesystem::remove_all(folder);
}

TEST_CASE("beyla.ebpf: an argument that is given with both of its names is an error") {
  ComponentHarness harness{beyla_ebpf};
  const auto updated =
      harness.update("stats {\n reverse_dns {\n cache_ttl = \"5m\"\n cache_expiry = \"5m\"\n }\n}");
  REQUIRE_FALSE(updated);
  CHECK(updated.error().message().contains("cache_ttl and cache_expiry"));
}

}  // namespace alloy

// Files that change or go away while processes have them in memory.
#include "components/pyroscope/ebpf/native/frame_rule_cache.h"

#include <cstdlib>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/pyroscope/ebpf/native/symbolizer.h"

#ifdef __x86_64__

namespace alloy::pyroscope::ebpf {
namespace {

// A copy of the C library, as if this process had it in memory instead.
struct CopiedLibrary {
  std::filesystem::path path =
      std::filesystem::temp_directory_path() / fmt::format("copied-library-{}.so", ::getpid());
  MemoryRegion region;

  CopiedLibrary() {
    const auto regions = regions_of(::getpid());
    region = *region_at(regions, address_of(&::getenv));
    std::filesystem::copy_file(region.path, path,
                               std::filesystem::copy_options::overwrite_existing);
    struct stat info = {};
    REQUIRE(::stat(path.c_str(), &info) == 0);
    region.path = path;
    region.inode = info.st_ino;
    region.file_key = "copy";
    ++region.end;  // The kernel would find the original by its extent.
  }
  ~CopiedLibrary() { std::filesystem::remove(path); }

  // The same for a process that has ended, and whose files can't be reached.
  MemoryRegion unreachable() const {
    MemoryRegion gone = region;
    gone.path = "/missing/library.so";
    return gone;
  }
  template <class Function>
  static uint64_t address_of(Function* function) {
    return reinterpret_cast<uint64_t>(function);
  }
};

}  // namespace

TEST_CASE("a library that is cut off while it is in use keeps its rules") {
  const CopiedLibrary library;
  FrameRuleCache rules;
  const auto rule_of = [&](uint64_t address) {
    return rules.find(::getpid(), &library.region, address);
  };
  CHECK(rule_of(library.address_of(&::getenv)) != FrameRule{});
  std::filesystem::resize_file(library.path, 0);
  CHECK(rule_of(library.address_of(&::rand)) != FrameRule{});
}

TEST_CASE("a file that couldn't be opened is tried again after each collection") {
  const CopiedLibrary library;
  const MemoryRegion gone = library.unreachable();
  const uint64_t address = library.address_of(&::getenv);
  FrameRuleCache rules;
  CHECK(rules.find(::getpid(), &gone, address) == FrameRule{});
  rules.forget_unused();
  CHECK(rules.find(::getpid(), &library.region, address) != FrameRule{});

  Symbolizer symbolizer({});
  const auto name_in = [&](const MemoryRegion& region) {
    return symbolizer.find({.pid = ::getpid(), .regions = {region}, .compiled = {}}, address).name;
  };
  CHECK(name_in(gone) == "[library.so]");
  symbolizer.forget_unused();
  CHECK(name_in(library.region).contains("getenv"));
}

}  // namespace alloy::pyroscope::ebpf

#endif

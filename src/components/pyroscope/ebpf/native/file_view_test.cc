// Files that are cut off while they are read.
#include "components/pyroscope/ebpf/native/file_view.h"

#include <filesystem>
#include <unistd.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/pyroscope/ebpf/native/elf_symbols.h"
#include "components/pyroscope/ebpf/process_memory.h"

namespace alloy::pyroscope::ebpf {

TEST_CASE("a program that is cut off while it is read ends there") {
  const auto path =
      std::filesystem::temp_directory_path() / fmt::format("cut-program-{}", ::getpid());
  std::filesystem::copy_file("/proc/self/exe", path,
                             std::filesystem::copy_options::overwrite_existing);
  const ProcessFile program(path);
  REQUIRE(program.is_open());
  const uint64_t offsets[] = {0x1000};
  FunctionsInFile functions;
  CHECK(add_functions(program.view(), offsets, GoTable::used, functions));
  std::filesystem::resize_file(path, 4096);
  CHECK(add_functions(program.view(), offsets, GoTable::used, functions));
  CHECK(program.view().text(4000, 1000).size() == 96);
  std::filesystem::resize_file(path, 0);
  CHECK_FALSE(add_functions(program.view(), offsets, GoTable::used, functions));
  std::filesystem::remove(path);
}

TEST_CASE("parts of a file end where it does") {
  const std::string long_name(1000, 'x');
  const std::string text = "one" + std::string(1, '\0') + long_name;
  const FileView file(text);
  CHECK(file.name(0) == "one");
  CHECK(file.name(4) == long_name);
  CHECK(file.part(1, 2).text(0, 9) == "ne");
  CHECK(file.part(1, 2).part(1, 9).name(0) == "e");
  CHECK(file.part(5000, 2).size() == 0);
  CHECK(file.part(0, 3).record<uint32_t>(0) == 0);
  CHECK(file.record<uint8_t>(2) == 'e');
}

}  // namespace alloy::pyroscope::ebpf

#include "components/pyroscope/ebpf/script_stacks.h"

#include <unistd.h>

#include <doctest/doctest.h>

#include "components/pyroscope/ebpf/native/elf_lookup.h"
#include "components/pyroscope/ebpf/sampled_frames.h"

namespace alloy::pyroscope::ebpf {

extern "C" [[gnu::used, gnu::noinline]] int function_known_by_its_name() { return 42; }

TEST_CASE("functions are found by their name") {
  for (const MemoryRegion& region : regions_of(::getpid())) {
    const ProcessFile file(::getpid(), region);
    constexpr std::string_view names[] = {"no_such_function_at_all", "function_known_by_its_name"};
    const auto found = find_by_name(file.view(), names);
    CHECK(found[0].address == 0);
    if (found[1].address == 0) continue;
    const auto offset = load_offset(file.view(), region);
    REQUIRE(offset);
    CHECK(found[1].address + *offset == reinterpret_cast<uint64_t>(&function_known_by_its_name));
    return;
  }
  FAIL("this program has no such function");
}

TEST_CASE("Python is known by the name of its file") {
  CHECK(python_version_of("/usr/bin/python3.11") == 11);
  CHECK(python_version_of("/opt/lib/libpython3.9.so.1.0") == 9);
  CHECK(python_version_of("/opt/bin/python3.7m") == 7);
  CHECK_FALSE(python_version_of("/usr/bin/python3"));
  CHECK_FALSE(python_version_of("/usr/lib/python3.11/lib-dynload/_json.so"));
}

namespace {

class NamedFunction final : public ScriptFunction {
 public:
  using ScriptFunction::ScriptFunction;
  int64_t line_at(uint64_t instruction) const override {
    return static_cast<int64_t>(instruction / 10);
  }
};

}  // namespace

TEST_CASE("functions of scripts take the place of the interpreter's loop and what called it") {
  const auto function = std::make_shared<NamedFunction>("f", "f.py");
  const ScriptStack script{.frames = {{function, 11}, {function, 25}, {function, 12}},
                           .loop = InterpreterLoop({0x2000, 0x1000}, {})};
  ScriptPlaces places;
  std::vector<uint64_t> addresses = {kernel_marker, 0x2500, user_marker, 0x1000,
                                     0x3000,        0x4000, 0x2100};
  put_script(script, places, addresses);
  CHECK(addresses ==
        std::vector<uint64_t>{kernel_marker, 0x2500, user_marker, 0x1000, script_marker, 0, 1, 0});
  CHECK(places.at(1).line == 2);
}

TEST_CASE("functions of scripts lie between those in C that call each other") {
  const auto function = std::make_shared<NamedFunction>("f", "f.rb");
  const ScriptStack script{.frames = {{function, 10}, {}, {function, 20}, {function, 30}, {}},
                           .loop = InterpreterLoop({0x2000, 0x1000}, {}),
                           .callers = ScriptStack::Callers::shown};
  ScriptPlaces places;
  std::vector<uint64_t> addresses = {user_marker, 0x1000, 0x2100, 0x4000, 0x2100, 0x5000};
  put_script(script, places, addresses);
  std::vector<std::pair<FrameKind, uint64_t>> frames;
  visit_frames(addresses,
               [&](FrameKind kind, uint64_t address) { frames.emplace_back(kind, address); });
  CHECK(frames == std::vector<std::pair<FrameKind, uint64_t>>{{FrameKind::program, 0x1000},
                                                              {FrameKind::script, 0},
                                                              {FrameKind::program, 0x3fff},
                                                              {FrameKind::script, 1},
                                                              {FrameKind::script, 2},
                                                              {FrameKind::program, 0x4fff}});
}

}  // namespace alloy::pyroscope::ebpf

#include "components/pyroscope/ebpf/native/stack_walk.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <sys/uio.h>
#include <ucontext.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "components/pyroscope/ebpf/native/frame_rule_cache.h"
#include "components/pyroscope/ebpf/native/symbolizer.h"

#ifdef __x86_64__

namespace alloy::pyroscope::ebpf {
namespace {

struct Moment {
  Registers registers;
  std::string stack;
};

// The kernel copies it, as for a sample: sanitizers would object to anybody else.
Moment look_around() {
  ucontext_t context = {};
  ::getcontext(&context);
  const auto at = [&](int index) {
    return static_cast<uint64_t>(context.uc_mcontext.gregs[index]);
  };
  Moment moment{.registers = {at(REG_RBP), at(REG_RSP), at(REG_RIP)},
                .stack = std::string(16 << 10, '\0')};
  const iovec local{moment.stack.data(), moment.stack.size()};
  const iovec remote{reinterpret_cast<void*>(at(REG_RSP)), moment.stack.size()};
  const ssize_t size = ::process_vm_readv(::getpid(), &local, 1, &remote, 1, 0);
  moment.stack.resize(static_cast<size_t>(std::max<ssize_t>(size, 0)));
  return moment;
}

int compare_and_look(const void*, const void*, void* moment) {
  *static_cast<Moment*>(moment) = look_around();
  return 0;
}

Moment* seen_by_handler = nullptr;

void handle_signal(int) { *seen_by_handler = look_around(); }

std::vector<std::string> callers(const Moment& moment) {
  const auto regions = regions_of(::getpid());
  FrameRuleCache rules;
  std::vector<uint64_t> addresses;
  const StackWalk walk = walk_stack(
      moment.registers, {.address = moment.registers.stack_pointer, .bytes = moment.stack},
      [&](uint64_t address) {
        return rules.find(::getpid(), region_at(regions, address), address);
      },
      addresses);
  CHECK(walk.end == WalkEnd::outermost);
  Symbolizer symbolizer({.demangling = Demangling::simplified});
  std::vector<std::string> names;
  for (const uint64_t address : addresses)
    names.push_back(
        symbolizer.find({.pid = ::getpid(), .regions = regions, .compiled = {}}, address - 1).name);
  return names;
}

bool has_in_order(const std::vector<std::string>& names, std::vector<std::string_view> wanted) {
  auto next = wanted.begin();
  for (const std::string& name : names)
    if (next != wanted.end() && name.ends_with(*next)) ++next;
  return next == wanted.end();
}

}  // namespace

TEST_CASE("stacks are complete through functions that have no frame pointer") {
  Moment moment;
  int numbers[] = {2, 1};
  ::qsort_r(numbers, 2, sizeof(int), &compare_and_look, &moment);  // Of the C library.
  const auto names = callers(moment);
  CHECK(has_in_order(names, {"look_around", "compare_and_look", "main"}));
  CHECK(names.back() == "_start");
}

TEST_CASE("stacks are complete through the handler of a signal") {
  Moment moment;
  seen_by_handler = &moment;
  const auto before = std::signal(SIGUSR1, &handle_signal);
  std::raise(SIGUSR1);
  std::signal(SIGUSR1, before);
  CHECK(has_in_order(callers(moment), {"look_around", "handle_signal", "main", "_start"}));
}

TEST_CASE("where there is no rule, frame pointers lead to the callers") {
  // Each frame has the next frame pointer, and where its caller goes on.
  const uint64_t words[] = {0, 0x1020, 0xa1, 7, 0x1040, 0xa2, 7, 7, 0, 0};
  const CopiedStack stack{.address = 0x1000,
                          .bytes = {reinterpret_cast<const char*>(words), sizeof words}};
  std::vector<uint64_t> addresses;
  const auto nothing = [](uint64_t) { return FrameRule{}; };
  CHECK(walk_stack({0x1008, 0x1000, 0xa0}, stack, nothing, addresses).end == WalkEnd::outermost);
  CHECK(addresses == std::vector<uint64_t>{0xa0, 0xa1, 0xa2});
  addresses.clear();
  CHECK(walk_stack({0, 0x1000, 0xa0}, stack, nothing, addresses).end == WalkEnd::lost);
  CHECK(addresses == std::vector<uint64_t>{0xa0});
}

}  // namespace alloy::pyroscope::ebpf

#endif

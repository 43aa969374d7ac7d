#include "components/pyroscope/ebpf/program_stacks.h"

#include <algorithm>
#include <bit>

namespace alloy::pyroscope::ebpf {
namespace {

// Returns how many frames the frame pointer chain has before the one with this stack pointer, or
// nothing if it misses that. Addresses can't tell, as they are all equal in a recursion.
std::optional<size_t> frames_before(const StackSample& sample, uint64_t stack_pointer) {
  constexpr uint64_t frame_bytes = 16;  // The caller's frame pointer and the return address.
  if (stack_pointer == sample.registers->stack_pointer) return 0;
  std::optional<uint64_t> frame = sample.registers->frame_pointer;
  for (size_t frames = 1; frame && *frame < stack_pointer; ++frames) {
    if (*frame + frame_bytes == stack_pointer) return frames;
    const auto next = sample.stack.word(*frame);
    if (next && *next <= *frame) break;
    frame = next;
  }
  return std::nullopt;
}

// Asks a virtual machine about the frame at `address`. If it knows the frame's functions, they are
// added to `script` and a marker replaces the address. Returns the caller's registers, if known.
std::optional<Registers> read_machine_frame(VirtualMachine& machine, const MachineFrame& frame,
                                            ScriptStack& script, uint64_t& address) {
  const size_t before = script.frames.size();
  const auto caller = machine.read(frame, script.frames);
  if (script.frames.size() > before) {
    script.frames.emplace_back();
    script.callers = ScriptStack::Callers::shown;
    address = machine_marker;
  }
  return caller;
}

// Appends the addresses that the kernel has found by frame pointers, which suffice to identify a
// virtual machine's compiled functions. `halt` says why the first frame isn't running.
void add_by_frame_pointers(std::span<const uint64_t> found, Halt halt, uint64_t time,
                           const ProgramCode& code, ScriptStack& script,
                           std::vector<uint64_t>& addresses) {
  const bool has_machine = code.machine && script.loop.is_empty();
  for (const uint64_t address : found) {
    addresses.push_back(address);
    const MachineFrame frame{.registers = {.instruction = address},
                             .halt = std::exchange(halt, Halt::call),
                             .regions = code.regions,
                             .time = time};
    if (has_machine) (void)read_machine_frame(*code.machine, frame, script, addresses.back());
  }
}

}  // namespace

ProgramCode ProgramStacks::code_of(int pid) {
  ProgramCode code{.pid = pid, .regions = regions_of(pid)};
  code.machine = machines_.find(pid, code.regions);
  return code;
}

// A process may load libraries at any time, so unknown addresses cause its regions to be read
// again. That happens ever more rarely, as some addresses will never be known.
const MemoryRegion* ProgramStacks::region_of(ProgramCode& code, uint64_t address) {
  const MemoryRegion* region = region_at(code.regions, address);
  if (region != nullptr || !std::has_single_bit(++code.unknown_addresses)) return region;
  if (auto regions = regions_of(code.pid); !regions.empty()) {
    code.regions = std::move(regions);
    code.machine = machines_.find(code.pid, code.regions);
  }
  return region_at(code.regions, address);
}

bool ProgramStacks::walk(const StackSample& sample, std::span<const uint64_t> by_frame_pointers,
                         ProgramCode& code, ScriptStack& script, std::vector<uint64_t>& addresses) {
  const bool is_interpreted = !script.loop.is_empty();
  bool has_loop = false;
  const auto find = [&](uint64_t address) {
    const bool is_loop = script.loop.contains(address);
    has_loop = has_loop || is_loop;
    if (is_loop && script.callers == ScriptStack::Callers::hidden)
      return FrameRule{.base = FrameRule::Base::outermost};
    return frame_rules_.find(code.pid, region_of(code, address), address);
  };
  const auto ask = [&](const Registers& registers, Halt halt) -> std::optional<Registers> {
    if (!code.machine || is_interpreted) return std::nullopt;
    const MachineFrame frame{registers, halt, sample.stack, code.regions, sample.time};
    return read_machine_frame(*code.machine, frame, script, addresses.back());
  };
  const StackWalk walk = walk_stack(*sample.registers, sample.stack, find, addresses, ask);
  if (walk.end == WalkEnd::outermost) {
    // Without an interpreter frame in the sample, the script only began afterwards, so it is
    // dropped.
    if (is_interpreted && !has_loop) script.frames.clear();
    return true;
  }
  // The copy of the stack was too short, or there are no rules. Frame pointers may lead further.
  const auto joint = frames_before(sample, walk.last.stack_pointer);
  if (!joint || *joint >= by_frame_pointers.size() ||
      by_frame_pointers[*joint] != walk.last.instruction)
    return !is_interpreted && !script.frames.empty();
  add_by_frame_pointers(by_frame_pointers.subspan(*joint + 1), Halt::call, sample.time, code,
                        script, addresses);
  return true;
}

std::vector<uint64_t> ProgramStacks::addresses_of(const StackSample& sample, ProgramCode& code,
                                                  ScriptStack& script) {
  const auto in_program = std::ranges::find(sample.addresses, user_marker);
  std::vector<uint64_t> addresses(sample.addresses.begin(), in_program);
  if (in_program == sample.addresses.end()) return addresses;
  const std::span by_frame_pointers(std::next(in_program), sample.addresses.end());
  addresses.push_back(user_marker);
  const size_t begin = addresses.size();
  if (code.machine) code.machine->begin_sample();
  if (sample.registers && walk(sample, by_frame_pointers, code, script, addresses))
    return addresses;
  if (addresses.size() - begin < by_frame_pointers.size()) {
    addresses.resize(begin);
    add_by_frame_pointers(by_frame_pointers, Halt::interrupt, sample.time, code, script, addresses);
  }
  return addresses;
}

void ProgramStacks::forget_unused() {
  frame_rules_.forget_unused();
  machines_.forget_unused();
}

}  // namespace alloy::pyroscope::ebpf

#include "components/pyroscope/ebpf/sampled_frames.h"

#include <algorithm>
#include <span>

namespace alloy::pyroscope::ebpf {

void put_script(const ScriptStack& script, ScriptPlaces& places, std::vector<uint64_t>& addresses) {
  const auto in_program = std::ranges::find(addresses, user_marker);
  if (script.frames.empty() || in_program == addresses.end()) return;
  const std::vector<uint64_t> program(std::next(in_program), addresses.end());
  addresses.erase(std::next(in_program), addresses.end());
  std::span<const ScriptFrame> left = script.frames;
  // Adds the script's functions up to the next nested call of the interpreter.
  const auto add_functions = [&] {
    addresses.push_back(script_marker);
    while (!left.empty()) {
      const ScriptFrame& frame = left.front();
      left = left.subspan(1);
      if (!frame.function) break;
      addresses.push_back(places.number_of(frame));
    }
  };
  for (size_t i = 0; i < program.size(); ++i) {
    // The innermost address isn't a return address, so it needs no adjustment.
    const bool runs_script =
        program[i] == machine_marker || script.loop.contains(program[i] - (i == 0 ? 0 : 1));
    if (left.empty() || !runs_script) {
      addresses.push_back(program[i]);
      continue;
    }
    add_functions();
    if (script.callers == ScriptStack::Callers::hidden) return;
    addresses.push_back(caller_marker);
  }
  // If the native stack is incomplete, the remaining script functions are appended.
  while (!left.empty()) add_functions();
}

}  // namespace alloy::pyroscope::ebpf

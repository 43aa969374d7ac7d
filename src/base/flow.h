// The meaning of one of the program's own metrics in the flow counters: it counts data that came
// in, went out, waits or was lost. The overview and the alerts are made from these declarations.
#pragma once

#include <compare>
#include <string_view>

namespace alloy {

struct FlowMeaning {
  enum Signal : unsigned char { metrics, logs, traces, profiles };
  enum Part : unsigned char {
    none,  // The metric doesn't count telemetry.
    in,
    out,
    waiting,   // The data is in a queue right now.
    lost,      // The data was dropped although it was needed.
    left_out,  // The data was dropped because the configuration says so.
    refused,   // The data was rejected; the sender was told and still has it.
    // Filter rules count the items that they examine and those that they keep. The rest was left
    // out.
    examined,
    kept,
    kept_and_out,
    // A gauge of the files that a source reads. The overview points out a source that has none.
    inputs,
  };

  // The constructor keeps a braced list of labels from converting to a FlowMeaning.
  constexpr FlowMeaning() = default;
  constexpr explicit FlowMeaning(Signal of, Part counts, std::string_view why = {})
      : signal(of), part(counts), reason(why) {}

  auto operator<=>(const FlowMeaning&) const = default;

  Signal signal = metrics;
  Part part = none;
  // A literal that says why data is lost or left out. A label `reason` takes precedence.
  std::string_view reason;
};

// Short spellings for declarations: flow::lost(flow::logs, "malformed").
namespace flow {

using Signal = FlowMeaning::Signal;
using enum FlowMeaning::Signal;

constexpr FlowMeaning in(Signal signal) { return FlowMeaning(signal, FlowMeaning::in); }
constexpr FlowMeaning out(Signal signal) { return FlowMeaning(signal, FlowMeaning::out); }
constexpr FlowMeaning waiting(Signal signal) { return FlowMeaning(signal, FlowMeaning::waiting); }
constexpr FlowMeaning lost(Signal signal, std::string_view reason = {}) {
  return FlowMeaning(signal, FlowMeaning::lost, reason);
}
constexpr FlowMeaning left_out(Signal signal, std::string_view reason = {}) {
  return FlowMeaning(signal, FlowMeaning::left_out, reason);
}
constexpr FlowMeaning refused(Signal signal, std::string_view reason = {}) {
  return FlowMeaning(signal, FlowMeaning::refused, reason);
}
constexpr FlowMeaning examined(Signal signal) { return FlowMeaning(signal, FlowMeaning::examined); }
constexpr FlowMeaning kept(Signal signal) { return FlowMeaning(signal, FlowMeaning::kept); }
constexpr FlowMeaning kept_and_out(Signal signal) {
  return FlowMeaning(signal, FlowMeaning::kept_and_out);
}
constexpr FlowMeaning inputs(Signal signal) { return FlowMeaning(signal, FlowMeaning::inputs); }

}  // namespace flow
}  // namespace alloy

// Adds up the components' counters by the meaning that they declare (base/flow.h). The pages use
// these numbers, so they agree with /metrics.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/metrics.h"

namespace alloy::pages {

using Signal = FlowMeaning::Signal;
inline constexpr size_t signals_count = 4;
std::string_view name_of(Signal signal);

enum class Part : unsigned char {
  in,
  out,
  waiting,   // The items that are in a queue right now.
  lost,      // Dropped although it was needed.
  left_out,  // Items that the configuration drops on purpose.
  refused,   // Not taken; the sender still has it.
  no_input,  // A source has nothing to read, right now.
};

struct Flow {
  Signal signal = Signal::metrics;
  Part part = Part::in;
  std::string reason;  // Why the data was lost, left out or refused.
  double total = 0;    // The count since the start, or for the part `waiting`, the current amount.

  bool is_same(const Flow& other) const {
    return signal == other.signal && part == other.part && reason == other.reason;
  }
};

// The key is the component's global id.
using FlowsByComponent = std::map<std::string, std::vector<Flow>, std::less<>>;

// Takes every metric of the components and keeps what flows.
class FlowSink final : public MetricSink {
 public:
  // Says whether flows with a count of zero are included.
  enum class Zeros : unsigned char { skipped, kept };

  explicit FlowSink(Zeros zeros = Zeros::skipped) : zeros_(zeros) {}
  using MetricSink::add;
  void add(const MetricView& metric) override;
  FlowsByComponent take();

 private:
  std::vector<Flow>& flows_of(const MetricView& metric);

  const Zeros zeros_;
  FlowsByComponent flows_;
  std::string id_;
};

}  // namespace alloy::pages

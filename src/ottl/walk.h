// Goes through telemetry item by item, with what is around each as the context of statements.
#pragma once

#include <functional>
#include <string>

#include "ottl/context.h"
#include "signals/otlp/batch.h"
#include "signals/otlp/used_fields.h"

namespace alloy::ottl {

enum class Verdict : uint8_t { keep, remove };
// Decides whether empty resources, scopes and metrics are removed.
enum class Hollow : uint8_t { keep, remove };

// Lets a walk end early and a later one go on, so that scratch memory can be freed in between. Only
// whole spans, metrics and log records count, because statements can't remove or reorder those.
struct Progress {
  size_t items_done = 0;
  size_t scratch_bytes = 0;  // The scratch memory that the visits have used.
  size_t scratch_bytes_max = SIZE_MAX;
  bool has_more = false;
};

// Telemetry of one signal while it is worked on; borrows the encoded bytes.
class Telemetry {
 public:
  Telemetry(otlp::Signal signal, std::string_view encoded, Scratch& scratch);

  // Calls `visit` for each item of the level, in order; those that it adds are visited, too. Stops
  // at the first error. `context` has the scratch memory of this telemetry. `used` are the fields
  // of spans or log records that `visit` reads or changes; null means all of them.
  using Visit = std::function<Result<Verdict>(Context&)>;
  Result<> visit(Level level, Context& context, const Visit& visit, Hollow hollow = Hollow::keep,
                 const otlp::UsedFields* used = nullptr, Progress* progress = nullptr);

  bool is_changed() const;
  // If `out` is longer than `bytes_max` afterwards, the telemetry may be incomplete.
  void append_to(std::string& out, size_t bytes_max = SIZE_MAX) const;

 private:
  otlp::Signal signal_;
  otlp::Lazy<otlp::Telemetry<otlp::Span>> traces_;
  otlp::Lazy<otlp::Telemetry<otlp::Metric>> metrics_;
  otlp::Lazy<otlp::Telemetry<otlp::LogRecord>> logs_;
};

// The levels that telemetry of a signal has, outermost first.
std::span<const Level> levels_of(otlp::Signal signal);

}  // namespace alloy::ottl

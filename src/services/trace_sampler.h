// Decides which of the program's traces to keep: a share of them, or those that a Jaeger server
// selects.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"
#include "base/mutex.h"

namespace alloy {

// Samplers must be thread-safe.
class TraceSampler {
 public:
  virtual ~TraceSampler() = default;
  // Tells whether to keep a trace that begins with this span.
  virtual bool keeps(std::string_view trace_id, std::string_view span_name) = 0;
};
using TraceSamplerPointer = std::shared_ptr<TraceSampler>;

// Keeps a fraction of all traces: the same ones as any OpenTelemetry sampler that decides by id.
class FractionSampler final : public TraceSampler {
 public:
  explicit FractionSampler(double fraction);
  bool keeps(std::string_view trace_id, std::string_view span_name) override;

 private:
  const bool keeps_all_;
  const uint64_t bound_;
};

// Keeps at most a given number of traces per second.
class RateSampler final : public TraceSampler {
 public:
  RateSampler(double traces_per_second, Clock& clock);
  bool keeps(std::string_view trace_id, std::string_view span_name) override;

 private:
  const double rate_;
  const double balance_max_;
  Clock& clock_;
  Mutex mutex_;
  double balance_ GUARDED_BY(mutex_);
  SteadyTime filled_at_ GUARDED_BY(mutex_);
};

// Creates a sampler from the response of a Jaeger server to /sampling. `operations_max` limits the
// number of span names with their own rate.
Result<TraceSamplerPointer> read_sampling_strategy(std::string_view json, size_t operations_max,
                                                   Clock& clock);

}  // namespace alloy

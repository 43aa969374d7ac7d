#include "services/trace_sampler.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "text/json_document.h"

namespace alloy {
namespace {

constexpr double two_to_the_63rd = 9223372036854775808.0;
constexpr size_t trace_id_size = 16;

// The last eight bytes of the id as a number, without the lowest bit.
uint64_t number_of(std::string_view trace_id) {
  uint64_t number = 0;
  for (size_t i = trace_id_size / 2; i < std::min(trace_id.size(), trace_id_size); ++i) {
    number = number << 8 | static_cast<unsigned char>(trace_id[i]);
  }
  return number >> 1;
}

// Keeps a share of the traces that begin with one span, but at least some per second.
struct OperationSampler {
  OperationSampler(double fraction, double traces_per_second, Clock& clock)
      : part(fraction), least(traces_per_second, clock) {}
  FractionSampler part;
  RateSampler least;

  bool keeps(std::string_view trace_id, std::string_view name) {
    // Both samplers are asked, so that traces kept by share count towards the minimum rate.
    const bool is_in_part = part.keeps(trace_id, name);
    const bool is_needed = least.keeps(trace_id, name);
    return is_in_part || is_needed;
  }
};

class OperationsSampler final : public TraceSampler {
 public:
  OperationsSampler(double fraction, double traces_per_second, size_t operations_max, Clock& clock)
      : fraction_(fraction),
        traces_per_second_(traces_per_second),
        operations_max_(operations_max),
        clock_(clock),
        others_(fraction) {}

  void add(std::string_view name, double fraction) {
    const MutexLock lock(mutex_);
    if (operations_.size() >= operations_max_) return;
    operations_.try_emplace(std::string(name), fraction, traces_per_second_, clock_);
  }

  bool keeps(std::string_view trace_id, std::string_view name) override {
    const MutexLock lock(mutex_);
    auto known = operations_.find(name);
    if (known == operations_.end()) {
      if (operations_.size() >= operations_max_) return others_.keeps(trace_id, name);
      known =
          operations_.try_emplace(std::string(name), fraction_, traces_per_second_, clock_).first;
    }
    return known->second.keeps(trace_id, name);
  }

 private:
  const double fraction_;
  const double traces_per_second_;
  const size_t operations_max_;
  Clock& clock_;
  FractionSampler others_;
  Mutex mutex_;
  std::map<std::string, OperationSampler, std::less<>> operations_ GUARDED_BY(mutex_);
};

}  // namespace

FractionSampler::FractionSampler(double fraction)
    : keeps_all_(fraction >= 1),
      bound_(fraction > 0 && fraction < 1 ? static_cast<uint64_t>(fraction * two_to_the_63rd) : 0) {
}

bool FractionSampler::keeps(std::string_view trace_id, std::string_view) {
  return keeps_all_ || number_of(trace_id) < bound_;
}

RateSampler::RateSampler(double traces_per_second, Clock& clock)
    : rate_(std::max(0.0, traces_per_second)),
      balance_max_(rate_ > 0 ? std::max(1.0, rate_) : 0),
      clock_(clock),
      balance_(balance_max_),
      filled_at_(clock.steady()) {}

bool RateSampler::keeps(std::string_view, std::string_view) {
  const MutexLock lock(mutex_);
  const SteadyTime now = clock_.steady();
  const double seconds = std::chrono::duration<double>(now - filled_at_).count();
  balance_ = std::min(balance_max_, balance_ + seconds * rate_);
  filled_at_ = now;
  if (balance_ < 1) return false;
  balance_ -= 1;
  return true;
}

Result<TraceSamplerPointer> read_sampling_strategy(std::string_view json, size_t operations_max,
                                                   Clock& clock) {
  TRY(const auto document, JsonDocument::parse(json));
  const JsonNode root = document.root();
  TraceSamplerPointer sampler;
  if (const JsonNode operations = root["operationSampling"]) {
    auto made = std::make_shared<OperationsSampler>(
        operations["defaultSamplingProbability"].number(),
        operations["defaultLowerBoundTracesPerSecond"].number(), operations_max, clock);
    for (const JsonNode each : operations["perOperationStrategies"].elements()) {
      made->add(each["operation"].text(), each["probabilisticSampling"]["samplingRate"].number());
    }
    sampler = std::move(made);
  } else if (const JsonNode rate = root["rateLimitingSampling"]) {
    sampler = std::make_shared<RateSampler>(rate["maxTracesPerSecond"].number(), clock);
  } else if (const JsonNode part = root["probabilisticSampling"]) {
    sampler = std::make_shared<FractionSampler>(part["samplingRate"].number());
  } else {
    return fail("the answer has no sampling strategy");
  }
  TRY(document.check());
  return sampler;
}

}  // namespace alloy

#include "components/otelcol/shared/arguments/sending_arguments.h"

#include <algorithm>

namespace alloy::otelcol {

std::optional<Sizer> sizer_by_name(std::string_view name) {
  if (name == "requests") return Sizer::requests;
  if (name == "items") return Sizer::items;
  if (name == "bytes") return Sizer::bytes;
  return std::nullopt;
}

Result<> QueueBatchArguments::validate() const {
  if (sizer != "items" && sizer != "bytes") {
    return fail("`batch` supports only `items` or `bytes` sizer", ErrorKind::invalid);
  }
  if (flush_timeout <= 0s) return fail("`flush_timeout` must be positive", ErrorKind::invalid);
  if (min_size < 0) return fail("`min_size` must be non-negative", ErrorKind::invalid);
  if (max_size < 0) return fail("`max_size` must be non-negative", ErrorKind::invalid);
  if (max_size > 0 && max_size < min_size) {
    return fail("`max_size` must be greater or equal to `min_size`", ErrorKind::invalid);
  }
  return {};
}

Result<> SendingQueueArguments::validate() const {
  if (!enabled) return {};
  if (num_consumers.value_or(1) <= 0)
    return fail("`num_consumers` must be positive", ErrorKind::invalid);
  if (queue_size <= 0) return fail("queue_size must be greater than zero", ErrorKind::invalid);
  if (!sizer_by_name(sizer)) return fail("invalid sizer: " + sizer, ErrorKind::invalid);
  // With a larger `min_size`, no batch would ever be full.
  if (batch && batch->sizer == sizer && batch->min_size > queue_size) {
    return fail("`min_size` must be less than or equal to `queue_size`", ErrorKind::invalid);
  }
  return {};
}

outgoing::ConcurrencyRange SendingQueueArguments::concurrency() const {
  if (!num_consumers) return {.usual = 10, .max = 64};
  const auto number = static_cast<size_t>(std::max<int64_t>(*num_consumers, 1));
  return {.usual = number, .max = number};
}

Result<> RetryArguments::validate() const {
  if (multiplier <= 1) return fail("multiplier must be greater than 1.0", ErrorKind::invalid);
  if (randomization_factor < 0) {
    return fail("randomization_factor must be greater or equal to 0", ErrorKind::invalid);
  }
  return {};
}

outgoing::RetryPolicy RetryArguments::policy() const {
  // A negative interval counts as zero.
  const Duration first = std::max<Duration>(initial_interval, 0s);
  return {.backoff_min = first,
          .backoff_max = std::max(first, max_interval),
          .backoff_growth = multiplier,
          .backoff_jitter = std::min(randomization_factor, 1.0),
          .attempts_max = enabled ? 0U : 1U,
          .trial_max = std::max<Duration>(max_elapsed_time, 0s),
          .expects_poison = true,
          .keeps_backoff = true};
}

}  // namespace alloy::otelcol

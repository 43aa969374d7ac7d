#include "ottl/walk_time.h"

#include "base/system/thread_time.h"

namespace alloy::ottl {
namespace {

constexpr size_t shared_bytes_usual = 32 << 10;
constexpr Duration time_per_walk = 1s;
constexpr Duration time_per_item = 20us;
constexpr Duration time_per_byte = 2us;
constexpr Duration time_per_statement = 5us;
// Filling fresh memory is slow on some machines. Its amount is limited separately.
constexpr Duration time_per_scratch_byte = 100ns;
// The CPU time costs a system call, which most walks are too short to need.
constexpr Duration reading_interval = 50ms;

// Resources and scopes are encoded anew, since statements may have made them grow.
size_t shared_bytes(Level level, const Context& context) {
  if (level == Level::resource) return 0;
  std::string encoded;
  context.resource->append_to(encoded);
  context.scope->append_to(encoded);
  size_t bytes = level == Level::spanevent ? context.span->encoded().size() : 0;
  if (level == Level::datapoint || level == Level::exemplar) {
    const otlp::Metric& metric = context.metric().read();
    bytes += metric.name.size() + metric.description.size() + metric.unit.size();
    for (const otlp::KeyValue& pair : metric.metadata) otlp::encode_key_value(pair, encoded);
  }
  if (level == Level::exemplar)
    bytes += context.point.visit([](const auto& point) { return point.encoded().size(); });
  return bytes + encoded.size();
}

}  // namespace

Result<> WalkTime::check(Level level, const Context& context) {
  if (context.statements == 0) return {};
  const SteadyTime now = real_clock().steady();
  if (!next_reading_) next_reading_ = now + reading_interval;
  if (now < *next_reading_) return {};
  next_reading_ = now + reading_interval;
  const Duration reading = cpu_time_of_thread();
  if (!first_reading_) first_reading_ = reading;
  const Duration allowed = time_per_walk + (time_per_item * items_) + (time_per_byte * bytes_) +
                           (time_per_statement * context.statements) +
                           (time_per_scratch_byte * context.scratch.bytes());
  if (reading - *first_reading_ <= allowed || shared_bytes(level, context) <= shared_bytes_usual)
    return {};
  return std::unexpected(
      Error::too_large("the request is too large to process: statements take seconds on items that "
                       "share more than 32 KiB"));
}

}  // namespace alloy::ottl

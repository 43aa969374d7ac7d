#include "components/otelcol/exporter/datadog/sketch.h"

#include <algorithm>
#include <cmath>

namespace alloy::otelcol::exporter_datadog {
namespace {

constexpr double gamma = 1 + 2.0 / 128;
constexpr double value_min = 1e-9;
constexpr int key_infinite = (1 << 15) - 1;
// The agent's buckets count up to this value. A bucket with more is written several times.
constexpr uint64_t bucket_count_max = 65535;
// A message has no room for more values. Beyond this, buckets only keep their proportions.
constexpr double values_max = 4096.0 * bucket_count_max;

double log_gamma(double value) {
  static const double base = std::log1p(2.0 / 128);
  return std::log(value) / base;
}

// Chosen so that the smallest value has the key 1.
int bias() {
  static const int number = 1 - static_cast<int>(std::floor(log_gamma(value_min)));
  return number;
}

}  // namespace

int Sketch::key_of(double value) {
  if (value < 0) return -key_of(-value);
  if (value < begin_of(1)) return 0;
  const double key = std::nearbyint(log_gamma(value)) + bias();
  return key >= key_infinite ? key_infinite : std::max(1, static_cast<int>(key));
}

double Sketch::begin_of(int key) {
  if (key < 0) return -begin_of(-key);
  return key == 0 ? 0 : std::pow(gamma, key - bias());
}

void Sketch::add(double lower, double upper, uint64_t count) {
  if (count == 0) return;
  if (!std::isfinite(lower)) lower = upper;
  if (!std::isfinite(upper)) upper = lower;
  if (!std::isfinite(lower)) lower = upper = 0;
  const double middle = (lower + upper) / 2;
  min_ = count_ == 0 ? lower : std::min(min_, lower);
  max_ = count_ == 0 ? upper : std::max(max_, upper);
  sum_ += middle * static_cast<double>(count);
  count_ += count;
  const int first = key_of(lower);
  const int last = key_of(upper);
  // Two bounds can span 65,000 buckets. Each costs time, even if it stays empty.
  if (!budget_.take(static_cast<size_t>(std::max(last - first, 0)))) return;
  // Each bucket gets the values below its upper bound, minus those given to earlier buckets.
  uint64_t given = 0;
  for (int key = first; key < last && given < count; ++key) {
    const double share = (begin_of(key + 1) - lower) / (upper - lower);
    const auto below =
        static_cast<uint64_t>(std::clamp(share, 0.0, 1.0) * static_cast<double>(count));
    if (below > given) buckets_[key] += below - given;
    given = std::max(given, below);
  }
  if (given < count) buckets_[last] += count - given;
}

ProtobufWriter Sketch::message(int64_t unix_seconds) const {
  std::string keys;
  std::string counts;
  double values = 0;
  for (const auto& [key, total] : buckets_) values += static_cast<double>(total);
  const auto values_each = static_cast<uint64_t>(std::max(1.0, std::ceil(values / values_max)));
  for (const auto& [key, total] : buckets_) {
    for (uint64_t left = (total + values_each - 1) / values_each; left > 0;) {
      const uint64_t part = std::min(left, bucket_count_max);
      protobuf::append_varint(keys, protobuf::zigzag(key));
      protobuf::append_varint(counts, part);
      left -= part;
    }
  }
  ProtobufWriter message;
  message.number(1, static_cast<uint64_t>(unix_seconds));
  message.number(2, count_);
  message.real(3, min_);
  message.real(4, max_);
  message.real(5, count_ == 0 ? 0 : sum_ / static_cast<double>(count_));
  message.real(6, sum_);
  message.text(7, keys);
  message.text(8, counts);
  return message;
}

}  // namespace alloy::otelcol::exporter_datadog

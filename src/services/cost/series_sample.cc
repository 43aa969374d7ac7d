#include "services/cost/series_sample.h"

#include <algorithm>
#include <cmath>
#include <xxhash.h>

#include "base/protobuf.h"
#include "text/base64.h"

namespace alloy::cost {
namespace {

constexpr uint64_t is_active = 1;
constexpr uint64_t was_active = 2;  // The series was active at Times::growth_begin.
constexpr uint64_t marks = is_active | was_active;

}  // namespace

void SeriesSample::add(uint64_t hash, const Amount& amount) {
  // The hashes are sums, so those of similar series depend on each other until they are mixed.
  uint64_t entry = XXH3_64bits(&hash, sizeof hash) >> (64 - 8 * entry_bytes) & ~marks;
  if (amount.series > 0) entry |= is_active;
  if (amount.series > amount.growth) entry |= was_active;
  if (entry < limit_) entries_.push_back(entry);
  if (entries_.size() >= 2 * size_max) keep_smallest(size_max);
}

void SeriesSample::keep_smallest(size_t size) {
  if (entries_.size() <= size) return;
  std::ranges::nth_element(entries_, entries_.begin() + static_cast<std::ptrdiff_t>(size));
  limit_ = entries_[size] & ~marks;
  entries_.resize(size);
}

// The encoding starts with the hash limit, followed by the entries.
std::string SeriesSample::encode(size_t size) const {
  SeriesSample kept = *this;
  kept.keep_smallest(size);
  kept.entries_.insert(kept.entries_.begin(), kept.limit_);
  std::string bytes;
  for (const uint64_t entry : kept.entries_)
    for (size_t i = 0; i < entry_bytes; ++i) bytes += static_cast<char>(entry >> 8 * i);
  return encode_base64(bytes, Base64Alphabet::url);
}

void SeriesSample::merge(std::string_view encoded) {
  const auto bytes = decode_base64(encoded, Base64Alphabet::url);
  if (!bytes || bytes->empty() || bytes->size() % entry_bytes != 0) return;
  ProtobufReader in(*bytes);
  limit_ = std::min(limit_, in.fixed(entry_bytes));
  while (!in.at_end()) entries_.push_back(in.fixed(entry_bytes));
}

double SeriesSample::distinct_share(uint64_t mark) const {
  std::vector<uint64_t> hashes;
  for (const uint64_t entry : entries_)
    if (entry < limit_ && (entry & mark) != 0) hashes.push_back(entry & ~marks);
  if (hashes.empty()) return 1;
  std::ranges::sort(hashes);
  const size_t doubles = std::ranges::unique(hashes).size();
  return 1 - static_cast<double>(doubles) / static_cast<double>(hashes.size());
}

Amount SeriesSample::without_doubles(Amount sum) const {
  const auto distinct = [this](int64_t series, uint64_t mark) -> int64_t {
    return std::llround(static_cast<double>(series) * distinct_share(mark));
  };
  const int64_t before = distinct(sum.series - sum.growth, was_active);
  sum.series = distinct(sum.series, is_active);
  sum.growth = sum.series - before;
  return sum;
}

}  // namespace alloy::cost

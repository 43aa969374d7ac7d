#include "components/prometheus/scrape/line_hash.h"

#include <random>
#include <xxhash.h>

namespace alloy::prometheus::scrape {

LineHash::LineHash() {
  std::random_device random;
  const auto next = [&] { return uint64_t{random()} << 32 | random(); };
  size_key_ = next() | 1;
  for (uint64_t& key : last_keys_) key = next();
  for (uint64_t& key : keys_) key = next();
}

const LineHash& LineHash::of_process() {
  static const LineHash hash;
  return hash;
}

uint64_t LineHash::of_unusual(std::string_view text) const {
  return XXH3_64bits_withSecret(text.data(), text.size(), keys_.data(), sizeof keys_);
}

}  // namespace alloy::prometheus::scrape

// Packs records into messages for another node.
#pragma once

#include <deque>
#include <string>

#include "components/prometheus/aggregate/records.h"
#include "services/cluster/cluster_calls.h"

namespace alloy::prometheus::aggregate {

// A full message is only split between histograms, so that no histogram is counted in halves.
class Messages {
 public:
  void add(const Record& record, std::string_view bytes) {
    const size_t size = texts_.empty() ? 0 : texts_.back().size();
    const bool is_full = (size > message_bytes_usual && record.head.owner_key != last_key_) ||
                         size + bytes.size() > ClusterCalls::message_bytes_max / 2;
    if (texts_.empty() || is_full) texts_.emplace_back();
    texts_.back() += bytes;
    last_key_ = record.head.owner_key;
  }
  std::deque<std::string> take() { return std::move(texts_); }

 private:
  static constexpr size_t message_bytes_usual = 4 << 20;

  std::deque<std::string> texts_;
  uint64_t last_key_ = 0;
};

}  // namespace alloy::prometheus::aggregate

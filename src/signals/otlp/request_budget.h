// Limits what one request may become. Two bytes can stand for a whole item, and a text that is sent
// once can be repeated with every item, so the size of a request says little about its cost.
//
//   RequestBudget budget(body.size());
//   if (!budget.add_items(1) || !budget.add_repeated(tag.size())) return budget.check();
//
// Charge the budget before the memory is taken. A refusal is final: the error is_too_large().
// But every budget also ends when the program has no memory left for the pushed request that the
// thread converts (base/memory/memory_claim.h). That error has the kind `full`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/error.h"

namespace alloy::otlp {

class RequestBudget {
 public:
  // Every request may expand to these limits, however small it is.
  static constexpr size_t items_base = 500'000;
  static constexpr size_t bytes_base = size_t{128} << 20;
  static constexpr size_t memory_base_min = size_t{32} << 20;
  // The limits grow with the request's size. Real items aren't smaller, and real requests don't
  // expand more, than these values, so they aren't refused for their size alone.
  static constexpr size_t item_bytes_min = 32;
  static constexpr size_t growth_max = 8;
  // The memory of an empty attribute, event or other part of an item.
  static constexpr size_t part_bytes = 32;

  // Sets the process's memory limit (0: none) for all later budgets. It is global so that no parser
  // or processor can leave it out.
  static void set_memory_limit(uint64_t bytes);
  static uint64_t memory_limit();
  static size_t memory_base();
  // Returns the memory that work may use on top of memory_base(): `growth` times the input's size,
  // as far as the memory limit allows. Callers should split larger inputs if they can.
  static size_t memory_for_size(size_t input_bytes, size_t growth);

  // `request_bytes` is the size of the request without compression.
  explicit RequestBudget(size_t request_bytes = 0)
      : items_max_(items_base + request_bytes / item_bytes_min),
        bytes_max_(bytes_base + request_bytes * growth_max),
        memory_max_(memory_base() + memory_for_size(request_bytes, growth_max)) {}

  // These return false once the budget is exceeded, and from then on. Nothing is to be made then.
  // Items are spans, data points, log records and whatever else a request is a list of.
  bool add_items(size_t count) {
    items_ += std::min(count, items_max_ + 1);
    return !is_exceeded();
  }
  bool add_bytes(size_t bytes) {
    bytes_ += std::min(bytes, bytes_max_ + 1);
    return !is_exceeded();
  }
  // Charges bytes that are really written. A small memory limit allows fewer of them. An estimate
  // goes to add_bytes(), because it can be far above the memory that is taken.
  bool add_written(size_t bytes) {
    memory_ += std::min(bytes, memory_max_ + 1);
    return add_bytes(bytes);
  }
  // Charges for one more copy of an item's part, whose text has this size.
  bool add_repeated(size_t text_bytes) { return add_bytes(part_bytes) && add_bytes(text_bytes); }

  bool is_exceeded() const {
    return items_ > items_max_ || bytes_ > bytes_max_ || memory_ > memory_max_ || lacks_memory();
  }
  size_t bytes_left() const {
    return std::min(bytes_max_ - std::min(bytes_, bytes_max_),
                    memory_max_ - std::min(memory_, memory_max_));
  }
  // Fails if the budget is exceeded, and names the limit.
  Result<> check() const;

 private:
  static bool lacks_memory();

  size_t items_max_;
  size_t bytes_max_;
  size_t memory_max_;
  size_t items_ = 0;
  size_t bytes_ = 0;
  size_t memory_ = 0;  // The part of `bytes_` that is really written to memory.
};

}  // namespace alloy::otlp

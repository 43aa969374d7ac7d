// Limits the size of an exporter's output. A text that was received once may be repeated with every
// item, event, bucket or member of a map, so only the output itself tells how large it is.
//
//   OutputList<Event> events(budget);
//   for (...) if (!events.add(event, event.json.size())) return {};
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "component/services.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

// Tests override these limits by adding smaller ones to a component's services.
struct OutputLimits {
  // Senders need several times this much for a piece: the text, the request and its compressed
  // form.
  static constexpr size_t piece_bytes_max = 64 << 20;
  static constexpr size_t resource_bytes_max = 1024 << 20;
  static constexpr size_t request_bytes_max = size_t{4096} << 20;
  static constexpr size_t point_bytes_max = 16 << 20;
  static constexpr size_t page_bytes_max = 1024 << 20;

  size_t piece_bytes = piece_bytes_max;        // Limits the output that is sent at once.
  size_t resource_bytes = resource_bytes_max;  // Limits all pieces of one resource.
  size_t request_bytes = request_bytes_max;    // Limits all pieces of one request.
  size_t point_bytes = point_bytes_max;        // Limits one data point's text on a metrics page.
  size_t page_bytes = page_bytes_max;
  // The size to which a batch may grow in an exporter that passes it on in memory.
  size_t converted_bytes = otlp::RequestBudget::bytes_base;

  static OutputLimits of(const Services& services) {
    const OutputLimits* own = services.find<OutputLimits>();
    return own == nullptr ? OutputLimits() : *own;
  }

  // Returns the limit for output that can't be split. It allows for the growth of real telemetry.
  size_t bytes_for_whole(size_t encoded_bytes) const {
    return piece_bytes + encoded_bytes * otlp::RequestBudget::growth_max;
  }

  otlp::RequestBudget budget_to_convert(size_t encoded_bytes) const {
    otlp::RequestBudget budget(encoded_bytes);
    budget.add_bytes(otlp::RequestBudget::bytes_base - converted_bytes);
    return budget;
  }
};

// The memory budget for one piece of output. Once it is exceeded, all output is discarded, so a
// writer only has to stop soon. The writer's temporary copies count too.
class OutputBudget {
 public:
  explicit OutputBudget(size_t bytes_max) : bytes_max_(bytes_max) {}
  OutputBudget(const OutputBudget&) = delete;
  OutputBudget& operator=(const OutputBudget&) = delete;

  // Returns false once the budget is exceeded, and from then on.
  [[nodiscard]] bool take(size_t bytes) {
    if (!is_exceeded()) taken_ += std::min(bytes, bytes_max_ + 1);
    return !is_exceeded();
  }
  // Charges output that repeats nothing, and so needn't be cut. It never exceeds the budget, but
  // later pieces wait for it.
  void take_uncut(size_t bytes) { uncut_ += bytes; }
  bool is_exceeded() const { return taken_ > bytes_max_; }
  size_t taken() const { return taken_ + uncut_; }

 private:
  const size_t bytes_max_;
  size_t taken_ = 0;
  size_t uncut_ = 0;
};

class OutputText {
 public:
  explicit OutputText(OutputBudget& budget) : budget_(budget) {}

  [[nodiscard]] bool add(std::string_view text) {
    if (!budget_.take(text.size())) return false;
    text_ += text;
    return true;
  }
  bool empty() const { return text_.empty(); }
  std::string take() { return std::exchange(text_, {}); }

 private:
  OutputBudget& budget_;
  std::string text_;
};

// An element is a string, or tells the size of its texts by bytes().
template <class T>
class OutputList {
 public:
  explicit OutputList(OutputBudget& budget) : budget_(budget) {}

  [[nodiscard]] bool add(T element) {
    if (!budget_.take(sizeof(T) + bytes_of(element))) return false;
    elements_.push_back(std::move(element));
    return true;
  }
  OutputBudget& budget() const { return budget_; }
  std::vector<T> take() { return std::exchange(elements_, {}); }

 private:
  static size_t bytes_of(const T& element) {
    if constexpr (requires { element.bytes(); }) {
      return element.bytes();
    } else {
      return element.size();
    }
  }

  OutputBudget& budget_;
  std::vector<T> elements_;
};

}  // namespace alloy::otelcol

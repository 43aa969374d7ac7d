#include "signals/otlp/pieces.h"

#include <string>
#include <utility>
#include <vector>

#include "base/protobuf.h"
#include "signals/otlp/field_table.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otlp {
namespace {

using namespace field_table;

// Rebuilds a message from its parts: what is repeated in each of them (resource, scope, name), and
// the items that fit.
class Splitter {
 public:
  Splitter(PieceLimits limits, const RequestBudget& budget, const std::function<bool(Part)>& take)
      : limits_(limits), items_max_(limits.first_items), budget_(budget), take_(take) {}

  // `number` is the message's field number in its parent; the outermost message has none.
  void add(Shape shape, std::string_view message, uint32_t number = 0) {
    open_.push_back({number, {}, {}});
    const size_t level = open_.size() - 1;
    // The fields around the items may follow them, so they are collected first.
    for (ProtobufReader reader(message); reader.next();) {
      if (!is_or_has_items(shape_of(shape, reader.field())))
        open_[level].around += reader.whole_field();
    }
    for (ProtobufReader reader(message); is_wanted_ && reader.next();) {
      const Shape field = shape_of(shape, reader.field());
      if (!is_or_has_items(field)) continue;
      if (is_item(field)) {
        // Each part repeats its resource, so splitting stops once the budget is used up.
        if (is_full() && repeated_bytes_ < limits_.repeated_bytes && !budget_.is_exceeded())
          finish();
        open_[level].parts += reader.whole_field();
        ++items_;
      } else {
        add(field, reader.bytes(), reader.field());
      }
    }
    close(level);
  }

  void finish() {
    if (items_ == 0 || !is_wanted_) return;
    for (size_t level = open_.size() - 1; level > 0; --level) fold(level);
    Part part{std::exchange(open_[0].parts, {}), std::exchange(items_, 0)};
    part.encoded.insert(0, open_[0].around);
    items_max_ = limits_.items;
    for (const Level& level : open_) repeated_bytes_ += level.around.size();
    budget_.add_repeated(part.encoded.size());
    is_wanted_ = take_(std::move(part));
  }

 private:
  struct Level {
    uint32_t number;
    std::string around;  // The enclosing fields, which each part repeats.
    std::string parts;
  };

  bool is_full() const {
    if (items_ == items_max_) return true;
    if (limits_.bytes == SIZE_MAX) return false;
    size_t own_bytes = 0;
    size_t repeated_bytes = 0;
    for (const Level& level : open_) {
      own_bytes += level.parts.size();
      repeated_bytes += level.around.size();
    }
    return own_bytes >= limits_.bytes && own_bytes >= 3 * repeated_bytes;
  }
  // Wraps the bytes of the deepest unfinished message as a field of its parent message.
  void fold(size_t level) {
    Level& from = open_[level];
    if (from.parts.empty()) return;
    std::string& into = open_[level - 1].parts;
    protobuf::append_tag(into, from.number, WireType::bytes);
    protobuf::append_varint(into, from.around.size() + from.parts.size());
    into += from.around;
    if (into.size() >= from.parts.size()) {
      into += std::exchange(from.parts, {});
    } else {
      // Moving the buffer keeps a large piece in memory once, and not once per nesting level.
      from.parts.insert(0, into);
      into = std::exchange(from.parts, {});
    }
  }
  void close(size_t level) {
    if (level == 0) return;
    fold(level);
    open_.pop_back();
  }

  const PieceLimits limits_;
  size_t items_max_;
  RequestBudget budget_;
  const std::function<bool(Part)>& take_;
  bool is_wanted_ = true;
  size_t items_ = 0;
  size_t repeated_bytes_ = 0;
  std::vector<Level> open_;
};

}  // namespace

void for_each_piece(Signal signal, std::string_view encoded, PieceLimits limits,
                    const std::function<bool(Part)>& take) {
  Splitter splitter(limits, RequestBudget(encoded.size()), take);
  splitter.add(shape_of(signal), encoded);
  splitter.finish();
}

}  // namespace alloy::otlp

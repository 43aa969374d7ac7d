// Takes the items of one request that a destination has accepted. Each protocol has a function
// that walks through its requests and calls this; see SendObserver::itemize().
#pragma once

#include <string>
#include <vector>

#include "base/protobuf.h"
#include "services/cost/meter.h"

namespace alloy::cost {

// The labels form a stack, so what many items share is looked at only once.
class Tally {
 public:
  struct Destination {
    std::string name;
    std::string tenant;
  };
  Tally(Meter& meter, Destination destination)
      : meter_(meter), destination_(std::move(destination)) {}
  ~Tally() { meter_.add_to_journal(journal_, signal_, now_); }
  Tally(const Tally&) = delete;
  Tally& operator=(const Tally&) = delete;

  // Must be called first. An empty tenant means the destination's tenant.
  void begin(Signal signal, std::string_view family, std::string_view tenant);

  // Adds labels to everything counted during its lifetime. The label texts must outlive it.
  class Level {
   public:
    explicit Level(Tally& tally) : tally_(tally), size_(tally.labels_.size()), hash_(tally.hash_) {}
    ~Level() {
      tally_.labels_.resize(size_);
      tally_.hash_ = hash_;
      for (Table::Cursor* cursor : {&tally_.item_cursor_, &tally_.attribute_cursor_})
        if (cursor->pairs.size() > size_) cursor->pairs.resize(size_);
    }
    Level(const Level&) = delete;
    Level& operator=(const Level&) = delete;

    void add(const Label& label);

   private:
    Tally& tally_;
    const size_t size_;
    const uint64_t hash_;
  };

  void count(const Sent& sent) {
    meter_.items(signal_).add(labels_, hash_, sent, now_, item_cursor_);
    note(item_cursor_, sent);
  }
  // Tries to count a series by the bytes that encode its labels, without reading them. If it
  // returns false, the caller must add these labels and call count().
  bool count_known(std::string_view encoded_labels, const Sent& sent);
  // Says how many of the counted bytes belong to an attribute that is no label.
  void count_attribute(std::string_view key, size_t bytes);

 private:
  void push(const Label& label);
  void note(const Table::Cursor& cursor, const Sent& sent) {
    if ((notes_amounts_ || cursor.is_new) && journal_.size() < journal_bytes_max_)
      write_note(cursor, sent);
  }
  void write_note(const Table::Cursor& cursor, const Sent& sent);

  Meter& meter_;
  const Destination destination_;
  const uint32_t now_ = static_cast<uint32_t>(meter_.seconds());
  Signal signal_ = Signal::metrics;
  std::vector<Label> labels_;
  uint64_t hash_ = 0;
  Table::Cursor item_cursor_;
  Table::Cursor attribute_cursor_;
  const bool notes_amounts_ = meter_.has_room_in_journal();
  const size_t journal_bytes_max_ = meter_.journal_bytes_left();
  std::string journal_;  // Journal records for Meter::replay().
};

// A protobuf message, and its size together with its share of the messages around it.
struct Part {
  std::string_view message;
  double bytes = static_cast<double>(message.size());

  // Calls `take` for each field with this number, dividing the other bytes evenly among them.
  void divide(uint32_t field, const auto& take) const {
    double rest = bytes;
    double count = 0;
    for (ProtobufReader in(message); in.next();) {
      if (in.field() != field) continue;
      rest -= static_cast<double>(in.whole_field().size());
      ++count;
    }
    for (ProtobufReader in(message); in.next();)
      if (in.field() == field)
        take(Part{in.bytes(), static_cast<double>(in.whole_field().size()) + rest / count});
  }
};

// These functions return the first field with this number, or an empty value if there is none.
std::string_view bytes_at(std::string_view message, uint32_t field);
uint64_t number_at(std::string_view message, uint32_t field);
// Reads a message that has a name and a value, as all protocols have them.
Label label_in(std::string_view message);

}  // namespace alloy::cost

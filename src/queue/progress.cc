#include "queue/progress.h"

#include <algorithm>
#include <ranges>

namespace alloy::queue {
namespace {

Cursor distance_between(const Cursor& begin, const Cursor& end) {
  return {end.sequence - std::min(begin.sequence, end.sequence), end.counted - begin.counted};
}

}  // namespace

Cursor Progress::unfinished_before(const Cursor& end) const {
  Cursor open = distance_between(next_, end);
  for (const RecordRange& done : finished_)
    open = distance_between(distance_between(done.begin, done.end), open);
  return {open.sequence + out_.size(), open.counted + out_counts_};
}

void Progress::hand_out(const RecordHeader& header) {
  ASSERT(header.sequence == next_.sequence);
  const RecordRange record{next_, {header.sequence + 1, header.counted_after()}};
  const bool is_new = out_.emplace(header.sequence, record).second;
  ASSERT(is_new);
  out_counts_ = out_counts_ + (record.end.counted - record.begin.counted);
  next_ = record.end;
  pass_finished();
}

bool Progress::finish(uint64_t sequence) {
  const auto found = out_.find(sequence);
  if (found == out_.end()) return false;
  out_counts_ = out_counts_ - (found->second.end.counted - found->second.begin.counted);
  out_.erase(found);
  ASSERT(!out_.empty() || out_counts_ == Counts{});
  return true;
}

Cursor Progress::skip_to(const Cursor& position) {
  Cursor skipped;
  while (next_.sequence < position.sequence) {
    const bool is_interrupted =
        !finished_.empty() && finished_.front().begin.sequence < position.sequence;
    const Cursor end = is_interrupted ? finished_.front().begin : position;
    const Cursor part = distance_between(next_, end);
    skipped = {skipped.sequence + part.sequence, skipped.counted + part.counted};
    next_ = end;
    pass_finished();
  }
  return skipped;
}

Cursor Progress::drop_before(const Cursor& position) {
  Cursor dropped = skip_to(position);
  while (!out_.empty() && out_.begin()->first < position.sequence) {
    const RecordRange record = out_.begin()->second;
    dropped = {dropped.sequence + 1, dropped.counted + (record.end.counted - record.begin.counted)};
    finish(record.begin.sequence);
  }
  return dropped;
}

void Progress::rewind() {
  for (const auto& [sequence, record] : out_ | std::views::reverse) {
    if (record.end.sequence < next_.sequence) finished_.push_front({record.end, next_});
    next_ = record.begin;
  }
  out_.clear();
  out_counts_ = {};
}

void Progress::set_finished(std::span<const RecordRange> finished) {
  finished_.assign(finished.begin(), finished.end());
  pass_finished();
}

void Progress::pass_finished() {
  while (!finished_.empty() && finished_.front().begin.sequence <= next_.sequence) {
    if (finished_.front().end.sequence > next_.sequence) next_ = finished_.front().end;
    finished_.pop_front();
  }
}

}  // namespace alloy::queue

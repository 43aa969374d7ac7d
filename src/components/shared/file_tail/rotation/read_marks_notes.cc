// This part of ReadMarks stores extras of a read position: delivered ranges and whole texts.
#include <algorithm>

#include "components/shared/file_tail/rotation/read_marks.h"

namespace alloy::file_tail {
namespace {

// A delivered range is a record with this value as `path` and the sequence 0, so earlier releases
// treat it as free. It spans `offset` to `print_end`. `labels` holds the sequence of its mark, and
// `device` the path key of its mark.
constexpr uint64_t range_magic = 0x3165676e61726c61;  // The bytes of the text "alrange1".
// A content fingerprint (WholeText) is stored like a range, with its bits in `head`.
constexpr uint64_t whole_magic = 0x31656c6f68776c61;  // The bytes of the text "alwhole1".

}  // namespace

void ReadMarks::load_notes(bool is_valid) {
  std::erase_if(free_, [&](ReadMark::Record* note) {
    mutex_.assume_held();
    if (note->path != range_magic && note->path != whole_magic) return false;
    const auto [begin, end] = by_path_.equal_range(note->device);
    const auto mark = std::find_if(
        begin, end, [&](const auto& entry) { return entry.second->sequence == note->labels; });
    if (is_valid && mark != end &&
        (note->path == whole_magic
             ? whole_texts_.emplace(mark->second, note).second
             : delivered_[mark->second].emplace(ReadMark(note).offset(), note).second))
      return true;
    note->path = 0;
    return false;
  });
}

// Takes a record for extra data, or null if out of space. It is valid once its magic number is set.
ReadMark::Record* ReadMarks::add_note(ReadMark mark) {
  if (free_.empty() && !add_free_block()) return nullptr;
  ReadMark::Record* note = free_.back();
  free_.pop_back();
  ReadMark::store(note->labels, mark.sequence());
  ReadMark::store(note->device, mark.record_->path);
  return note;
}

void ReadMarks::set_whole_text(ReadMark mark, WholeText text) {
  const MutexLock lock(mutex_);
  if (text.bits == 0) return free_whole_text(mark);
  const auto found = whole_texts_.find(mark.record_);
  // The last free records are reserved for new read positions, in case the disk is full.
  constexpr size_t reserve = 64;
  if (found == whole_texts_.end() && free_.size() <= reserve && !add_free_block()) return;
  ReadMark::Record* note = found != whole_texts_.end() ? found->second : add_note(mark);
  if (note == nullptr) return;
  whole_texts_[mark.record_] = note;
  ReadMark::store(note->head, text.bits);
  ReadMark::store_behind(note->path, whole_magic);
}

WholeText ReadMarks::whole_text(ReadMark mark) {
  const MutexLock lock(mutex_);
  const auto found = whole_texts_.find(mark.record_);
  return {found == whole_texts_.end() ? 0 : found->second->head};
}

void ReadMarks::free_whole_text(ReadMark mark) {
  const auto found = whole_texts_.extract(mark.record_);
  if (!found) return;
  ReadMark::store(found.mapped()->path, 0);
  free_.push_back(found.mapped());
}

void ReadMarks::add_delivered(ReadMark mark, Range range) {
  const MutexLock lock(mutex_);
  auto& ranges = delivered_[mark.record_];
  if (const auto next = ranges.extract(range.end)) {
    range.end = static_cast<int64_t>(next.mapped()->print_end);
    ReadMark::store(next.mapped()->path, 0);
    free_.push_back(next.mapped());
  }
  if (const auto next = ranges.upper_bound(range.begin); next != ranges.begin()) {
    uint64_t& end = std::prev(next)->second->print_end;
    if (end >= ReadMark::as_bits(range.begin))
      return ReadMark::store(end, std::max(end, ReadMark::as_bits(range.end)));
  }
  ReadMark::Record* record = ranges.size() < delivered_max ? add_note(mark) : nullptr;
  if (record == nullptr) return;
  ranges[range.begin] = record;
  ReadMark::store(record->offset, ReadMark::as_bits(range.begin));
  ReadMark::store(record->print_end, ReadMark::as_bits(range.end));
  ReadMark::store_behind(record->path, range_magic);
}

bool ReadMarks::trim_delivered(ReadMark mark) {
  const MutexLock lock(mutex_);
  return free_delivered(mark, mark.offset());
}

bool ReadMarks::free_delivered(ReadMark mark, int64_t until) {
  const auto found = delivered_.find(mark.record_);
  if (found == delivered_.end()) return false;
  for (auto& ranges = found->second; !ranges.empty(); ranges.erase(ranges.begin())) {
    ReadMark::Record* first = ranges.begin()->second;
    if (first->print_end > ReadMark::as_bits(until)) return true;
    ReadMark::store(first->path, 0);
    free_.push_back(first);
  }
  delivered_.erase(found);
  return false;
}

std::vector<Range> ReadMarks::delivered(ReadMark mark) {
  std::vector<Range> ranges;
  const MutexLock lock(mutex_);
  if (const auto found = delivered_.find(mark.record_); found != delivered_.end())
    for (const auto& [begin, record] : found->second)
      ranges.push_back({begin, static_cast<int64_t>(record->print_end)});
  std::ranges::reverse(ranges);
  return ranges;
}

int64_t ReadMarks::undelivered_bytes(ReadMark mark) {
  int64_t bytes = mark.is_finished() ? 0 : mark.print().end() - mark.offset();
  for (const Range& range : delivered(mark)) bytes -= range.end - range.begin;
  return std::max<int64_t>(bytes, 0);
}

}  // namespace alloy::file_tail

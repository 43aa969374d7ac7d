// This part of LogFile rejoins a line that a copytruncate rotation has cut in two, which is usual
// with buffered writers. The copy's position stays before the line until the next file has
// delivered it, so the line is joined again after a kill.
#include <algorithm>

#include "components/shared/file_tail/decoding/zero_runs.h"
#include "components/shared/file_tail/log_file.h"

namespace alloy::file_tail {
namespace {

// The end of the line is only awaited within this many bytes.
constexpr size_t searched_bytes = size_t{64} << 10;
// A text that has this many first bytes in common with an earlier line begins a line itself.
constexpr size_t line_start_bytes = 4;

}  // namespace

LogFile::Joining LogFile::join_rest_to(LogFile& next, ReadBuffers& buffers) {
  if (scanned_ <= position_ || !next.is_open() || next.has_ended_ || encoding_.newline() != "\n")
    return Joining::none;
  make_room(buffers, searched_bytes);
  const std::span<char> buffer(buffers.bytes.data(), searched_bytes);
  // A writer without O_APPEND goes on at its former offset, behind a hole.
  const auto found = find_end_of_zeros(next.source(), next.descriptor(), 0, buffer);
  if (!found) return Joining::none;
  if (!*found) return Joining::awaits_end;
  const int64_t begin = **found;
  if (begin < next.position_) return Joining::none;
  const std::string_view end(buffer.data(), next.source().read(begin, buffer).value_or(0));
  if (end.size() < buffer.size() && !end.contains('\n')) return Joining::awaits_end;

  const Range range{position_, scanned_};
  std::string text(static_cast<size_t>(range.end - range.begin), '\0');
  if (read_text(range.begin, text).value_or(0) != text.size()) return Joining::none;
  // The line's real end may have been truncated away, or a rerun job has begun the log anew.
  const std::string_view start = end.substr(0, line_start_bytes);
  const bool is_new_line = start.size() == line_start_bytes &&
                           (text.starts_with(start) || Head::of(start).matches(descriptor()));
  if (is_new_line || !is_confirmed(range, text)) return Joining::none;
  cut_last_ = next.cut_first_ = std::make_shared<CutLine>(std::move(text), range, ledger_, begin);
  return Joining::joined;
}

void LogFile::take_cut_line() {
  if (std::exchange(cut_first_->is_passed_on, true)) return;
  // The acknowledgement object is released at once, so the range counts as delivered.
  ledger_->when_committed(*cut_first_->continued_at + 1,
                          [line = cut_first_] { line->ledger->begin(line->range); });
}

bool LogFile::settle_joined_rest() {
  if (!cut_last_) return false;
  if (!cut_last_->is_passed_on) {
    std::exchange(cut_last_, nullptr)->continued_at.reset();
    return false;
  }
  if (committed() < cut_last_->range.end) return true;
  std::string().swap(cut_last_->text);  // Frees the text, as the next file may stay open for long.
  skip_to(std::exchange(cut_last_, nullptr)->range.end);
  return true;
}

}  // namespace alloy::file_tail

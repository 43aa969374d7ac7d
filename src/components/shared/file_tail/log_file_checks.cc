// This part of LogFile notices when a file has lost the text that was read, as by a truncation.
#include <algorithm>
#include <unistd.h>

#include "components/shared/file_tail/log_file.h"

namespace alloy::file_tail {
namespace {

// A file that is being overwritten is read once it has been quiet for the timeout, or else after
// the maximum time, because the writing may never pause.
constexpr Duration rewrite_timeout = 100ms;
constexpr Duration rewrite_time_max = 1s;
// A download over the log may stall for `transfer_timeout`, and last `transfer_time_max` in all.
constexpr Duration transfer_timeout = 5s;
constexpr Duration transfer_time_max = 60s;

}  // namespace

LogFile::Check LogFile::check() {
  const int64_t size_before = size_;
  const int64_t text_size_before = text_size();
  const int64_t modified_before = modified_ns_;
  const bool is_plain = compression_ == Compression::none;
  const bool is_uncertain = is_plain && (is_fresh_ || is_doubtful_);
  look_before_search();
  if (size_ == size_before && modified_ns_ == modified_before && !is_uncertain) return Check::same;
  is_doubtful_ = false;
  bool is_same = head_.empty() || is_content_of(file_.get());
  if (char byte; !is_same && ::pread(file_.get(), &byte, 1, 0) < 0) {
    // A read error says nothing about the content, so the check is repeated later.
    doubt();
    return Check::same;
  }
  if (!is_plain) {
    source_.reset();
    has_ended_ = false;
  } else {
    // A shorter file has lost the end of the read part, and may have been written again.
    is_same = is_same && size_ >= position_ && !has_other_middle();
    if (is_same) {
      other_since_.reset();
      // The modification time isn't stored for an unread file, which may have lost earlier content.
      if (!is_untouched()) mark_.set_modified_ns(modified_ns_);
    } else if (!other_since_) {
      other_since_ = environment_.clock.steady();
      unread_before_ = std::max<int64_t>(text_size_before - position_, 0);
    }
  }
  return is_same ? Check::same : Check::other;
}

bool LogFile::is_being_rewritten() const {
  const SteadyTime now = environment_.clock.steady();
  if (!other_since_) return false;
  if (size_ < position_ && is_distinctive() && may_regain_text() &&
      now - grown_at_ < transfer_timeout && now - *other_since_ < transfer_time_max &&
      has_writer(file_.get()) != false)
    return true;
  if (now - grown_at_ >= rewrite_timeout) return false;
  // A shortened file is only expected to regain its content if enough of it was read.
  if (size_ < position_)
    return is_distinctive() && (size_ < head_.size() || head_.matches(file_.get())) &&
           now - *other_since_ < rewrite_time_max;
  const bool has_old_end = print_.bits() != 0 && print_.agrees(file_.get());
  return now - *other_since_ < (has_old_end ? transfer_time_max : rewrite_time_max);
}

void LogFile::note_whole_text(int64_t end) {
  for (int64_t at = int64_t{2048} << samples_.size(); at <= std::min(end, header_bytes_max);
       at *= 2)
    samples_.push_back(Print::of_file(file_.get(), at));
  // A decompressed file lacks the text read earlier, so it gets no whole-text fingerprint.
  const WholeText whole = is_unpacked_ ? WholeText() : whole_.grown(file_.get(), end);
  if (std::exchange(whole_, whole).bits != whole.bits)
    environment_.marks->set_whole_text(mark_, whole);
}

// A rerun job may log the same banner, so waiting for the old text ends at the first difference.
bool LogFile::may_regain_text() const {
  const auto agrees = [&](const Print& sample) { return sample.agrees(file_.get()); };
  return size_ == 0 || (head_.matches(file_.get()) && std::ranges::all_of(samples_, agrees));
}

bool LogFile::has_other_middle() const {
  // A large file is only compared if it has changed without growing, since that takes long.
  if (position_ > header_bytes_max && (size_ != position_ || modified_ns_ == mark_.modified_ns()))
    return false;
  const WholeText now = WholeText::of_file(file_.get(), whole_.size());
  return !is_unpacked_ && now.bits != 0 && now.bits != whole_.bits;
}

bool LogFile::is_whole(const FileInfo& now) const {
  return !is_untouched() && now.size >= position_ && is_content_of(file_.get());
}

bool LogFile::is_content_of(int descriptor) const { return content().describes(descriptor); }

void LogFile::look_before_search() {
  look();
  if (compression_ != Compression::none) return;
  Print end;
  if (position_ < size_ && may_be_in_header()) {
    // Limiting the range keeps the fingerprint cheap for a large preallocated file.
    const int64_t bound = std::min(size_, position_ + header_bytes_max);
    end = Print::of_file(file_.get(), size_of_text(file_.get(), bound));
    look();  // Rereads the mtime: it bounds the search, and must not predate the fingerprint.
  }
  checked_ = Checked{modified_ns_, end};
}

bool LogFile::is_modified_since_check() const {
  const auto info = inspect(file_.get());
  return checked_ && info && info->modified_ns != checked_->modified_ns;
}

bool LogFile::has_checked_end() const {
  const Print end = checked_->end;
  return end.end() > position_ && Print::of_file(file_.get(), end.end()) == end;
}

// Returns the part of the text just read that the file had before the last rotation check. The rest
// may be new content with the same header, so it waits for the next check.
std::string_view LogFile::checked_part(std::string_view text) {
  if (!may_be_in_header() || !is_modified_since_check()) return text;
  const size_t size = has_checked_end() ? static_cast<size_t>(checked_->end.end() - position_) : 0;
  if (size >= std::min(text.size(), size_t{header_bytes_max})) return text;
  checked_->is_outdated = is_doubtful_ = true;
  scanned_ = position_;
  return text.substr(0, piece_bytes_ > 0 ? size : encoding_.end_of_last_line(text.substr(0, size)));
}

// Tells whether the data that was just read belongs to the known file, which may have been
// truncated and written to at any moment. Also extends the known beginning.
bool LogFile::is_confirmed(Range range, std::string_view text) {
  if (compression_ != Compression::none) {
    text_print_ = Print::of(text, range.end);
    return true;
  }
  // The time is taken before the comparison, which proves that the file was intact then.
  const auto info = inspect(file_.get());
  if (range.begin == 0 && head_.empty()) {
    set_head(Head::of(text));
  } else {
    auto grown = head_.grown(file_.get(), range.end);
    // A hole has been punched into the beginning of the file.
    if (!grown && is_content_of(file_.get())) grown = Head::of_file(file_.get(), range.end);
    if (!grown || !print_.agrees(file_.get())) {
      doubt();
      return false;
    }
    set_head(*grown);
  }
  if (delivered_.empty()) set_print(Print::of(text, range.end));
  note_whole_text(range.end);
  if (checked_ && range.begin < header_bytes_max)
    mark_.set_modified_ns(checked_->modified_ns);
  else if (info)
    mark_.set_modified_ns(info->modified_ns);
  return true;
}

}  // namespace alloy::file_tail

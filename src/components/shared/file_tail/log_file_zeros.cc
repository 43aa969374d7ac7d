// This part of LogFile keeps bytes that are no text out of lines: byte order marks, and runs of
// zeros, which aren't part of a file's identity either.
#include "components/shared/file_tail/decoding/zero_runs.h"
#include "components/shared/file_tail/log_file.h"

namespace alloy::file_tail {
namespace {

// Zeros with text behind them are skipped if they aren't replaced within this time.
constexpr Duration gap_timeout = 2s;
// A search through zeros that take room on the disk is slow, so it is seldom repeated unless the
// file changes.
constexpr Duration zero_search_interval = 10s;
// Zeros within a line are logged data up to this length. Longer runs are left by a crash.
constexpr int64_t padding_bytes_max = 256;
// A container runtime cuts lines into records of 16 KiB by default.
constexpr int64_t record_bytes_max = int64_t{1} << 20;

// Tells whether the time and the stream of a container runtime's record stand at this offset.
bool has_record_at(ByteSource& source, int64_t offset) {
  char bytes[48];
  std::string_view text(bytes, source.read(offset, bytes).value_or(0));
  const size_t time_size = text.find_first_not_of("0123456789-+:.TZ");
  if (time_size == 0 || time_size == text.npos) return false;
  text.remove_prefix(time_size);
  return text.starts_with(" stdout ") || text.starts_with(" stderr ");
}

}  // namespace

Result<int64_t> LogFile::skip_byte_order_mark(const ReadSettings& settings) {
  if (piece_bytes_ > 0) return 0;
  char beginning[4];
  TRY(const size_t size, source().read(0, beginning));
  const ByteOrderMark mark = find_byte_order_mark({beginning, size});
  const bool decides = mark.encoding == "UTF-8" || mark.encoding.starts_with("UTF-16");
  TRY(encoding_, TextEncoding::find(decides ? mark.encoding : settings.encoding));
  return static_cast<int64_t>(mark.size);
}

// Reads as if the file ended at the first run of zeros.
Result<size_t> LogFile::read_text(int64_t position, std::span<char> into) {
  into = into.first(static_cast<size_t>(std::clamp<int64_t>(end_ - position, 0, std::ssize(into))));
  TRY(const size_t size, source().read(position, into));
  const size_t padded =
      std::min(size, static_cast<size_t>(std::max<int64_t>(padded_until_ - position, 0)));
  const size_t text =
      padded + size_before_zeros({into.data() + padded, size - padded}, encoding_.newline().size());
  zeros_at_ = text < size ? std::optional(position + static_cast<int64_t>(text)) : std::nullopt;
  return text;
}

// Returns the offset of the text after the zeros, or nothing while they may still be overwritten.
Result<std::optional<int64_t>> LogFile::find_text_behind_zeros(ReadBuffers& buffers) {
  const bool is_plain = compression_ == Compression::none;
  const SteadyTime now = environment_.clock.steady();
  // One wait covers all gaps that existed when it began, unless the first gap was filled.
  const bool is_known =
      gap_ && (*zeros_at_ == gap_->begin || (gap_->is_skipped && *zeros_at_ < gap_->size));
  if (is_known && now - gap_->seen_at < gap_timeout) return std::nullopt;
  const bool is_unchanged = searched_zeros_ && searched_zeros_->changed_ns == changed_ns_;
  if (!is_known && is_unchanged && now - searched_zeros_->at < zero_search_interval)
    return std::nullopt;

  TRY(const auto end,
      find_end_of_zeros(source(), is_plain ? file_.get() : -1, *zeros_at_, buffers.bytes));
  if (!end) {
    gap_.reset();
    searched_zeros_ = ZeroSearch{.at = now, .changed_ns = changed_ns_};
    return std::nullopt;
  }
  // A writer has filled the gap.
  if (*end - *zeros_at_ < int64_t{zero_run_min}) return std::nullopt;
  if (is_plain && !is_known) {
    gap_ = Gap{.begin = *zeros_at_, .seen_at = now, .size = std::max(size_, *end)};
    return std::nullopt;
  }
  if (gap_) gap_->is_skipped = true;
  const auto unit = static_cast<int64_t>(encoding_.newline().size());
  return *end - (*end - *zeros_at_) % unit;
}

LogFile::Progress LogFile::pass_zeros(ReadBuffers& buffers, const Series& labels,
                                      ReadCounters& counters) {
  const int64_t begin = *zeros_at_;
  const auto end = find_text_behind_zeros(buffers);
  if (!end) return fail_with(end.error());
  if (!*end) return Progress::at_end;
  const auto is_logged = [&](int64_t zeros) {
    return zeros <= padding_bytes_max ||
           (zeros <= record_bytes_max && has_record_at(source(), position_) &&
            !has_record_at(source(), **end));
  };
  if (position_ < begin && encoding_.newline().size() == 1 && is_logged(**end - begin)) {
    counters.zero_bytes += static_cast<uint64_t>(**end - begin);
    padded_until_ = **end;
    return Progress::more;
  }
  // The unfinished line before the run of zero bytes will never get its newline.
  if (position_ < begin) return read_rest(buffers, labels, counters);
  counters.zero_bytes += static_cast<uint64_t>(**end - position_);
  skip_to(**end);
  return Progress::more;
}

// Reads earlier lines again. It never waits at zeros, because the first read has skipped them.
int64_t LogFile::read_earlier(Range range, const FilePlace::Visit& visit) {
  constexpr int64_t turn_bytes_max = int64_t{64} << 20;
  constexpr size_t line_max = size_t{16} << 20;
  const size_t unit = encoding_.newline().size();
  std::vector<char> buffer(piece_bytes_ > 0 ? piece_bytes_ : size_t{64} << 10);
  std::string line;
  const auto show = [&] {
    if (!encoding_.is_verbatim()) encoding_.append_decoded(line, std::exchange(line, {}));
    const bool wants_more = visit(line);
    line.clear();
    return wants_more;
  };
  for (int64_t at = range.begin; at < range.end;) {
    const auto size = source().read(
        at, std::span(buffer).first(std::min(buffer.size(), static_cast<size_t>(range.end - at))));
    if (size.value_or(0) == 0) break;
    std::string_view text(buffer.data(), *size);
    if (piece_bytes_ == 0) text = text.substr(0, size_before_zeros(text, unit));
    if (text.empty()) {
      const auto end = find_end_of_zeros(
          source(), compression_ == Compression::none ? file_.get() : -1, at, buffer);
      if (!end || !*end) break;
      at = **end - (**end - at) % static_cast<int64_t>(unit);
      continue;
    }
    const size_t mark_bytes = at == 0 ? find_byte_order_mark(text).size : 0;
    at += std::ssize(text);
    text.remove_prefix(mark_bytes);
    while (piece_bytes_ == 0) {
      const size_t end = encoding_.find_newline(text);
      if (end == text.npos) break;
      line += text.substr(0, end);
      text.remove_prefix(end + unit);
      if (!show()) return range.end;
      if (at - range.begin > turn_bytes_max) return at - std::ssize(text);
    }
    line += text;
    if ((piece_bytes_ > 0 || line.size() >= line_max) && !show()) return range.end;
  }
  if (!line.empty()) show();
  return range.end;
}

void LogFile::remove_padding(LogBatchBuilder& batch) {
  for (LogEntry& entry : batch.entries()) {
    if (size_before_zeros(entry.line, 1) == entry.line.size()) continue;
    std::string text(entry.line);
    std::erase(text, '\0');
    entry.line = batch.keep(std::string_view(text));
  }
}

}  // namespace alloy::file_tail

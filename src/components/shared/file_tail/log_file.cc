#include "components/shared/file_tail/log_file.h"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <unistd.h>

#include "components/shared/file_tail/decoding/zero_runs.h"

namespace alloy::file_tail {
namespace {

constexpr size_t chunk_bytes = size_t{256} << 10;
// Receivers need memory for each line of a batch, however short it is.
constexpr size_t batch_lines_max = 8192;
// A longer line is handed on in pieces.
constexpr int64_t line_bytes_max = int64_t{16} << 20;

// A writer goes on without a new byte order mark after a truncation. Its newlines show the order,
// since U+0A00 is no character.
Result<> follow_byte_order(TextEncoding& encoding, ByteSource& source) {
  const std::string_view newline = encoding.newline();
  if (newline.size() != 2) return {};
  std::string text(size_t{header_bytes_max}, '\0');
  TRY(const size_t size, source.read(0, text));
  for (size_t at = 0; at + 1 < size && text.compare(at, 2, newline) != 0; at += 2) {
    if (text[at] != newline[1] || text[at + 1] != newline[0]) continue;
    TRY(encoding, TextEncoding::find(text[at] == '\n' ? "UTF-16LE" : "UTF-16BE"));
    break;
  }
  return {};
}

}  // namespace

// Enlarges the buffer and discards its content. resize() would need three times a long line's size.
void LogFile::make_room(ReadBuffers& buffers, size_t size) {
  if (buffers.bytes.size() < size) (buffers.bytes = std::vector<char>()).resize(size);
}

int64_t timestamp_after(int64_t last_ns, int64_t now_ns) {
  constexpr int64_t ahead_max = 1'000'000'000;
  return last_ns < now_ns + ahead_max ? std::max(last_ns + 1, now_ns) : now_ns;
}

LogFile::LogFile(const ReadEnvironment& environment, ReadMark mark, std::function<void()> wake,
                 std::shared_ptr<const void> log)
    : environment_(environment),
      mark_(mark),
      wake_(std::move(wake)),
      ledger_(std::make_shared<DeliveryLedger>(environment.marks, mark, wake_, std::move(log))),
      delivered_(environment.marks->delivered(mark)),
      head_(mark.head()),
      print_(mark.print()),
      whole_(environment.marks->whole_text(mark)),
      position_(mark.offset()),
      scanned_(mark.offset()),
      grown_at_(environment.clock.steady()),
      changed_at_(grown_at_) {}

LogFile::~LogFile() {
  ledger_->silence();
  if (refused_) refused_->delivery->fail();
}

Result<> LogFile::open(FoundFile found, const ReadSettings& settings) {
  watch_.reset();
  file_ = std::move(found.file);
  is_let_go_ = false;
  compression_ = settings.compression;
  piece_bytes_ = settings.piece_bytes;
  keeps_carriage_returns_ = settings.keeps_carriage_returns;
  source_.reset();
  TRY(const FileInfo info, inspect(file_.get()));
  open_inode_ = info.inode;
  is_unpacked_ = found.info.links == 0;
  real_path_hash_ = std::hash<std::string>()(real_path_of(file_.get()));
  size_ = info.size;
  modified_ns_ = info.modified_ns;
  if (compression_ == Compression::none) checked_ = Checked{found.info.modified_ns};
  is_doubtful_ |= checked_ && checked_->modified_ns != modified_ns_;
  watch_present_lines();
  TRY(const int64_t begin, skip_byte_order_mark(settings));
  if (begin == 0) {
    TRY(follow_byte_order(encoding_, source()));
  }
  drop_source();  // Frees the decompressor, since an archive may wait long for its turn.
  if (position_ < begin) {
    position_ = scanned_ = begin;
    mark_.set_offset(begin);
  }
  // If nothing has been read yet, the file's fingerprint comes from its first lines later. Skipped
  // zero bytes don't identify a file.
  const bool has_text =
      compression_ == Compression::none && size_of_text(file_.get(), position_) > 0;
  if (head_.empty() && (has_text || compression_ != Compression::none))
    set_head(Head::of_file(file_.get(), compression_ == Compression::none ? position_ : size_));
  if (print_.bits() == 0 && has_text) set_print(Print::of_file(file_.get(), position_));
  if (has_other_middle())
    doubt();
  else if (has_text)
    note_whole_text(position_);
  watch_changes();
  return {};
}

ByteSource& LogFile::source() {
  const TarHeaders headers = piece_bytes_ > 0 ? TarHeaders::kept : TarHeaders::zeroed;
  if (source_ == nullptr) source_ = ByteSource::create(file_.get(), compression_, headers);
  return *source_;
}

void LogFile::let_go() {
  watch_.reset();
  source_.reset();
  file_ = Descriptor();
  is_let_go_ = true;
  grown_at_ = environment_.clock.steady();
}

void LogFile::learn_beginning() {
  if (!head_.empty()) return;
  set_head(Head::of_file(file_.get(), size_of_text(file_.get(), size_)));
}

void LogFile::skip_to(int64_t end) {
  if (end <= position_) return;
  // The delivery is dropped at once, so the range counts as acknowledged.
  ledger_->begin({position_, end});
  position_ = scanned_ = end;
}

void LogFile::skip_delivered() {
  for (; !delivered_.empty() && delivered_.back().begin <= position_; delivered_.pop_back()) {
    // A copy may be shorter than the file that was read.
    const int64_t end = delivered_.back().end;
    skip_to(compression_ == Compression::none ? std::min(end, size_) : end);
  }
}

void LogFile::hand_over() {
  is_handed_over_ = true;
  mark_.set_finished();
}

void LogFile::end_here() {
  has_ended_ = true;
  source_.reset();
}

void LogFile::watch_changes() {
  if (environment_.events == nullptr || is_remote(file_.get())) return;
  if (auto watch = environment_.events->watch(file_.get(), wake_))
    watch_.emplace(*std::move(watch));
}

void LogFile::continue_in(Descriptor copy) {
  watch_.reset();
  file_ = std::move(copy);
  forget_check();
  is_let_go_ = false;
  source_.reset();
  watch_changes();
  look();
  is_unpacked_ = links_ == 0;
  watch_present_lines();
}

void LogFile::look() {
  const auto info = inspect(file_.get());
  if (!info) return;
  const SteadyTime now = environment_.clock.steady();
  if (info->size != size_ || info->modified_ns != modified_ns_) grown_at_ = now;
  if (info->changed_ns != changed_ns_) changed_at_ = now;
  changed_ns_ = info->changed_ns;
  open_inode_ = info->inode;
  size_ = info->size;
  links_ = info->links;
  modified_ns_ = info->modified_ns;
  is_fresh_ = file_time_now() - modified_ns_ < file_time_grain_ns;
}

bool LogFile::has_moved() const {
  return real_path_hash_ != std::hash<std::string>()(real_path_of(file_.get()));
}

Result<> LogFile::skip_lines(int64_t bytes) {
  bytes = std::min(bytes, size_);
  constexpr int64_t step = int64_t{64} << 10;
  const auto go_on_at = [this](int64_t position) {
    skip_to(position);
    set_head(Head::of_file(file_.get(), position_));
    set_print(Print::of_file(file_.get(), position_));
  };
  if (piece_bytes_ > 0) {
    if (bytes > position_) go_on_at(bytes);
    return {};
  }
  std::string text(step, '\0');
  const auto unit = static_cast<int64_t>(encoding_.newline().size());
  for (int64_t end = std::min(bytes, size_without_last_hole(file_.get(), size_)) / unit * unit;
       end > position_;) {
    const int64_t begin = std::max(position_, end - step);
    TRY(const size_t size,
        source().read(begin, std::span(text).first(static_cast<size_t>(end - begin))));
    if (const size_t found = encoding_.end_of_last_line({text.data(), size}); found > 0) {
      go_on_at(begin + static_cast<int64_t>(found));
      return {};
    }
    end = begin;
  }
  return {};
}

KnownFile LogFile::known() const {
  return {.identity = mark_.identity(),
          .seen_ns = mark_.seen_ns(),
          .modified_ns = mark_.modified_ns(),
          .position = position_,
          .unsettled_bytes = position_ - committed(),
          .first_read_ns = begun_ns_,
          .has_ended = has_ended_,
          .is_handed_over = is_handed_over_,
          .is_unpacked = is_unpacked_,
          .open_inode = open_inode_,
          .size = size_,
          .links = links_,
          .bytes = is_open() ? std::optional(Bytes(file_.get())) : std::nullopt};
}

void LogFile::set_head(Head head) {
  if (head == head_) return;
  // The precise clock is used, so that no existing file has a later timestamp.
  if (head_.empty()) begun_ns_ = std::chrono::system_clock::now().time_since_epoch() / 1ns;
  head_ = head;
  mark_.set_head(head_);
}

void LogFile::set_print(Print print) {
  print_ = print;
  mark_.set_print(print_);
}

bool LogFile::is_settled() const { return !refused_ && ledger_->is_settled(); }

bool LogFile::needs_reading() const {
  return is_open() && (!has_ended_ || refused_ || ledger_->find_failed());
}

LogFile::Progress LogFile::fail_with(const Error& error) {
  error_ = error.message();
  if (!failed_since_) failed_since_ = environment_.clock.steady();
  return Progress::failed;
}

LogFile::Progress LogFile::read_some(ReadBuffers& buffers, const Series& labels,
                                     ReadCounters& counters) {
  if (refused_) {
    auto [range, delivery] = *std::exchange(refused_, std::nullopt);
    return hand_on_again(range, std::move(delivery), buffers, labels, counters);
  }
  if (const auto failed = ledger_->find_failed())
    return hand_on_again(*failed, ledger_->begin_again(*failed), buffers, labels, counters);
  if (has_ended_) return Progress::at_end;
  if (skipped_until_ > 0) {
    if (const auto skipped = skip_lines(skipped_until_); !skipped)
      return fail_with(skipped.error());
    if (size_ < skipped_until_) return Progress::at_end;
    skipped_until_ = 0;
  }
  skip_delivered();
  auto range = piece_bytes_ > 0 ? find_piece(buffers) : find_lines(buffers);
  if (!range) return fail_with(range.error());
  failed_since_.reset();
  if (!*range) return zeros_at_ ? pass_zeros(buffers, labels, counters) : Progress::at_end;
  if (!delivered_.empty()) (*range)->end = std::min((*range)->end, delivered_.back().begin);
  std::string_view text(buffers.bytes.data(), static_cast<size_t>((*range)->end - (*range)->begin));
  text = checked_part(text);
  if (text.empty()) return Progress::at_end;
  text.remove_suffix(
      split(text, position_, find_suspect_region() ? 1 : batch_lines_max, buffers, labels));
  (*range)->end = (*range)->begin + std::ssize(text);
  if (const auto progress = set_aside_if_deadly(**range, text, counters)) return *progress;
  if (!is_confirmed(**range, text)) return Progress::at_end;
  DeliveryPointer delivery = ledger_->begin(**range);
  position_ = (*range)->end;
  scanned_ = std::max(scanned_, position_);
  return hand_on(**range, text, std::move(delivery), buffers, counters);
}

// Reads the available bytes, up to the size of a piece.
Result<std::optional<Range>> LogFile::find_piece(ReadBuffers& buffers) {
  make_room(buffers, piece_bytes_);
  TRY(const size_t size, source().read(position_, std::span(buffers.bytes).first(piece_bytes_)));
  if (size == 0) return std::nullopt;
  return Range{position_, position_ + static_cast<int64_t>(size)};
}

// Reads the next whole lines into the buffer. What has been searched for a newline before is not
// searched again, so that a long line that grows slowly costs nothing.
Result<std::optional<Range>> LogFile::find_lines(ReadBuffers& buffers) {
  size_t wanted = suspect_region_ ? 4096 : chunk_bytes;  // Suspected crash lines are read singly.
  if (position_ == 0 && encoding_.newline().size() == 2) {
    TRY(follow_byte_order(encoding_, source()));
    scanned_ = 0;  // The last search may have assumed the other byte order.
  }
  while (true) {
    make_room(buffers, chunk_bytes);
    const auto unit = static_cast<int64_t>(encoding_.newline().size());
    if (scanned_ > position_) {
      const std::span<char> probe(buffers.bytes.data(), chunk_bytes);
      TRY(const size_t size, read_text(scanned_, probe));
      const size_t found = encoding_.find_newline({probe.data(), size});
      if (found == std::string_view::npos) {
        scanned_ += static_cast<int64_t>(size) / unit * unit;
        if (size < chunk_bytes) return std::nullopt;
        if (scanned_ - position_ < line_bytes_max) continue;
      } else {
        scanned_ += static_cast<int64_t>(found) + unit;
      }
      wanted = std::max(chunk_bytes, static_cast<size_t>(scanned_ - position_));
    }
    make_room(buffers, wanted);
    TRY(const size_t size, read_text(position_, std::span(buffers.bytes).first(wanted)));
    // The file may have been empty when it was opened.
    const auto mark = find_byte_order_mark({buffers.bytes.data(), position_ == 0 ? size : 0});
    if (mark.size > 0) {
      if (!mark.encoding.starts_with("UTF-32")) {
        TRY(encoding_, TextEncoding::find(mark.encoding));
      }
      skip_to(static_cast<int64_t>(mark.size));
      continue;
    }
    size_t end = encoding_.end_of_last_line({buffers.bytes.data(), size});
    if (end == 0 && scanned_ - position_ >= line_bytes_max)
      end = std::min(size, static_cast<size_t>(scanned_ - position_));
    if (end > 0) return Range{position_, position_ + static_cast<int64_t>(end)};
    scanned_ = position_ + static_cast<int64_t>(size) / unit * unit;
    if (size < wanted) return std::nullopt;
  }
}

LogFile::Progress LogFile::read_rest(ReadBuffers& buffers, const Series& labels,
                                     ReadCounters& counters) {
  if (skipped_until_ > 0) return Progress::at_end;
  // The data is checked again, because it may end with a newline by now.
  make_room(buffers, static_cast<size_t>(scanned_ - position_) + chunk_bytes);
  const auto size = read_text(position_, buffers.bytes);
  if (!size) return fail_with(size.error());
  const std::string_view text(buffers.bytes.data(), *size);
  if (text.empty() || encoding_.find_newline(text) != std::string_view::npos ||
      checked_part(text) != text)
    return Progress::at_end;
  const Range range{position_, position_ + static_cast<int64_t>(text.size())};
  find_suspect_region();
  if (const auto progress = set_aside_if_deadly(range, text, counters)) return *progress;
  if (!is_confirmed(range, text)) return Progress::at_end;
  DeliveryPointer delivery = ledger_->begin(range);
  position_ = scanned_ = range.end;
  split(text, range.begin, text.size(), buffers, labels);
  return hand_on(range, text, std::move(delivery), buffers, counters);
}

// Hands on the lines that split() has made of the text.
LogFile::Progress LogFile::hand_on(Range range, std::string_view text, DeliveryPointer delivery,
                                   ReadBuffers& buffers, ReadCounters& counters) {
  if (range.begin < padded_until_) remove_padding(buffers.batch);
  const bool is_cut = continues_line_at(range.begin);
  if (is_cut) take_cut_line();
  const int64_t now = environment_.clock.wall().time_since_epoch().count();
  const FilePlace place{ledger_, range.begin, range.end, [&](int64_t from, const auto& visit) {
                          return read_earlier({from, range.begin}, visit);
                        }};
  const bool is_decoded = !buffers.ends.empty();
  const std::string_view offered = is_decoded ? buffers.text : text;
  offer_lines(delivery, piece_bytes_ > 0 || (is_decoded && is_cut) ? "" : offered, place);
  const auto in_file = [&](const char* line_start) {
    const auto at = static_cast<size_t>(line_start - offered.data());
    if (!is_decoded || at == 0) return range.begin + static_cast<int64_t>(at);
    return std::ranges::lower_bound(buffers.ends, at, {}, &ReadBuffers::LineEnd::in_text)->in_file;
  };
  const auto result =
      pass_to_receivers(range, text, buffers.batch.batch(delivery, now), *buffers.owner);
  detach_held_lines(delivery, [&](std::string_view held) {
    return ledger_->begin({in_file(held.data()), in_file(held.data() + held.size())});
  });
  const uint64_t lines = buffers.batch.entries().size();
  buffers.batch.clear();
  if (!result && result.error().kind() == ErrorKind::invalid) {
    // The lines are dropped, since they would be refused again and block all later lines.
    counters.lost_bytes += text.size();
    environment_.logger.error(
        "lines were refused for good",
        {{"inode", mark_.inode().number}, {"lines", lines}, {"err", result.error()}});
  } else if (!result) {
    refused_ = Refused{range, std::move(delivery)};
    return Progress::refused;
  }
  counters.lines += lines;
  return Progress::more;
}

// Splits the text into at most `lines_max` entries, and returns the number of bytes left over.
size_t LogFile::split(std::string_view text, int64_t offset, size_t lines_max, ReadBuffers& buffers,
                      const Series& labels) {
  std::vector<LogEntry>& entries = buffers.batch.entries();
  entries.clear();
  std::vector<ReadBuffers::LineEnd>& ends = buffers.ends;
  ends.clear();
  int64_t timestamp =
      timestamp_after(last_timestamp_ns_, environment_.clock.wall().time_since_epoch().count());
  if (piece_bytes_ > 0) {
    entries.push_back({.labels = &labels, .timestamp_ns = timestamp, .line = text});
    last_timestamp_ns_ = timestamp;
    return 0;
  }
  buffers.text.clear();
  const int64_t end_in_file = offset + std::ssize(text);
  const size_t unit = encoding_.newline().size();
  while (!text.empty() && entries.size() < lines_max) {
    size_t end;
    if (unit == 1 && encoding_.is_verbatim()) {
      const void* found = std::memchr(text.data(), '\n', text.size());
      end = found == nullptr ? std::string_view::npos
                             : static_cast<size_t>(static_cast<const char*>(found) - text.data());
    } else {
      end = encoding_.find_newline(text);
    }
    std::string_view line = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + unit);
    if (entries.empty() && continues_line_at(offset))
      line = buffers.batch.keep(cut_first_->text + std::string(line));
    if (encoding_.is_verbatim()) {
      if (!keeps_carriage_returns_) line = encoding_.without_carriage_return(line);
    } else {
      encoding_.append_decoded(buffers.text, line);
      if (keeps_carriage_returns_ && encoding_.without_carriage_return(line).size() < line.size())
        buffers.text += '\r';
      buffers.text += '\n';
      ends.push_back({buffers.text.size(), end_in_file - std::ssize(text)});
    }
    // Timestamps are a nanosecond apart, so that they preserve the order of the lines.
    entries.push_back({.labels = &labels, .timestamp_ns = timestamp++, .line = line});
  }
  last_timestamp_ns_ = timestamp - 1;
  size_t begin = 0;  // Views are only made now, as the buffer of decoded text may have moved.
  for (size_t i = 0; i < ends.size(); ++i) {
    entries[i].line = std::string_view(buffers.text).substr(begin, ends[i].in_text - 1 - begin);
    begin = ends[i].in_text;
  }
  return text.size();
}

}  // namespace alloy::file_tail

#include "components/otelcol/processor/tail_sampling/waiting_traces.h"

#include <algorithm>
#include <utility>

namespace alloy::otelcol::tail_sampling {
namespace {

// Traces that arrive within this time share a deadline, so there are fewer deadlines to scan.
constexpr Duration moment_length = 10ms;
// Traces are written to disk in pieces of this size.
constexpr size_t disk_write_bytes = 1 << 20;

// Lends an empty string that keeps its capacity from the last use, unless that was large.
class LentText {
 public:
  explicit LentText(std::string& room) : text(room) { text.clear(); }
  ~LentText() {
    constexpr size_t kept_bytes_max = 64 << 10;
    if (text.capacity() > kept_bytes_max) std::string().swap(text);
  }
  LentText(const LentText&) = delete;
  LentText& operator=(const LentText&) = delete;

  std::string& text;
};

}  // namespace

std::vector<TraceKey> WaitingTraces::keys() const {
  std::vector<TraceKey> keys;
  keys.reserve(traces_.size());
  for (const auto& [key, waiting] : traces_) keys.push_back(key);
  return keys;
}

uint64_t WaitingTraces::bytes_of(const TraceKey& key) const {
  const auto found = traces_.find(key);
  return found == traces_.end() ? 0 : found->second->bytes;
}

uint64_t WaitingTraces::add(const TraceKey& key, const Spans& spans, SteadyTime due) {
  due -= due.time_since_epoch() % moment_length;
  auto found = traces_.find(key);
  const bool is_new = found == traces_.end();
  const std::shared_ptr<PhraseBook>& book = is_new ? book_for_new_trace() : found->second->book;
  const LentText shortened(room_);
  book->shorten(spans.encoded, shortened.text);
  if (is_new) found = traces_.emplace(key, std::make_unique<Waiting>(book)).first;
  Waiting& waiting = *found->second;
  if (is_new || due < waiting.due) {
    waiting.due = due;
    Moment& moment = moments_[due];
    moment.keys.push_back(key);
    moment.is_on_disk = false;
  } else if (!waiting.on_disk.empty()) {
    moments_[waiting.due].is_on_disk = false;
  }
  memory_bytes_ -= waiting.in_memory.bytes().size();
  waiting.in_memory.add(shortened.text);
  memory_bytes_ += waiting.in_memory.bytes().size();
  if (!spans.senders.empty() || !waiting.senders.empty()) add_senders(waiting, spans);
  spans_ += spans.outline.span_count;
  waiting.bytes += spans.encoded.size();
  waiting.shortened_bytes += shortened.text.size();
  waiting.outline.add(spans.outline);
  waiting.hops = std::max(waiting.hops, spans.hops);
  return waiting.bytes;
}

// Phrases go out of use, so a full dictionary is replaced. To bound memory, that waits until no
// trace needs the dictionary before it.
const std::shared_ptr<PhraseBook>& WaitingTraces::book_for_new_trace() {
  if (!book_ || (book_->is_full() && former_book_.expired()))
    former_book_ = std::exchange(book_, std::make_shared<PhraseBook>());
  return book_;
}

void WaitingTraces::add_senders(Waiting& waiting, const Spans& spans) {
  SenderShares& shares = waiting.senders;
  if (shares.empty() && waiting.bytes > 0) {
    shares.push_back(
        {.sender = nullptr, .bytes = waiting.bytes, .spans = waiting.outline.span_count});
  }
  if (spans.senders.empty()) {
    shares.push_back(
        {.sender = nullptr, .bytes = spans.encoded.size(), .spans = spans.outline.span_count});
  }
  for (const SenderShare& share : spans.senders) {
    const bool continues = !shares.empty() && shares.back().sender && share.sender &&
                           *shares.back().sender == *share.sender;
    if (!continues) shares.push_back({.sender = share.sender});
    shares.back().bytes += share.bytes;
    shares.back().spans += share.spans;
  }
}

std::optional<TraceKey> WaitingTraces::first_due(SteadyTime by) {
  while (!moments_.empty() && moments_.begin()->first <= by) {
    auto& [time, moment] = *moments_.begin();
    for (; moment.next < moment.keys.size(); ++moment.next) {
      const auto found = traces_.find(moment.keys[moment.next]);
      if (found != traces_.end() && found->second->due == time) return found->first;
    }
    moments_.erase(moments_.begin());
  }
  return std::nullopt;
}

Result<> WaitingTraces::append_spans(const TraceKey& key, std::string& out) const {
  const Waiting& waiting = *traces_.at(key);
  const LentText shortened(room_);
  shortened.text.reserve(waiting.shortened_bytes);
  for (const DiskRoom::Piece& piece : waiting.on_disk) {
    std::string packed;
    TRY(DiskRoom::append(piece, packed));
    TRY(PackedSpans::unpack(packed, shortened.text));
  }
  TRY(PackedSpans::unpack(waiting.in_memory.bytes(), shortened.text));
  return waiting.book->expand(shortened.text, waiting.bytes, out);
}

Result<WaitingTraces::Taken> WaitingTraces::take(const TraceKey& key) {
  const auto found = traces_.find(key);
  if (found == traces_.end()) return fail("no such trace waits", ErrorKind::not_found);
  const Waiting& waiting = *found->second;
  Taken taken{.spans = {.encoded = {},
                        .outline = waiting.outline,
                        .hops = waiting.hops,
                        .senders = waiting.senders},
              .due = waiting.due};
  auto appended = append_spans(key, taken.spans.encoded);
  forget(found);
  TRY(std::move(appended));
  return taken;
}

int64_t WaitingTraces::drop(const TraceKey& key) {
  const auto found = traces_.find(key);
  if (found == traces_.end()) return 0;
  const int64_t count = found->second->outline.span_count;
  forget(found);
  return count;
}

void WaitingTraces::forget(Traces::iterator trace) {
  spans_ -= trace->second->outline.span_count;
  memory_bytes_ -= trace->second->in_memory.bytes().size();
  if (!trace->second->on_disk.empty()) --on_disk_;
  traces_.erase(trace);
}

Result<> WaitingTraces::move_to_disk(uint64_t memory_bytes_max) {
  // Disk space is checked first, so that no traces are gathered in vain.
  TRY(disk_.check_room(disk_write_bytes));
  std::vector<Waiting*> gathered;
  uint64_t gathered_bytes = 0;
  for (auto& [time, moment] : moments_) {
    if (moment.is_on_disk) continue;
    for (size_t i = moment.next; i < moment.keys.size(); ++i) {
      if (memory_bytes_ - gathered_bytes <= memory_bytes_max) return write(gathered);
      const auto found = traces_.find(moment.keys[i]);
      if (found == traces_.end() || found->second->due != time) continue;
      // A trace that was removed and has come again is listed twice.
      if (found->second->in_memory.empty() || found->second->is_being_written) continue;
      found->second->is_being_written = true;
      gathered.push_back(found->second.get());
      gathered_bytes += found->second->in_memory.bytes().size();
      if (gathered_bytes < disk_write_bytes) continue;
      TRY(write(gathered));
      gathered_bytes = 0;
    }
    TRY(write(gathered));
    gathered_bytes = 0;
    moment.is_on_disk = true;
  }
  return {};
}

Result<> WaitingTraces::write(std::vector<Waiting*>& traces) {
  if (traces.empty()) return {};
  std::string bytes;
  for (Waiting* trace : traces) {
    trace->is_being_written = false;
    bytes += trace->in_memory.bytes();
  }
  TRY(const DiskRoom::Piece all, disk_.write(bytes));
  uint64_t offset = all.offset;
  for (Waiting* trace : traces) {
    const uint64_t size = trace->in_memory.bytes().size();
    if (trace->on_disk.empty()) ++on_disk_;
    trace->on_disk.push_back({.file = all.file, .offset = offset, .size = size});
    trace->in_memory.clear();
    offset += size;
  }
  memory_bytes_ -= bytes.size();
  traces.clear();
  return {};
}

}  // namespace alloy::otelcol::tail_sampling

#include "components/loki/write/outbox.h"

#include <algorithm>

#include "components/shared/outgoing/sender.h"

namespace alloy::loki::write {
namespace {

// The file is sparse and only takes memory where it is used, so its capacity can be generous.
size_t capacity_for(size_t batch_bytes) {
  return std::clamp<size_t>(batch_bytes + batch_bytes / 2 + (64 << 10), 64 << 10, 64 << 20);
}

constexpr uint32_t no_more = UINT32_MAX;

}  // namespace

Outbox::Outbox(Options options, EncodingSettings settings)
    : outgoing::Outbox({.log = std::move(options.log),
                        .clock = options.clock,
                        .logger = std::move(options.logger),
                        .files = options.files,
                        .capacity = capacity_for(settings.batch_bytes),
                        .wait_max = settings.batch_wait,
                        .lanes = std::max<size_t>(settings.lanes, 1)}),
      settings_(std::move(settings)),
      streams_(options.store, settings_) {}

std::unique_ptr<outgoing::OpenRequest> Outbox::make_request(queue::OpenBatch::Options options) {
  return std::make_unique<PushRequest>(std::move(options));
}

void Outbox::set_members(std::vector<Member> members) {
  const MutexLock lock(mutex_);
  members_ = std::move(members);
}

bool Outbox::is_full(Admit admit) const {
  const MutexLock lock(mutex_);
  const bool has_capacity = settings_.capacity_bytes > 0 && admit != Admit::beyond_size;
  uint64_t pending_max = has_capacity ? settings_.capacity_bytes : UINT64_MAX;
  const uint64_t memory_max = log()->limits().memory_bytes_max / 2;
  if (log()->bytes_in_memory() >= memory_max) pending_max = std::min(pending_max, memory_max);
  if (pending_max == UINT64_MAX) return false;
  return !members_.empty() && std::ranges::all_of(members_, [&](const Member& member) {
    return log()->reader_stats(member.key).pending[bytes_count] >= pending_max;
  });
}

void Outbox::receive(const LogBatch& batch) {
  const bool drops = !settings_.drops_for.empty() && is_full();
  take(batch.delivery, [&] {
    mutex_.assume_held();
    if (settings_.lanes == 0) set_lanes(lane_choice_.lanes(clock().steady()));
    if (drops) return drop(batch, "queue_is_full");
    // A batch may have a stream for each entry, and streams are only forgotten between two slices.
    constexpr size_t slice_entries_max = 16'384;
    LogBatch slice{.read_at_ns = batch.read_at_ns};
    for (auto rest = batch.entries; !rest.empty(); rest = rest.subspan(write(slice)))
      slice.entries = rest.first(std::min(rest.size(), slice_entries_max));
  });
}

// Returns how many of the entries it has written.
size_t Outbox::write(const LogBatch& batch) {
  const int64_t read_at_ns =
      batch.read_at_ns != 0 ? batch.read_at_ns : clock().wall().time_since_epoch().count();
  const size_t entries = group(batch);
  if (is_crowded())
    std::ranges::sort(streams_of_batch_, {}, [](const Stream* stream) {
      return std::pair(stream->tenant.get(), stream->first);
    });
  for (Stream* stream : streams_of_batch_) {
    if (stream->refusal.empty()) {
      write(batch, *stream, read_at_ns / 1000);
    } else {
      refuse(batch, *stream);
    }
  }
  streams_.trim();
  return entries;
}

// Returns the backlog of the endpoint that is furthest behind.
LaneChoice::Backlog Outbox::backlog() const {
  LaneChoice::Backlog longest;
  for (const Member& member : members_) {
    const uint64_t requests = log()->reader_stats(member.key).records_pending;
    if (requests <= longest.requests) continue;
    longest = {requests, member.sender ? member.sender->answer_time() : std::nullopt};
  }
  return longest;
}

// Makes a list of the entries of each stream, until there is no room for further streams. Returns
// how many entries are in the lists.
size_t Outbox::group(const LogBatch& batch) {
  ++batch_number_;
  streams_of_batch_.clear();
  if (next_.size() < batch.entries.size()) next_.resize(batch.entries.size());
  const Series* series = nullptr;
  Stream* stream = nullptr;
  for (uint32_t i = 0; i < batch.entries.size(); ++i) {
    if (batch.entries[i].labels != series) {
      if (i > 0 && streams_.is_full()) return i;
      series = batch.entries[i].labels;
      stream = &streams_.find(*series);
    }
    if (stream->in_batch != batch_number_) {
      stream->in_batch = batch_number_;
      stream->first = i;
      streams_of_batch_.push_back(stream);
    } else {
      next_[stream->last] = i;
    }
    stream->last = i;
    next_[i] = no_more;
  }
  return batch.entries.size();
}

PushRequest& Outbox::request_of(const Stream& stream) {
  if (stream.tenant->lanes.empty()) {  // The tenant's first request creates its metrics.
    for (const Member& member : members_) member.metrics->tenant(stream.tenant->name);
  }
  // Stream numbers fill the parallel lanes evenly, and the fullest lane limits the rate. A
  // configured lane count needs the hash instead, which keeps a stream in its lane across restarts.
  const uint64_t key = settings_.lanes == 0 ? stream.number : stream.hash;
  return static_cast<PushRequest&>(find(stream.tenant, key));
}

void Outbox::refuse(const LogBatch& batch, Stream& stream) {
  for (uint32_t i = stream.first; i != no_more; i = next_[i])
    count_dropped(stream, stream.refusal, batch.entries[i]);
  if (std::exchange(stream.is_refusal_told, true)) return;
  logger().warn("entries are dropped for their tenant",
                {{"reason", stream.refusal}, {"labels", stream.labels}});
}

void Outbox::write(const LogBatch& batch, Stream& stream, int64_t read_at_us) {
  PushRequest& request = request_of(stream);
  request.recognize(stream);
  for (uint32_t i = stream.first; i != no_more; i = next_[i]) {
    const LogEntry& entry = batch.entries[i];
    switch (request.room_for(stream, size_of(entry), settings_)) {
      case PushRequest::Room::too_many_streams:
        count_dropped(stream, "stream_limited", entry);
        continue;
      case PushRequest::Room::request_is_full:
        if (has_room_for_lanes())
          lane_choice_.note_full_request(request.streams(), backlog(), clock().steady());
        seal(request);
        break;
      case PushRequest::Room::enough:
        break;
    }
    if (!write(request, stream, entry, read_at_us)) count_dropped(stream, "line_too_long", entry);
  }
}

// Adds one entry; a request whose file has no room for it is finished first.
bool Outbox::write(PushRequest& request, Stream& stream, const LogEntry& entry,
                   int64_t read_at_us) {
  if (entry.line.size() > queue::record_payload_bytes_max / 2) return false;
  if (!request.add(stream, entry, read_at_us)) {
    seal(request);
    if (!request.add(stream, entry, read_at_us)) {
      enlarge(request, request.bytes_wanted(stream, entry));
      if (!request.add(stream, entry, read_at_us)) return false;
    }
  }
  note(request);
  return true;
}

void Outbox::drop(const LogBatch& batch, std::string_view reason) {
  for (const LogEntry& entry : batch.entries) {
    count_dropped(streams_.find(*entry.labels), reason, entry);
    // Dropped entries create streams too, and a queue may be full for days.
    streams_.trim();
  }
}

void Outbox::count_dropped(const Stream& stream, std::string_view reason, const LogEntry& entry) {
  for (const Member& member : members_)
    member.metrics->tenant(stream.tenant->name)->add_dropped(reason, 1, size_of(entry));
}

void Outbox::sweep() {
  // A swept stream may return with another number, and so in another sending lane.
  if (settings_.lanes == 0) begin_generation();
  for (const auto& request : open_requests()) seal(*request);
  streams_.sweep();
}

}  // namespace alloy::loki::write

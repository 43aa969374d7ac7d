#include "components/loki/write/request.h"

#include <algorithm>
#include <array>
#include <atomic>

#include <snappy.h>

#include "base/protobuf.h"
#include "wire/log_snappy.h"
#include "wire/loki_push.h"

namespace alloy::loki::write {
namespace {

uint64_t next_number() {
  static std::atomic<uint64_t> last = 0;
  return ++last;
}

// Compresses a request into a queue record, which lies in the possibly larger `space`.
std::string_view pack(std::string_view tenant, std::string_view request, std::string& space) {
  const size_t head = outgoing::envelope_size(tenant);
  const size_t size_max = head + wire::compressed_logs_bytes_max(request.size());
  // Most of the buffer is never written, and takes no memory unless it is filled with zeros.
  space.clear();
  space.resize_and_overwrite(size_max, [size_max](char*, size_t) { return size_max; });
  outgoing::write_envelope(tenant, space);
  const size_t size = wire::compress_logs(request, std::span(space).subspan(head)).size();
  return std::string_view(space).substr(0, head + size);
}

void append_stream(std::string& request, std::string_view labels, std::string_view entries) {
  const size_t begin = request.size();
  request.resize(begin + wire::loki_stream_bytes(labels));
  wire::begin_loki_stream(request.data() + begin, labels);
  request += entries;
  wire::end_loki_stream(request.data() + begin, request.data() + request.size());
}

// The request in these bytes, with the pieces of each stream put together.
std::string merge(std::string_view bytes, std::vector<StreamPiece> pieces) {
  std::ranges::sort(pieces, {},
                    [](const StreamPiece& piece) { return std::pair(piece.stream, piece.begin); });
  std::string merged;
  merged.reserve(bytes.size());
  size_t begin = 0;
  for (size_t i = 0; i < pieces.size(); ++i) {
    std::string_view rest = bytes.substr(pieces[i].begin);
    const auto fields = wire::take_loki_stream(rest);
    ASSERT(fields.has_value());
    if (i == 0 || pieces[i].stream != pieces[i - 1].stream) {
      begin = merged.size();
      merged.resize(begin + wire::loki_stream_bytes(fields->labels));
      wire::begin_loki_stream(merged.data() + begin, fields->labels);
    }
    merged += fields->entries;
    wire::end_loki_stream(merged.data() + begin, merged.data() + merged.size());
  }
  return merged;
}

}  // namespace

bool finish_open_request(std::span<const char> bytes, queue::RecordInfo& info,
                         std::string& payload) {
  std::string copy(bytes.data(), bytes.size());
  const Envelope record = open_envelope(copy);
  if (record.request.empty()) return false;
  wire::mend_loki_request(std::span(copy).subspan(copy.size() - record.request.size()));
  std::string_view rest = record.request;
  while (!rest.empty()) {
    if (!wire::take_loki_stream(rest)) return false;
  }
  std::string space;
  payload = pack(record.tenant, record.request, space);
  info.unpacked_bytes = static_cast<uint32_t>(record.request.size());
  info.counts[bytes_count] = static_cast<uint32_t>(open_envelope(payload).request.size());
  return true;
}

std::string first_entry_of(const queue::Record& record) {
  constexpr uint32_t line_field = 2;
  const std::string_view body = open_envelope(record.payload).request;
  std::string request;
  if (!snappy::Uncompress(body.data(), body.size(), &request)) return {};
  std::string_view rest = request;
  const auto stream = wire::take_loki_stream(rest);
  if (!stream) return {};
  ProtobufReader entries(stream->entries);
  std::string text(stream->labels);
  for (ProtobufReader fields(entries.next() ? entries.bytes() : ""); fields.next();)
    if (fields.field() == line_field) text.append(" ").append(fields.bytes());
  return text;
}

std::vector<queue::Record> halve_request(const queue::Record& record) {
  const Envelope whole = open_envelope(record.payload);
  const size_t entries = record.header.info.counts[entries_count];
  std::string request;
  if (entries < 2 || !snappy::Uncompress(whole.request.data(), whole.request.size(), &request))
    return {};
  std::array<std::string, 2> requests;
  std::array<uint32_t, 2> counts = {};
  for (std::string_view rest = request; !rest.empty();) {
    const auto stream = wire::take_loki_stream(rest);
    if (!stream) return {};
    std::array<std::string, 2> own;
    for (ProtobufReader entry(stream->entries); entry.next();) {
      const size_t half = counts[0] < (entries + 1) / 2 ? 0 : 1;
      own[half] += entry.whole_field();
      ++counts[half];
    }
    for (size_t half = 0; half < own.size(); ++half)
      if (!own[half].empty()) append_stream(requests[half], stream->labels, own[half]);
  }
  if (counts[1] == 0) return {};
  std::vector<queue::Record> halves;
  for (size_t half = 0; half < requests.size(); ++half) {
    std::string space;
    queue::Record& part = halves.emplace_back(record.header);
    part.payload = pack(whole.tenant, requests[half], space);
    part.header.info.counts = {counts[half],
                               static_cast<uint32_t>(open_envelope(part.payload).request.size())};
    part.header.info.unpacked_bytes = static_cast<uint32_t>(requests[half].size());
  }
  return halves;
}

void PushRequest::start() {
  number_ = next_number();
  const size_t head = outgoing::envelope_size(tenant());
  if (batch_.bytes().size() < head) batch_.clear(2 * head);
  used_ = outgoing::write_envelope(tenant(), batch_.bytes());
  line_bytes_ = 0;
  first_pieces_.clear();
  pieces_.clear();
}

void PushRequest::recognize(Stream& stream) {
  if (stream.in_request == number_) return;
  const StreamPiece* first = first_pieces_.find(stream.hash, [&](const StreamPiece& piece) {
    const std::string_view bytes(batch_.bytes().data(), used_);
    ProtobufReader labels(bytes.substr(piece.begin + wire::loki_stream_head_bytes));
    return labels.next() && labels.bytes() == stream.labels;
  });
  if (first == nullptr) return;
  stream.in_request = number_;
  stream.number_in_request = first->stream;
}

PushRequest::Room PushRequest::room_for(const Stream& stream, size_t bytes,
                                        const EncodingSettings& settings) const {
  const bool is_new = stream.in_request != number_;
  if (is_new && settings.streams_max > 0 && streams() >= settings.streams_max)
    return Room::too_many_streams;
  if (!is_empty() && line_bytes_ + bytes > settings.batch_bytes) return Room::request_is_full;
  return Room::enough;
}

bool PushRequest::add(Stream& stream, const LogEntry& entry, int64_t read_at_us) {
  const wire::LokiEntrySize size = wire::measure_loki_entry(entry);
  const bool is_new_stream = stream.in_request != number_;
  const bool is_new_piece = is_new_stream || pieces_.back().stream != stream.number_in_request;
  const size_t head = is_new_piece ? wire::loki_stream_bytes(stream.labels) : 0;
  if (used_ + head + size.field > batch_.bytes().size()) return false;
  char* const bytes = batch_.bytes().data();
  if (is_new_piece) {
    end_piece();
    if (is_new_stream) {
      stream.in_request = number_;
      stream.number_in_request = static_cast<uint32_t>(streams());
      first_pieces_.add(stream.hash, {stream.number_in_request, static_cast<uint32_t>(used_)});
    }
    pieces_.push_back({stream.number_in_request, static_cast<uint32_t>(used_)});
    used_ = static_cast<size_t>(wire::begin_loki_stream(bytes + used_, stream.labels) - bytes);
  }
  used_ = static_cast<size_t>(wire::write_loki_entry(bytes + used_, entry, size) - bytes);
  ++info_.counts[entries_count];
  line_bytes_ += size_of(entry);
  info_.time_min = std::min(info_.time_min, read_at_us);
  info_.time_max = std::max(info_.time_max, read_at_us);
  return true;
}

void PushRequest::end_piece() {
  if (pieces_.empty()) return;
  char* const bytes = batch_.bytes().data();
  wire::end_loki_stream(bytes + pieces_.back().begin, bytes + used_);
}

size_t PushRequest::flush() {
  info_.unpacked_bytes = static_cast<uint32_t>(used_);
  return used_;
}

size_t PushRequest::bytes_wanted(const Stream& stream, const LogEntry& entry) const {
  const size_t wanted = outgoing::envelope_size(tenant()) + wire::loki_stream_bytes(stream.labels) +
                        wire::measure_loki_entry(entry).field;
  return wanted + wanted / 4;
}

outgoing::Pack PushRequest::finish() {
  end_piece();
  const bool is_whole = pieces_.size() == streams();
  return [is_whole, pieces = std::move(pieces_)](std::span<char> bytes, queue::RecordInfo& info,
                                                 outgoing::PackingSpace& space) mutable {
    const std::string_view text(bytes.data(), bytes.size());
    const Envelope record = open_envelope(text);
    // Only the payload goes into the compression buffer, since a request that the log borrows keeps
    // it.
    const std::string merged = is_whole ? std::string() : merge(text, std::move(pieces));
    const std::string_view request = is_whole ? record.request : merged;
    const std::string_view payload = pack(record.tenant, request, space.packed);
    info.unpacked_bytes = static_cast<uint32_t>(request.size());
    info.counts[bytes_count] =
        static_cast<uint32_t>(payload.size() - outgoing::envelope_size(record.tenant));
    return payload;
  };
}

}  // namespace alloy::loki::write

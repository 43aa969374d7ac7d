#include "components/otelcol/shared/exporting/piecewise_sender.h"

#include <algorithm>

#include "base/protobuf.h"

namespace alloy::otelcol {
namespace {

// Senders need several times this much for a piece: the text, the request and its compressed form.
constexpr uint64_t piece_bytes_max = uint64_t{64} << 20;
// The size of an empty item in such a format, at least.
constexpr uint64_t item_bytes = 256;
// A resource that comes to more is refused: each of its pieces contains it again.
constexpr uint64_t resource_bytes_max = uint64_t{1} << 30;

// The levels of a message, from TracesData, MetricsData or LogsData down to what contains the
// items.
enum class Level : uint8_t { data, resource, scope, metric, points };

constexpr uint32_t histogram_field = 9;
constexpr uint32_t summary_field = 11;

// Tells whether a field contains items, as opposed to what they share.
bool is_part(Level level, uint32_t field) {
  switch (level) {
    case Level::data:
    case Level::points:
      return field == 1;
    case Level::resource:
    case Level::scope:
      return field == 2;
    case Level::metric:
      return field == 5 || field == 7 || (field >= histogram_field && field <= summary_field);
  }
  return false;
}

// Some backends get the buckets and quantiles of a point as points of their own.
uint64_t copies_of(std::string_view point) {
  constexpr uint32_t buckets_or_quantiles = 6;
  uint64_t copies = 1;
  for (ProtobufReader fields(point); fields.next();) {
    if (fields.field() == buckets_or_quantiles) copies += 1 + fields.bytes().size() / 8;
  }
  return copies;
}

struct Unfolding {
  otlp::Signal signal;
  uint64_t bytes = 0;

  // `shared` is the size of what the levels above have in common.
  void add(Level level, std::string_view message, uint64_t shared, bool has_copies = false) {
    for (ProtobufReader fields(message); fields.next();) {
      if (!is_part(level, fields.field())) shared += fields.whole_field().size();
    }
    const Level last = signal == otlp::Signal::metrics ? Level::points : Level::scope;
    for (ProtobufReader fields(message); fields.next();) {
      if (!is_part(level, fields.field())) continue;
      const std::string_view part = fields.bytes();
      if (level == last) {
        bytes += part.size() + (shared + item_bytes) * (has_copies ? copies_of(part) : 1);
      } else {
        const bool is_split = level == Level::metric && (fields.field() == histogram_field ||
                                                         fields.field() == summary_field);
        add(static_cast<Level>(static_cast<uint8_t>(level) + 1), part, shared, is_split);
      }
    }
  }
};

}  // namespace

uint64_t unfolded_size(otlp::Signal signal, std::string_view encoded) {
  Unfolding unfolding{.signal = signal};
  unfolding.add(Level::data, encoded, 0);
  return unfolding.bytes;
}

namespace {

// Items differ in size, so what is still too large is cut again.
void cut_resource(otlp::Signal signal, std::string_view encoded, size_t items,
                  std::vector<otlp::Part>& parts) {
  const uint64_t bytes = unfolded_size(signal, encoded);
  if (bytes <= piece_bytes_max || items <= 1) {
    parts.push_back({std::string(encoded), items});
    return;
  }
  const size_t items_max = std::max<size_t>(1, items * piece_bytes_max / bytes);
  for (const otlp::Part& part : otlp::split(signal, encoded, items_max)) {
    cut_resource(signal, part.encoded, part.items, parts);
  }
}

}  // namespace

Pieces cut_to_unfolded_size(otlp::Signal signal, std::string_view encoded) {
  Pieces pieces;
  uint64_t open_bytes = piece_bytes_max;  // The unfolded size of the last piece.
  for (ProtobufReader fields(encoded); fields.next();) {
    const std::string_view resource = fields.whole_field();  // A message with only this one.
    const uint64_t bytes = unfolded_size(signal, resource);
    const size_t items = otlp::count_items(signal, resource);
    if (items == 0) continue;
    if (bytes > resource_bytes_max) {
      pieces.refused += items;
    } else if (bytes > piece_bytes_max) {
      cut_resource(signal, resource, items, pieces.parts);
      open_bytes = piece_bytes_max;
    } else {
      if (open_bytes + bytes > piece_bytes_max) {
        pieces.parts.emplace_back();
        open_bytes = 0;
      }
      pieces.parts.back().encoded += resource;
      pieces.parts.back().items += items;
      open_bytes += bytes;
    }
  }
  return pieces;
}

Task<std::optional<Refusal>> PiecewiseSender::send(ExportRequest request, StopToken stop) {
  const bool is_concerned = std::ranges::find(signals_, request.signal) != signals_.end();
  if (!is_concerned || unfolded_size(request.signal, request.encoded) <= piece_bytes_max) {
    co_return co_await sender_->send(request, stop);
  }
  const Pieces pieces = cut_to_unfolded_size(request.signal, request.encoded);
  LeftOut& left_out = *request.left_out;
  while (left_out.done_pieces < pieces.parts.size()) {
    const otlp::Part& piece = pieces.parts[left_out.done_pieces];
    ExportRequest part = request;
    part.encoded = piece.encoded;
    part.items = piece.items;
    part.memory = nullptr;
    const auto refusal = co_await sender_->send(part, stop);
    if (refusal && !refusal->is_permanent) co_return refusal;
    if (refusal) {
      left_out.items += piece.items;
      left_out.why = *refusal;
      left_out.has_refused_parts = true;
    }
    ++left_out.done_pieces;
    *request.parts_sent = 0;
    left_out.done_parts.clear();
  }
  left_out.add(pieces.refused, "their resource is too large to be sent with each of them");
  co_return std::nullopt;
}

}  // namespace alloy::otelcol

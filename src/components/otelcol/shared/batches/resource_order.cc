#include "components/otelcol/shared/batches/resource_order.h"

#include <algorithm>
#include <utility>
#include <vector>
#include <xxhash.h>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/protobuf.h"

namespace alloy::otelcol {
namespace {

// The field of ResourceSpans, ResourceMetrics and ResourceLogs that has the resource.
constexpr uint32_t resource_field = 1;

std::string_view resource_in(std::string_view telemetry) {
  for (ProtobufReader fields(telemetry); fields.next();) {
    if (fields.field() == resource_field) return fields.bytes();
  }
  return {};
}

struct ResourceBytesHash {
  size_t operator()(std::string_view bytes) const {
    return XXH3_64bits(bytes.data(), bytes.size());
  }
};

struct Piece {
  size_t resource;  // Resources are numbered by first occurrence.
  std::string_view bytes;
};

}  // namespace

net::Pieces with_resources_together(std::string_view encoded) {
  std::vector<Piece> pieces;
  boost::unordered_flat_map<std::string_view, size_t, ResourceBytesHash> resources;
  ProtobufReader fields(encoded);
  while (fields.next()) {
    const auto [known, is_new] =
        resources.try_emplace(resource_in(fields.bytes()), resources.size());
    pieces.push_back({known->second, fields.whole_field()});
  }
  if (fields.is_broken() || std::ranges::is_sorted(pieces, {}, &Piece::resource)) return encoded;
  std::ranges::sort(pieces, {}, [](const Piece& piece) {
    return std::pair(piece.resource, piece.bytes.data());  // The address keeps the sort stable.
  });
  net::Pieces ordered;
  std::string_view run;  // A run of pieces that are adjacent in memory.
  for (const auto& [resource, bytes] : pieces) {
    if (run.data() + run.size() == bytes.data()) {
      run = {run.data(), run.size() + bytes.size()};
    } else {
      ordered.add(std::exchange(run, bytes));
    }
  }
  ordered.add(run);
  return ordered;
}

}  // namespace alloy::otelcol

#include "components/prometheus/remote_write/series_hashes.h"

#include "base/protobuf.h"
#include "components/prometheus/remote_write/encoding/request_reader.h"
#include "queue/record.h"

namespace alloy::prometheus::remote_write {
namespace {

// We write the labels of a series first, sorted, and each in only one way.
std::vector<uint64_t> hashes_of_v1(std::string_view request) {
  std::vector<uint64_t> hashes;
  ProtobufReader all(request);
  while (all.next()) {
    if (all.field() == metadata_1_field) continue;
    size_t size = 0;
    for (ProtobufReader fields(all.bytes()); fields.next() && fields.field() == 1;)
      size += fields.whole_field().size();
    hashes.push_back(queue::checksum(all.bytes().substr(0, size)));
  }
  if (all.is_broken()) return {};
  return hashes;
}

// Symbol numbers differ from request to request, so the texts of the symbols are hashed.
std::vector<uint64_t> hashes_of_v2(std::string_view request) {
  constexpr uint32_t symbols_field = 4;
  constexpr uint32_t timeseries_field = 5;
  std::vector<uint64_t> symbols;
  std::vector<std::string_view> series;
  ProtobufReader all(request);
  while (all.next()) {
    if (all.field() == symbols_field) symbols.push_back(queue::checksum(all.bytes()));
    if (all.field() == timeseries_field) series.push_back(all.bytes());
  }
  if (all.is_broken()) return {};
  std::vector<uint64_t> hashes;
  for (const std::string_view one : series) {
    uint64_t& hash = hashes.emplace_back();
    for (ProtobufReader fields(one); fields.next();) {
      if (fields.field() != 1) continue;
      for (ProtobufReader references(fields.bytes()); !references.at_end();) {
        const uint64_t symbol = references.varint();
        if (symbol >= symbols.size()) return {};
        hash = hash * 0x9e3779b97f4a7c15 + symbols[symbol];
      }
    }
  }
  return hashes;
}

}  // namespace

std::vector<uint64_t> series_hashes(std::string_view compressed, Protocol protocol,
                                    std::string& scratch) {
  if (!unpack_into(compressed, scratch)) return {};
  return protocol == Protocol::v2 ? hashes_of_v2(scratch) : hashes_of_v1(scratch);
}

}  // namespace alloy::prometheus::remote_write

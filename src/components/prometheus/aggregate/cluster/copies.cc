#include "components/prometheus/aggregate/cluster/copies.h"

#include <algorithm>

#include "base/protobuf.h"
#include "components/prometheus/aggregate/records.h"

namespace alloy::prometheus::aggregate {
namespace {

// This size limit is enough for the default of max_series.
constexpr size_t copied_bytes_max = 256 << 20;

}  // namespace

Result<CopyPart> CopyPart::decode(std::string_view message) {
  ProtobufReader in(message);
  CopyPart part{.owner = std::string(in.take(in.varint()))};
  for (int64_t* number : {&part.life, &part.written_ms, &part.expires_ms})
    *number = static_cast<int64_t>(in.varint());
  part.records = in.take(in.varint());
  if (!in.at_end()) part.ring_key = in.varint();
  if (in.is_broken()) return fail("a copy of totals is malformed", ErrorKind::invalid);
  TRY(read_records(part.records, [](const Record&, std::string_view) {}));
  return part;
}

std::string CopyPart::encode() const {
  std::string message;
  protobuf::append_varint(message, owner.size());
  message += owner;
  for (const int64_t number : {life, written_ms, expires_ms})
    protobuf::append_varint(message, static_cast<uint64_t>(number));
  protobuf::append_varint(message, records.size());
  message += records;
  protobuf::append_varint(message, ring_key);
  return message;
}

void Copies::take(CopyPart part, int64_t now_ms, std::vector<std::string>& released) {
  const bool fits = has_room_for(part);
  if (auto known = copies_.extract(part.owner)) {
    CopyPart& copy = known.mapped();
    // A part that is older than the copy means reordering or a clock change, so neither is trusted.
    if (part.written_ms < copy.written_ms && part.expires_ms != 0) return;
    if (part.life != copy.life) {
      if (now_ms < copy.expires_ms) released.push_back(std::move(copy.records));
    } else if (part.expires_ms == 0 || part.written_ms == copy.written_ms) {
      copy.records += part.records;
      part = std::move(copy);
    }
  }
  if (part.expires_ms == 0 || part.written_ms < dropped_ms_ || !fits) return;
  CopyPart& place = copies_[part.owner];
  place = std::move(part);
}

void Copies::extend(const CopyPart& part) {
  const auto known = copies_.find(part.owner);
  if (known == copies_.end() || known->second.life != part.life ||
      known->second.written_ms != part.written_ms || !has_room_for(part))
    return;
  known->second.records += part.records;
  owners_.clear();  // The other node may not have known of a new member.
}

bool Copies::has_room_for(const CopyPart& part) const {
  size_t bytes = part.records.size();
  for (const auto& [owner, copy] : copies_) bytes += copy.records.size();
  return bytes <= copied_bytes_max;
}

void Copies::follow(const Owners& owners, int64_t now_ms, std::vector<std::string>& released) {
  std::erase_if(copies_, [&](const auto& entry) {
    if (now_ms >= entry.second.expires_ms) return true;
    if (std::ranges::binary_search(owners.names(), entry.first)) return false;
    released.push_back(entry.second.records);
    return true;
  });
  if (std::ranges::includes(std::exchange(owners_, owners.names()), owners.names())) return;
  // A new member takes over some totals without updating their backup copies, so those are dropped.
  for (auto& [node, copy] : copies_) {
    std::string kept;
    const auto read = read_records(copy.records, [&](const Record& record, std::string_view bytes) {
      const std::string* owner = owners.other_owner(record.head.owner_key);
      if (owner != nullptr && *owner == copy.owner) kept += bytes;
    });
    copy.records = read ? std::move(kept) : std::string();
  }
}

void Copies::drop_all(int64_t now_ms) {
  copies_.clear();
  dropped_ms_ = now_ms;
}

}  // namespace alloy::prometheus::aggregate

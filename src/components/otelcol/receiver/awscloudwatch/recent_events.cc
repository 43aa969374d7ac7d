#include "components/otelcol/receiver/awscloudwatch/recent_events.h"

#include <filesystem>

#include "base/file.h"
#include "base/protobuf.h"
#include "base/system/private_storage.h"

namespace alloy::otelcol::receiver_awscloudwatch {
namespace {

// The file has these fields in this order, the last two once per event.
enum RecentField : uint8_t { selection_field = 1, since_field, hash_field, time_field };

std::string recent_path(const std::string& folder) { return folder + "/recent_events"; }

}  // namespace

Result<> RecentEvents::leave(const std::string& folder, const BySelection& all) {
  if (all.empty()) return {};
  std::string bytes;
  for (const auto& [selection, recent] : all) {
    protobuf::append_bytes_field(bytes, selection_field, selection);
    if (recent.since_) protobuf::append_varint_field(bytes, since_field, *recent.since_);
    for (const auto& [event, time] : recent.times_) {
      protobuf::append_varint_field(bytes, hash_field, event);
      protobuf::append_varint_field(bytes, time_field, time);
    }
  }
  TRY(make_private_folder(folder));
  return replace_private_file(recent_path(folder), bytes);
}

RecentEvents::BySelection RecentEvents::take(const std::string& folder) {
  const std::string bytes = read_file(recent_path(folder), file_bytes_max).value_or("");
  std::error_code ignored;
  std::filesystem::remove(recent_path(folder), ignored);
  BySelection all;
  RecentEvents* recent = nullptr;
  ProtobufReader fields(bytes);
  for (size_t event = 0; fields.next();) {
    if (fields.field() == selection_field) recent = &all[std::string(fields.bytes())];
    if (recent == nullptr) break;
    if (fields.field() == since_field) recent->since_ = static_cast<int64_t>(fields.number());
    if (fields.field() == hash_field) event = fields.number();
    if (fields.field() == time_field) recent->times_[event] = static_cast<int64_t>(fields.number());
  }
  return fields.is_broken() ? BySelection() : all;
}

}  // namespace alloy::otelcol::receiver_awscloudwatch

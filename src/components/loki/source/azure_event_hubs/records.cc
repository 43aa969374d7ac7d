#include "components/loki/source/azure_event_hubs/records.h"

#include <utility>

#include "base/time/time_layout.h"
#include "components/shared/kafka/azure_records.h"
#include "text/json_document.h"

namespace alloy::loki::source_azure_event_hubs {
namespace {

std::optional<ResourceLog> parse_log(std::string_view text) {
  static const TimeLayout layout("2006-01-02T15:04:05Z07:00");
  const auto document = JsonDocument::parse(text);
  if (!document || !document->root().is_object()) return std::nullopt;
  const JsonNode root = document->root();
  const std::string_view time = root["time"].text();
  const std::string_view time_stamp = root["timeStamp"].text();
  const std::string_view category = root["category"].text();
  const bool is_complete = (!time.empty() || !time_stamp.empty()) && !category.empty() &&
                           !root["resourceId"].text().empty() &&
                           !root["operationName"].text().empty();
  if (!document->check() || !is_complete) return std::nullopt;
  ResourceLog log{.category = std::string(category)};
  if (const auto parsed = layout.parse(time.empty() ? time_stamp : time))
    log.timestamp_ns = parsed->unix_nanoseconds();
  return log;
}

}  // namespace

Result<std::vector<Record>> parse_records(std::string_view message) {
  TRY(auto texts, kafka::split_azure_records(message));
  if (texts.empty()) return fail("records are empty", ErrorKind::invalid);
  std::vector<Record> records;
  for (std::string& text : texts) {
    auto log = parse_log(text);
    records.push_back({.text = std::move(text), .log = std::move(log)});
  }
  return records;
}

}  // namespace alloy::loki::source_azure_event_hubs

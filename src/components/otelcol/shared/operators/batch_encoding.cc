#include "components/otelcol/shared/operators/batch_encoding.h"

#include <algorithm>
#include <map>

#include "signals/otlp/byte_writer.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::operators {
namespace {

// The records of one resource and scope.
struct ScopeRecords {
  std::vector<const Entry*> entries;
  size_t bytes_expected = 0;
};

// Neighbours mostly come from one file and share the texts of its resource. Equal resources may
// still be missed here.
bool has_scope_of(const Entry& entry, const Entry& other) {
  const auto is_same = [](std::string_view a, std::string_view b) {
    return a.size() == b.size() && (a.data() == b.data() || a == b);
  };
  const auto is_same_pair = [&](const otlp::KeyValue& a, const otlp::KeyValue& b) {
    return a.value.is(AnyKind::text) && b.value.is(AnyKind::text) && is_same(a.key, b.key) &&
           is_same(a.value.as_text(), b.value.as_text());
  };
  return entry.scope_name == other.scope_name &&
         std::ranges::equal(entry.resource, other.resource, is_same_pair);
}

// A good guess saves copies: the output doesn't grow, and no message moves to fit its length.
size_t record_bytes_expected(const Entry& entry) {
  constexpr size_t usual_field_bytes = 40;
  const size_t body_bytes = entry.body.is(AnyKind::text) ? entry.body.as_text().size() : 0;
  return body_bytes + body_bytes / 8 + usual_field_bytes * (entry.attributes.size() + 1);
}

std::vector<ScopeRecords> group_by_scope(std::span<const Entry> entries) {
  std::vector<ScopeRecords> groups;
  std::map<std::string, size_t> places;  // Keyed by resource and scope.
  std::string key;
  size_t place = 0;
  for (const Entry& entry : entries) {
    if (groups.empty() || !has_scope_of(entry, *groups[place].entries.back())) {
      key.clear();
      for (const otlp::KeyValue& each : entry.resource) otlp::encode_key_value(each, key);
      (key += '\0') += entry.scope_name;
      place = places.try_emplace(key, groups.size()).first->second;
      if (place == groups.size()) groups.emplace_back();
    }
    groups[place].entries.push_back(&entry);
    groups[place].bytes_expected += record_bytes_expected(entry);
  }
  return groups;
}

otlp::LogRecord log_record_of(const Entry& entry) {
  return {.time_unix_nano = entry.time_ns,
          .severity_number = entry.severity,
          .severity_text = entry.severity_text,
          .body = entry.body,
          .attributes = entry.attributes,
          .flags = entry.flags,
          .trace_id = entry.trace_id,
          .span_id = entry.span_id,
          .observed_time_unix_nano = entry.observed_ns};
}

void write_resource_logs(const ScopeRecords& group, otlp::ByteWriter& out) {
  // ResourceLogs and ScopeLogs both have a description of themselves, and a list.
  constexpr uint32_t description_field = 1;
  constexpr uint32_t list_field = 2;
  const auto write = [&]<class Message>(uint32_t field, size_t bytes, const Message& message) {
    out.message_field(field, bytes, [&] { otlp::Codec<Message>::encode(message, out); });
  };
  const Entry& first = *group.entries.front();
  if (!first.resource.empty())
    write(description_field, 0, otlp::Resource{.attributes = first.resource});
  out.message_field(list_field, group.bytes_expected, [&] {
    if (!first.scope_name.empty())
      write(description_field, 0, otlp::Scope{.name = first.scope_name});
    for (const Entry* entry : group.entries)
      write(list_field, record_bytes_expected(*entry), log_record_of(*entry));
  });
}

}  // namespace

otlp::Part encode(const Batch& batch) {
  constexpr uint32_t resource_logs_field = 1;
  const std::vector<ScopeRecords> groups = group_by_scope(batch.entries);
  size_t bytes_expected = 0;
  for (const ScopeRecords& group : groups) bytes_expected += group.bytes_expected;
  otlp::Part part;
  part.items = batch.entries.size();
  // A text that grows step by step would take twice the memory of a very long line.
  part.encoded.reserve(bytes_expected);
  {
    otlp::ByteWriter out(part.encoded);
    for (const ScopeRecords& group : groups)
      out.message_field(resource_logs_field, group.bytes_expected,
                        [&] { write_resource_logs(group, out); });
  }
  return part;
}

}  // namespace alloy::otelcol::operators

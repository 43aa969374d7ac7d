#include "components/shared/incoming/request_weight.h"

#include "base/protobuf.h"
#include "signals/otlp/request_budget.h"

namespace alloy::incoming {
namespace {

// Shorter texts aren't weighed: even if they consist of empty records, they take a few megabytes.
constexpr size_t weighed_bytes_min = 64 << 10;
// These are the estimated bytes per parsed object in a list, per line, and per other value.
constexpr uint64_t parsed_record_bytes = 128;
constexpr uint64_t parsed_line_bytes = 64;
constexpr uint64_t parsed_value_bytes = 24;
// A parser may allocate a record for any list element before it finds that it isn't an object.
constexpr uint64_t parsed_element_bytes = 40;

otlp::RequestBudget budget_for(uint64_t bytes, uint64_t sent_bytes) {
  constexpr uint64_t packing_ratio_usual = 32;
  return otlp::RequestBudget(std::min(bytes, sent_bytes * packing_ratio_usual));
}

// Returns the position of the quote that ends a string, whose content begins at `begin`.
size_t find_closing_quote(std::string_view text, size_t begin) {
  for (size_t at = begin; (at = text.find('"', at)) != std::string_view::npos; ++at) {
    size_t before = at;
    while (before > begin && text[before - 1] == '\\') --before;
    if ((at - before) % 2 == 0) return at;
  }
  return text.size();
}

size_t count_line_ends(std::string_view text) {
  size_t count = 0;
  for (size_t at = 0; (at = text.find('\n', at)) != std::string_view::npos; ++at) ++count;
  return count;
}

// Weighing takes as long as parsing, so batches of the usual size are not weighed.
constexpr size_t weighed_protobuf_bytes_min = 2 << 20;
constexpr uint64_t parsed_message_bytes = 96;
constexpr int weighed_depth_max = 8;

// Returns the number of messages, including this one. Unparsable bytes count as a string, but the
// messages before the error still count, because a parser would have allocated them.
size_t count_messages(std::string_view bytes, int depth) {
  size_t count = 0;
  ProtobufReader fields(bytes);
  while (fields.next())
    if (fields.is_bytes() && depth < weighed_depth_max)
      count += count_messages(fields.bytes(), depth + 1);
  return fields.is_broken() ? count : count + 1;
}

}  // namespace

Result<uint64_t> weigh_protobuf(std::string_view message, uint64_t sent_bytes) {
  if (message.size() < weighed_protobuf_bytes_min) return 0;
  const uint64_t weight = count_messages(message, 0) * parsed_message_bytes;
  otlp::RequestBudget budget = budget_for(message.size(), sent_bytes);
  if (!budget.add_bytes(weight)) return fail(budget.check().error().message(), ErrorKind::full);
  return weight;
}

Result<uint64_t> weigh_text(std::string_view text, uint64_t sent_bytes) {
  if (text.size() < weighed_bytes_min) return 0;
  size_t records = 0;
  size_t values = 0;
  size_t elements = 0;
  int64_t open_lists = 0;
  bool is_element = false;  // Only a plain value has come since the last comma.
  bool is_member = false;   // The next value follows a colon.
  const char* const bytes = text.data();
  for (size_t at = 0, size = text.size(); at < size; ++at) {
    const char c = bytes[at];
    if (c == '"') at = find_closing_quote(text, at + 1);
    if (c == '{' && !is_member) ++records;
    if (c == ',' || c == '[' || c == '{') ++values;
    open_lists += (c == '[') - (c == ']');
    if (c == ',' && is_element && open_lists > 0) ++elements;
    if (c == ',' || c == ':' || c == '{' || c == ']') is_element = c == ',';
    if (c > ' ') is_member = c == ':';
  }
  const uint64_t others = values * parsed_value_bytes + elements * parsed_element_bytes +
                          count_line_ends(text) * parsed_line_bytes;
  otlp::RequestBudget budget = budget_for(text.size(), sent_bytes);
  if (!budget.add_items(records) || !budget.add_bytes(others))
    return fail(budget.check().error().message(), ErrorKind::full);
  return records * parsed_record_bytes + others;
}

}  // namespace alloy::incoming

#include "ottl/find_used_fields.h"

#include <algorithm>

#include "ottl/function.h"

namespace alloy::ottl {
namespace {

using otlp::LogRecord;
using otlp::Span;
using otlp::UsedFields;

// The field that the first segment of a path stands for. Paths that aren't here use everything.
struct FieldOfPath {
  std::string_view name;
  void (*add)(UsedFields& used);
};
template <auto member>
constexpr auto use = [](UsedFields& used) { used.add(member); };

constexpr FieldOfPath fields_of_span[] = {
    {"trace_id", use<&Span::trace_id>},
    {"span_id", use<&Span::span_id>},
    {"parent_span_id", use<&Span::parent_span_id>},
    {"trace_state", use<&Span::trace_state>},
    {"name", use<&Span::name>},
    {"kind", use<&Span::kind>},
    {"start_time", use<&Span::start_time_unix_nano>},
    {"start_time_unix_nano", use<&Span::start_time_unix_nano>},
    {"end_time", use<&Span::end_time_unix_nano>},
    {"end_time_unix_nano", use<&Span::end_time_unix_nano>},
    {"attributes", use<&Span::attributes>},
    {"dropped_attributes_count", use<&Span::dropped_attributes_count>},
    {"dropped_events_count", use<&Span::dropped_events_count>},
    {"dropped_links_count", use<&Span::dropped_links_count>},
    {"status", use<&Span::status>},
    {"flags", use<&Span::flags>}};

constexpr FieldOfPath fields_of_log[] = {
    {"time", use<&LogRecord::time_unix_nano>},
    {"time_unix_nano", use<&LogRecord::time_unix_nano>},
    {"observed_time", use<&LogRecord::observed_time_unix_nano>},
    {"observed_time_unix_nano", use<&LogRecord::observed_time_unix_nano>},
    {"severity_number", use<&LogRecord::severity_number>},
    {"severity_text", use<&LogRecord::severity_text>},
    {"body", use<&LogRecord::body>},
    {"attributes", use<&LogRecord::attributes>},
    {"dropped_attributes_count", use<&LogRecord::dropped_attributes_count>},
    {"flags", use<&LogRecord::flags>},
    {"trace_id", use<&LogRecord::trace_id>},
    {"span_id", use<&LogRecord::span_id>},
    {"event_name", use<&LogRecord::event_name>}};

class Search {
 public:
  explicit Search(Level level) : level_(level) {}

  void add(const Node& node) {
    if (node.kind == Node::Kind::path) {
      add_path(node, key_of(node));
    } else if (node.kind == Node::Kind::call) {
      add_call(node);
    } else {
      for (const Node& child : node.children) add(child);
    }
  }
  std::optional<UsedFields> result() const {
    return are_all_used_ ? std::nullopt : std::optional(used_);
  }

 private:
  // Returns the attribute key of a path, or null unless that is a string literal.
  static const std::string* key_of(const Node& path) {
    const bool has_key = !path.children.empty() && path.children[0].kind == Node::Kind::text;
    return has_key ? &path.children[0].text : nullptr;
  }

  void add_path(const Node& path, const std::string* key) {
    for (const Node& child : path.children) add(child);
    const auto named = level_named(path.names[0]);
    const bool names_level = named && path.names.size() > 1 && is_within(level_, *named);
    const std::string& name = path.names[names_level ? 1 : 0];
    if (name == "cache" || path.names[0] == "otelcol") return;
    // Resources and scopes are decoded whole, and note their own changes.
    if (names_level && *named != level_) return;
    if (key != nullptr && name == "attributes") {
      if (level_ == Level::span) return used_.add_attribute(&Span::attributes, *key);
      if (level_ == Level::log) return used_.add_attribute(&LogRecord::attributes, *key);
    }
    const auto fields = level_ == Level::span  ? std::span<const FieldOfPath>(fields_of_span)
                        : level_ == Level::log ? std::span<const FieldOfPath>(fields_of_log)
                                               : std::span<const FieldOfPath>();
    const auto field = std::ranges::find(fields, name, &FieldOfPath::name);
    if (field == fields.end()) {
      are_all_used_ = true;
    } else {
      field->add(used_);
    }
  }

  void add_call(const Node& call) {
    for (const Node& key : call.keys) add(key);
    const Function* function = find_function(call.text, level_, Dialect::statements);
    if (function == nullptr) function = find_function(call.text, level_, Dialect::conditions);
    if (function != nullptr && function->name == "IsRootSpan") {
      return used_.add(&Span::parent_span_id);
    }
    // A function that is limited to some contexts reads the item directly, so it may use any field.
    are_all_used_ |= function == nullptr || function->levels != every_level;
    if (are_all_used_) return;
    size_t next = 0;
    // An editor changes its first argument, unless the arguments are passed by name.
    if (function->is_editor() && call.children[0].kind == Node::Kind::path) {
      const Node& target = call.children[0];
      const std::string* key = key_of(target);
      const bool is_deletion = function->name == "delete_key" && target.children.empty() &&
                               call.children[1].kind == Node::Kind::text;
      if (is_deletion) key = &call.children[1].text;
      add_path(target, key);
      next = 1;
    }
    for (; next < call.children.size(); ++next) add(call.children[next]);
  }

  const Level level_;
  UsedFields used_;
  bool are_all_used_ = false;
};

}  // namespace

std::optional<UsedFields> find_used_fields(Level level, std::span<const Statement> statements,
                                           std::span<const Node> conditions) {
  if (level != Level::span && level != Level::log) return std::nullopt;
  Search search(level);
  for (const Statement& statement : statements) {
    search.add(statement.editor);
    if (statement.has_condition) search.add(statement.condition);
  }
  for (const Node& condition : conditions) search.add(condition);
  return search.result();
}

}  // namespace alloy::ottl

// A log record on its way through the operators of filelog, syslog and tcplog, and its fields as
// configurations name them: body, attributes.a.b, resource["x.y"].
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "components/shared/line_holds.h"
#include "signals/otlp/any_value.h"

namespace alloy::otelcol::operators {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Attributes;

// A log record. Its texts lie in its batch's scratch memory, and copies share maps and arrays.
struct Entry {
  AnyValue body;
  Attributes attributes;
  Attributes resource;
  uint64_t time_ns = 0;  // 0 if the time is unknown.
  uint64_t observed_ns = 0;
  uint32_t severity = 0;
  std::string_view severity_text;
  std::string_view trace_id;
  std::string_view span_id;
  uint32_t flags = 0;
  std::string_view scope_name;
  uint64_t file = 0;  // The hash of the source file's path, or 0.
  LineOrigin origin;  // Only valid while the entry passes through the operators.
};

// Returns a deep copy of the entry, including its texts, in `scratch`.
Entry keep_entry(const Entry& entry, Scratch& scratch);

// Whether a field may be all attributes, or the whole resource. The whole body is always possible.
enum class FieldRoots : uint8_t { only_body, any };

class Field {
 public:
  static Result<Field> parse(std::string_view text, FieldRoots roots = FieldRoots::only_body);
  static Field body() { return {Root::body, {}}; }
  static Field attribute(std::string key) { return {Root::attributes, {std::move(key)}}; }
  static Field attributes() { return {Root::attributes, {}}; }
  static Field resource(std::string key) { return {Root::resource, {std::move(key)}}; }

  // Returns the field's value, or null if it is missing. Maps and arrays are shared with the entry.
  const AnyValue* get(Entry& entry, Scratch& scratch) const;
  // Sets the field, creating parent maps. A map merges into an existing one; other values replace
  // it.
  Result<> set(Entry& entry, const AnyValue& value, Scratch& scratch) const;
  // Removes the field and returns whether it existed.
  bool remove(Entry& entry) const;
  // Fails if the value would be nested too deeply for set().
  Result<> check_depth(const otlp::AnyValue& value) const;

  bool is_body() const { return root_ == Root::body && keys_.empty(); }
  bool is_attributes() const { return root_ == Root::attributes && keys_.empty(); }
  // Returns the map that contains this field. The parent of the body is the body itself.
  Field parent() const;
  Field child(std::string_view key) const;
  const std::string& text() const { return text_; }

 private:
  enum class Root : uint8_t { body, attributes, resource };
  Field(Root root, std::vector<std::string> keys) : root_(root), keys_(std::move(keys)) {}
  // Returns the map that holds the path's last key. With `scratch`, missing maps are created.
  Attributes* map_of_last(Entry& entry, Scratch* scratch) const;

  Root root_;
  std::vector<std::string> keys_;
  std::string text_;
};

}  // namespace alloy::otelcol::operators

#include "schema/unsupported.h"

#include <algorithm>

#include <fmt/format.h>

#include "schema/find_field.h"

namespace alloy {
namespace {

class FieldCollector {
 public:
  std::vector<FieldAtPath> take() { return std::move(found_); }

  void collect(const Schema& schema, const std::string& prefix) {
    // A block can contain itself.
    if (std::ranges::find(open_, &schema) != open_.end()) return;
    open_.push_back(&schema);
    for (const Field& field : schema.fields) {
      if (field.kind == FieldKind::inlined) {
        collect(field.type->schema(), prefix);
      } else if (field.kind == FieldKind::one_of) {
        collect(field.type->element->schema(), fmt::format("{}{}.", prefix, field.name));
      } else if (field.kind != FieldKind::label) {
        add(field, prefix + std::string(field.name));
      }
    }
    open_.pop_back();
  }

 private:
  void add(const Field& field, const std::string& path) {
    found_.push_back({path, &field});
    if (field.support != Support::works) return;
    if (const Schema* inner = schema_inside(field)) collect(*inner, path + " > ");
  }

  std::vector<FieldAtPath> found_;
  std::vector<const Schema*> open_;
};

// Reasons are written as sentences, with or without the full stop.
std::string_view without_full_stop(std::string_view reason) {
  return reason.ends_with('.') ? reason.substr(0, reason.size() - 1) : reason;
}

}  // namespace

std::vector<FieldAtPath> fields_at_any_depth(const Schema& schema) {
  FieldCollector collector;
  collector.collect(schema, "");
  return collector.take();
}

std::string_view support_phrase(Support support) {
  if (support == Support::works) return "";
  return support == Support::ignored ? "has no effect" : "isn't supported";
}

std::string full_description(const Field& field) {
  std::string doc = fmt::format("{}{}", field.doc, field.is_ours ? " Not in Grafana Alloy." : "");
  if (field.support == Support::works) return doc;
  return fmt::format("{} **It {}:** {}.", doc, support_phrase(field.support),
                     without_full_stop(field.reason));
}

std::string unsupported_message(const Field& field, std::string_view name) {
  return fmt::format("\"{}\" {}: {}", name, support_phrase(field.support),
                     without_full_stop(field.reason));
}

}  // namespace alloy

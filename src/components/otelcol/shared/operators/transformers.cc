// Operators that change fields of one record.
#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/operators/expression_values.h"
#include "components/otelcol/shared/operators/operator_types.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "signals/otlp/configured_value.h"
#include "text/go_string.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::operators {
namespace {

std::unexpected<Error> refuse_missing(std::string_view what, const Field& field) {
  return fail(fmt::format("{}: field {} does not exist on entry", what, field.text()));
}

class Add final : public Transformer {
 public:
  Add(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "add", around),
        field_(settings.wanted_field("field", FieldRoots::any)) {
    const Value* value = settings.value("value");
    if (value == nullptr) return;
    const bool is_expression = value->is_string() && value->as_string().starts_with("EXPR(") &&
                               value->as_string().ends_with(')');
    if (!is_expression) {
      value_ = *value;
      return;
    }
    std::string_view text = value->as_string();
    text.remove_prefix(5);
    text.remove_suffix(1);
    auto compiled = Expression::compile(text);
    if (!compiled) {
      settings.refuse("failed to compile: " + compiled.error().message());
      return;
    }
    expression_ = *std::move(compiled);
  }

 private:
  Result<> transform(Entry& entry, Scratch& scratch) override {
    if (!expression_ && !value_) return fail("add: missing required field 'value'");
    if (!expression_)
      return field_.set(entry, otlp::copy_configured_value(*value_, scratch, otlp::Capsules::maps),
                        scratch);
    TRY(const AnyValue value, expression_->evaluate(entry, scratch));
    return field_.set(entry, value.deep_copy(scratch), scratch);
  }

  Field field_;
  std::optional<Value> value_;  // Without a value, every record fails, as in Grafana Alloy.
  std::optional<Expression> expression_;
};

enum class Transfer : uint8_t { copy, move };
template <Transfer transfer>
class Transferring final : public Transformer {
 public:
  Transferring(Settings& settings, const OperatorContext& around)
      : Transformer(settings, transfer == Transfer::copy ? "copy" : "move", around),
        from_(settings.wanted_field("from", FieldRoots::any)),
        to_(settings.wanted_field("to", FieldRoots::any)) {}

 private:
  Result<> transform(Entry& entry, Scratch& scratch) override {
    const AnyValue* found = from_.get(entry, scratch);
    if (found == nullptr) return refuse_missing(id(), from_);
    const AnyValue value = found->deep_copy(scratch);
    TRY(to_.check_depth(value));
    if (transfer == Transfer::move) from_.remove(entry);
    return to_.set(entry, value, scratch);
  }

  Field from_;
  Field to_;
};

class Remove final : public Transformer {
 public:
  Remove(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "remove", around),
        field_(settings.wanted_field("field", FieldRoots::any)) {}

 private:
  Result<> transform(Entry& entry, Scratch&) override {
    if (field_.remove(entry)) return {};
    return refuse_missing("remove", field_);
  }

  Field field_;
};

// Keeps the listed fields, and removes all others from the same body, attributes or resource.
class Retain final : public Transformer {
 public:
  Retain(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "retain", around) {
    for (const std::string& text : settings.texts("fields")) {
      auto field = Field::parse(text);
      if (!field) {
        settings.refuse(field.error().message());
        return;
      }
      keeps_body_ |= text.starts_with("body");
      keeps_attributes_ |= text.starts_with("attributes");
      keeps_resource_ |= text.starts_with("resource");
      fields_.push_back(*std::move(field));
    }
    if (fields_.empty()) settings.refuse("retain: 'fields' is empty");
  }

 private:
  Result<> transform(Entry& entry, Scratch& scratch) override {
    Entry kept = entry;
    if (keeps_body_) kept.body = {};
    if (keeps_attributes_) kept.attributes = {};
    if (keeps_resource_) kept.resource = {};
    for (const Field& field : fields_)
      if (const AnyValue* value = field.get(entry, scratch)) TRY(field.set(kept, *value, scratch));
    entry = kept;
    return {};
  }

  std::vector<Field> fields_;
  bool keeps_body_ = false;
  bool keeps_attributes_ = false;
  bool keeps_resource_ = false;
};

// Moves the members of a map into its parent map.
class Flatten final : public Transformer {
 public:
  Flatten(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "flatten", around), field_(settings.wanted_field("field")) {}

 private:
  Result<> transform(Entry& entry, Scratch& scratch) override {
    const AnyValue* found = field_.get(entry, scratch);
    if (found == nullptr) return refuse_missing("flatten", field_);
    if (!found->is(AnyKind::map))
      return fail(fmt::format("flatten: field {} is not a map", field_.text()));
    const AnyValue map = *found;
    field_.remove(entry);
    const Field parent = field_.parent();
    // Merging takes quadratic time, since each member is searched among the earlier ones.
    constexpr size_t merged_members_max = 1000;
    if (map.as_map().size() > merged_members_max) return parent.set(entry, map, scratch);
    for (const otlp::KeyValue& each : map.as_map())
      TRY(parent.child(each.key).set(entry, each.value, scratch));
    return {};
  }

  Field field_;
};

// Turns a list into a map by giving its elements the configured keys, in order.
class AssignKeys final : public Transformer {
 public:
  AssignKeys(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "assign_keys", around),
        field_(settings.wanted_field("field")),
        keys_(settings.texts("keys")) {
    if (keys_.empty()) settings.refuse("assign_keys missing required field keys");
  }

 private:
  Result<> transform(Entry& entry, Scratch& scratch) override {
    const AnyValue* found = field_.get(entry, scratch);
    if (found == nullptr) return refuse_missing("assign_keys", field_);
    if (!found->is(AnyKind::array)) return fail("assign_keys: the field is no list");
    if (found->as_array().size() != keys_.size()) {
      return fail(fmt::format("assign_keys: {} keys for {} values", keys_.size(),
                              found->as_array().size()));
    }
    const AnyValue made = AnyValue::map(scratch);
    for (size_t i = 0; i < keys_.size(); ++i)
      put(scratch, made.as_map(), scratch.keep(std::string_view(keys_[i])), found->as_array()[i]);
    field_.remove(entry);
    return field_.set(entry, made, scratch);
  }

  Field field_;
  std::vector<std::string> keys_;
};

class RegexReplace final : public Transformer {
 public:
  RegexReplace(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "regex_replace", around),
        field_(settings.wanted_field("field")),
        replacement_(settings.text("replace_with")) {
    std::string pattern = settings.text("regex");
    const std::string name = settings.text("regex_name");
    if (pattern.empty() == name.empty()) {
      settings.refuse("either regex or regex_name must be set");
      return;
    }
    if (name == "ansi_control_sequences") {
      pattern = R"(\x1B\[[\x30-\x3F]*[\x20-\x2F]*[\x40-\x7E])";
    } else if (!name.empty()) {
      settings.refuse(fmt::format("regex_name {} is unknown", name));
      return;
    }
    auto created = SearchExpression::create(pattern);
    if (!created) {
      settings.refuse(created.error().message());
      return;
    }
    expression_ = *std::move(created);
  }

 private:
  Result<> transform(Entry& entry, Scratch& scratch) override {
    const AnyValue* found = field_.get(entry, scratch);
    if (found == nullptr) return {};
    if (!found->is(AnyKind::text))
      return fail(fmt::format("type {} cannot be handled", kind_name(*found)));
    const std::string changed = expression_->replace_all(found->as_text(), replacement_);
    return field_.set(entry, keep_text(scratch, changed), scratch);
  }

  Field field_;
  std::string replacement_;
  std::optional<SearchExpression> expression_;
};

// Takes quotes off, as Go's strconv.Unquote does.
class Unquote final : public Transformer {
 public:
  Unquote(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "unquote", around), field_(settings.wanted_field("field")) {}

 private:
  Result<> transform(Entry& entry, Scratch& scratch) override {
    const AnyValue* found = field_.get(entry, scratch);
    if (found == nullptr) return {};
    if (!found->is(AnyKind::text))
      return fail(fmt::format("type {} cannot be unquoted", kind_name(*found)));
    const auto unquoted = unquote_go(found->as_text());
    if (!unquoted) return fail("unquote: invalid syntax");
    return field_.set(entry, keep_text(scratch, *unquoted), scratch);
  }

  Field field_;
};

class SanitizeUtf8 final : public Transformer {
 public:
  SanitizeUtf8(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "sanitize_utf8", around),
        field_(settings.field("field", Field::body())) {}

 private:
  Result<> transform(Entry& entry, Scratch& scratch) override {
    const AnyValue* found = field_.get(entry, scratch);
    if (found == nullptr) return {};
    if (!found->is(AnyKind::text)) return fail("sanitize_utf8: the field is no text");
    if (is_utf8(found->as_text())) return {};
    std::string valid;
    bool was_valid = true;  // A run of invalid bytes becomes one replacement character.
    for (std::string_view rest = found->as_text(); !rest.empty();) {
      const std::string_view before = rest;
      const char32_t code_point = next_code_point(rest);
      const bool is_valid = is_utf8(before.substr(0, before.size() - rest.size()));
      if (is_valid || was_valid) append_utf8(valid, code_point);
      was_valid = is_valid;
    }
    return field_.set(entry, keep_text(scratch, valid), scratch);
  }

  Field field_;
};

class Noop final : public Transformer {
 public:
  Noop(Settings& settings, const OperatorContext& around) : Transformer(settings, "noop", around) {}

 private:
  Result<> transform(Entry&, Scratch&) override { return {}; }
};

constexpr OperatorType types_of_transformers[] = {
    {"add", make_of_type<Add>},
    {"assign_keys", make_of_type<AssignKeys>},
    {"copy", make_of_type<Transferring<Transfer::copy>>},
    {"move", make_of_type<Transferring<Transfer::move>>},
    {"remove", make_of_type<Remove>},
    {"retain", make_of_type<Retain>},
    {"flatten", make_of_type<Flatten>},
    {"regex_replace", make_of_type<RegexReplace>},
    {"unquote", make_of_type<Unquote>},
    {"sanitize_utf8", make_of_type<SanitizeUtf8>},
    {"noop", make_of_type<Noop>},
};

}  // namespace

std::span<const OperatorType> transformer_types() { return types_of_transformers; }

}  // namespace alloy::otelcol::operators

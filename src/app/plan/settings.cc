#include "app/plan/settings.h"

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "runtime/graph/blocks.h"
#include "runtime/sketch/unknown.h"
#include "runtime/sketch/value_text.h"
#include "schema/decode.h"
#include "schema/encode.h"
#include "schema/find_field.h"
#include "schema/hidden.h"
#include "syntax/dynamic_block.h"
#include "text/digest.h"

namespace alloy::app::plan {
namespace {

using runtime::as_unknown;
using runtime::Strings;
using runtime::text_of;
using syntax::AttributeStatement;
using syntax::BlockStatement;

// Writing a statement down costs about as much as this many steps of an evaluation.
constexpr uint64_t steps_per_statement = 50;
constexpr size_t shown_bytes_max = 300;

// Returns nothing if the attribute has its default. `schema` is null where none is known.
std::optional<Setting> setting_of(const Schema* schema, std::string_view name, const Value& value) {
  Setting setting{text_of(value, Strings::meaning), text_of(value, Strings::masked)};
  if (schema == nullptr || as_unknown(value)) return setting;
  const std::shared_ptr<void> object = schema->create();
  const FoundField found = find_field(*schema, object.get(), name);
  if (!found || found.field->kind != FieldKind::attribute) return setting;
  const MemberType& type = *found.field->type;
  const Value standard = encode_value(type, found.member());
  if (!decode_value(type, value, found.member())) return setting;
  const Value decoded = encode_value(type, found.member());
  if (found.field->presence == Presence::optional && equal(decoded, standard)) return std::nullopt;
  if (may_be_secret(*found.field)) return setting;
  // Durations are normalised, so that "60s" and "1m" compare equal.
  if (type.kind == MemberKind::duration) setting.meaning = text_of(decoded, Strings::shown);
  setting.shown = hide_url_secrets(text_of(shown_value(*found.field, value), Strings::shown));
  return setting;
}

// Writes the attributes of one block, and of the blocks in it, into its settings.
class Flattener {
 public:
  struct Place {
    std::string path;  // The path is empty or ends with a dot.
    const Schema* schema = nullptr;
    const runtime::BlockContext* context = nullptr;
  };

  Flattener(BlockSettings& block, EvaluationBudget& budget) : block_(block), budget_(budget) {}

  void add_body(syntax::Body body, const Place& place) {
    Counts counts;
    for (const syntax::Statement* statement : body) {
      if (!budget_.take_steps(steps_per_statement + place.path.size())) return;
      if (const auto* attribute = syntax::as<AttributeStatement>(*statement)) {
        const Value value = runtime::value_or_unknown(*attribute->value, *place.context);
        add(place.path + std::string(attribute->name.name),
            setting_of(place.schema, attribute->name.name, value));
      } else if (const auto& inner = static_cast<const BlockStatement&>(*statement);
                 syntax::is_dynamic(inner)) {
        add_dynamic(inner, place, counts);
      } else {
        add_block(inner, inner.label, place, counts);
      }
    }
  }

  void add(std::string path, std::optional<Setting> setting) {
    if (!setting) return;
    if (setting->shown.size() > shown_bytes_max)
      setting->shown =
          setting->shown.substr(0, setting->shown.rfind(' ', shown_bytes_max)) + " ...";
    block_.settings.insert_or_assign(std::move(path), *std::move(setting));
  }

 private:
  using Counts = std::map<std::string_view, size_t>;  // The number of blocks seen so far per field.

  void add_block(const BlockStatement& inner, std::string_view label, const Place& place,
                 Counts& counts) {
    const FoundField found =
        place.schema != nullptr ? find_field(*place.schema, nullptr, inner.name) : FoundField();
    const Field* const field = found.alternative != nullptr ? found.alternative : found.field;
    const bool is_shown = field != nullptr && field->secrecy == Secrecy::none;
    const size_t index = counts[found ? found.field->name : inner.name]++;
    std::string path = place.path + std::string(inner.name);
    if (index > 0 || (found && found.field->kind != FieldKind::block))
      path += fmt::format("[{}]", index);
    if (!label.empty()) path += fmt::format("[{}]", label);
    const size_t before = block_.settings.size();
    add_body(inner.body, {path + ".", is_shown ? schema_inside(*field) : nullptr, place.context});
    if (block_.settings.size() == before) add(path, Setting{"{}", "{}"});
  }

  void add_dynamic(const BlockStatement& written, const Place& place, Counts& counts) {
    const auto dynamic = syntax::DynamicBlock::read(written);
    if (!dynamic) return;
    const auto generate = [&](Value element) {
      const auto variables = std::make_shared<runtime::ModuleVariables>(place.context->scope);
      variables->set(std::string(dynamic->iterator), std::move(element));
      runtime::BlockContext inside = *place.context;
      inside.scope = variables;
      add_block(dynamic->generated,
                dynamic->label
                    ? text_of(runtime::value_or_unknown(*dynamic->label, inside), Strings::shown)
                    : "",
                {place.path, place.schema, &inside}, counts);
    };
    const auto element = [](Value key, Value value) {
      return Value::object(Object::sorted({{"key", std::move(key)}, {"value", std::move(value)}}));
    };
    const Value all = runtime::value_or_unknown(*dynamic->for_each, *place.context);
    if (as_unknown(all)) {
      add(fmt::format("{}{}[{}].for_each", place.path, dynamic->generated.name,
                      block_.settings.size()),
          setting_of(nullptr, "", all));
      generate(all);
    } else if (all.is_array()) {
      const Array& list = *all.as_array();
      for (size_t i = 0; i < list.size() && budget_.take_steps(steps_per_statement); ++i)
        generate(element(Value::unsigned_integer(i), list.at(i)));
    } else if (const ObjectPointer object = all.to_object()) {
      for (const auto& [key, value] : object->members())
        if (budget_.take_steps(steps_per_statement)) generate(element(Value::string(key), value));
    }
  }

  BlockSettings& block_;
  EvaluationBudget& budget_;
};

// The import of a component is the nearest one with its label. Its block has been added already.
std::optional<Setting> import_of(std::string_view global_id, std::string_view name,
                                 const Settings& all, EvaluationBudget& budget) {
  const std::string label = fmt::format(".{}", runtime::split_namespace(name).first);
  for (size_t slash = global_id.size(); slash != std::string::npos;) {
    slash = global_id.rfind('/', slash - 1);
    const std::string prefix = fmt::format("{}import.", global_id.substr(0, slash + 1));
    for (auto at = all.lower_bound(prefix);
         at != all.end() && at->first.starts_with(prefix) && budget.take_steps(1); ++at) {
      if (!at->first.ends_with(label)) continue;
      std::string meaning;
      for (const auto& [path, setting] : at->second.settings) meaning += path + setting.meaning;
      return Setting{budget.take_steps(meaning.size() / 64) ? sha256_hex(meaning) : "", at->first};
    }
  }
  return std::nullopt;
}

}  // namespace

void add_settings(const runtime::SketchedBlock& block, const FindSchema& find_schema,
                  Settings& all) {
  const runtime::BlockContext& context = block.context;
  const std::string_view name = context.block->name;
  BlockSettings& own = all[block.global_id] = {std::string(name), {}, block.has_hidden_components};
  Flattener flattener(own, *context.budget);
  if (as_unknown(block.enabled))
    flattener.add("lifecycle.enabled", setting_of(nullptr, "", block.enabled));
  if (const auto* items = runtime::find_attribute(context.block->body, "collection"))
    own.has_items_from_environment =
        runtime::uses_environment(runtime::value_or_unknown(*items, context));
  const bool is_imported =
      block.has_hidden_components && runtime::kind_of(name) != runtime::BlockKind::foreach;
  if (is_imported)
    flattener.add("(its module)", import_of(block.global_id, name, all, *context.budget));
  flattener.add_body(context.block->body,
                     {.schema = is_imported ? nullptr : find_schema(name), .context = &context});
}

}  // namespace alloy::app::plan

#include "app/plan/outline.h"

#include <fmt/format.h>

#include "app/plan/terms.h"
#include "base/contains.h"
#include "base/formats/url_credentials.h"
#include "runtime/graph/blocks.h"
#include "runtime/graph/model.h"
#include "schema/decode.h"
#include "schema/encode.h"
#include "schema/find_field.h"
#include "schema/hidden.h"
#include "syntax/dynamic_block.h"
#include "syntax/parser.h"
#include "text/digest.h"

namespace alloy::app::plan {
namespace {

using runtime::BlockKind;
using runtime::Model;
using runtime::ModelBlock;
using syntax::AttributeStatement;
using syntax::BlockStatement;

// Outlining a statement costs about as much as this many steps of an evaluation.
constexpr uint64_t steps_per_statement = 50;
constexpr int module_depth_max = 50;
constexpr size_t shown_bytes_max = 300;

// Tells whether strings that are given for the type may be secrets.
bool may_hold_secret(const MemberType& type) {
  if (type.element != nullptr && type.kind != MemberKind::custom)
    return may_hold_secret(*type.element);
  return type.kind == MemberKind::secret || type.kind == MemberKind::optional_secret ||
         type.kind == MemberKind::any || type.kind == MemberKind::structure;
}

// Returns nothing if the attribute has its default. `schema` is null where none is known.
std::optional<Setting> setting_of(const Schema* schema, std::string_view name, const Term& term) {
  if (!term.value) return Setting{term.meaning, term.masked};
  Setting setting{term.meaning, text_of(*term.value, Strings::masked)};
  if (schema == nullptr) return setting;
  const std::shared_ptr<void> object = schema->create();
  const FoundField found = find_field(*schema, object.get(), name);
  if (!found || found.field->kind != FieldKind::attribute) return setting;
  const MemberType& type = *found.field->type;
  const Value standard = encode_value(type, found.member());
  if (!decode_value(type, *term.value, found.member())) return setting;
  const Value decoded = encode_value(type, found.member());
  if (found.field->presence == Presence::optional && equal(decoded, standard)) return std::nullopt;
  if (may_hold_secret(type)) return setting;
  // "60s" and "1m" are the same.
  if (type.kind == MemberKind::duration) setting.meaning = text_of(decoded, Strings::shown);
  setting.shown = hide_url_secrets(text_of(shown_value(*found.field, *term.value), Strings::shown));
  return setting;
}

// Writes the attributes of one block, and of the blocks in it, into its settings.
class Flattener {
 public:
  struct Place {
    std::string path;  // Empty, or it ends with a dot.
    const Schema* schema = nullptr;
    Names* names = nullptr;
  };

  Flattener(OutlinedBlock& block, const syntax::File& file, EvaluationBudget& budget)
      : block_(block), file_(file), budget_(budget) {}

  void add_body(syntax::Body body, const Place& place) {
    Counts counts;
    for (const syntax::Statement* statement : body) {
      if (!budget_.take_steps(steps_per_statement + place.path.size())) return;
      if (const auto* attribute = syntax::as<AttributeStatement>(*statement)) {
        const Term term = place.names->term_of(*attribute->value, file_);
        add(place.path + std::string(attribute->name.name),
            setting_of(place.schema, attribute->name.name, term));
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
  using Counts = std::map<std::string_view, size_t>;  // How many blocks each field has had.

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
    add_body(inner.body, {path + ".", is_shown ? schema_inside(*field) : nullptr, place.names});
    if (block_.settings.size() == before) add(path, Setting{"{}", "{}"});
  }

  void add_dynamic(const BlockStatement& written, const Place& place, Counts& counts) {
    const auto dynamic = syntax::DynamicBlock::read(written);
    if (!dynamic) return;
    const auto generate = [&](Term element) {
      Names names(budget_, place.names);
      names.set(std::string(dynamic->iterator), std::move(element));
      const Term label = dynamic->label ? names.term_of(*dynamic->label, file_) : Term();
      add_block(dynamic->generated,
                label.value ? text_of(*label.value, Strings::shown) : label.masked,
                {place.path, place.schema, &names}, counts);
    };
    const auto element = [](Value key, Value value) {
      return Term::of(
          Value::object(Object::sorted({{"key", std::move(key)}, {"value", std::move(value)}})));
    };
    const Term all = place.names->term_of(*dynamic->for_each, file_);
    if (!all.value) {
      add(fmt::format("{}{}[{}].for_each", place.path, dynamic->generated.name,
                      block_.settings.size()),
          Setting{all.meaning, all.masked});
      generate(all);
    } else if (all.value->is_array()) {
      const Array& list = *all.value->as_array();
      for (size_t i = 0; i < list.size() && budget_.take_steps(steps_per_statement); ++i)
        generate(element(Value::unsigned_integer(i), list.at(i)));
    } else if (const ObjectPointer object = all.value->to_object()) {
      for (const auto& [key, value] : object->members())
        if (budget_.take_steps(steps_per_statement)) generate(element(Value::string(key), value));
    }
  }

  OutlinedBlock& block_;
  const syntax::File& file_;
  EvaluationBudget& budget_;
};

// One use of a module's text.
struct Instance {
  const Model* model = nullptr;
  std::string prefix;  // Of the ids: empty, or it ends with a slash.
  Names* names = nullptr;
  const Instance* outer = nullptr;  // It is an instance of the model around this one.
  int depth = 0;
};

class Outliner {
 public:
  Outliner(const FindSchema& find_schema, EvaluationBudget& budget)
      : find_schema_(find_schema), budget_(budget) {}

  Result<Outline> outline(const Model& root) {
    Names names(budget_, nullptr);
    add_module({.model = &root, .names = &names});
    if (budget_.is_spent()) return too_much_work(budget_.refusal());
    if (is_too_deep_) return too_much_work("its modules are nested too deeply");
    return std::move(outline_);
  }

 private:
  void add_module(const Instance& module) {
    using enum BlockKind;
    const std::vector<ModelBlock>& blocks = module.model->blocks;
    is_too_deep_ = is_too_deep_ || module.depth > module_depth_max;
    if (is_too_deep_ || !budget_.take_steps(steps_per_statement * (blocks.size() + 1))) return;
    for (const ModelBlock& block : blocks)
      if (block.kind == local) module.names->define(block.id, *block.local->value, *block.file);
    // The users of an import look at its settings.
    for (const ModelBlock& block : blocks)
      if (block.kind == import) add_block(block, module);
    // The effects of a block that only defines names show where these are used.
    constexpr std::array done = {import, declare, argument, locals, local};
    for (const ModelBlock& block : blocks)
      if (!contains(done, block.kind)) add_block(block, module);
  }

  void add_block(const ModelBlock& block, const Instance& module) {
    std::optional<Setting> condition;
    for (const syntax::Statement* inner : block.lifecycle) {
      const auto* enabled =
          runtime::find_attribute(static_cast<const BlockStatement*>(inner)->body, "enabled");
      if (enabled == nullptr) continue;
      const Term term = module.names->term_of(*enabled, *block.file);
      if (!term.value) condition = Setting{term.meaning, term.masked};
      if (term.value && equal(*term.value, Value::boolean(false))) return;
    }
    const std::string id = module.prefix + block.id;
    if (!budget_.take_steps(id.size())) return;
    OutlinedBlock& outlined = outline_[id];
    outlined.name = block.statement->name;
    Flattener flattener(outlined, *block.file, budget_);
    flattener.add("lifecycle.enabled", std::move(condition));
    const bool is_custom = block.kind == BlockKind::custom;
    if (is_custom) {
      const Model::Found definition = *module.model->definition_of(outlined.name);
      const Instance* around = &module;
      while (around->model != definition.module) around = around->outer;
      if (const auto& declared = definition.block->module)
        return add_instance(block, module, *declared, *around);
      const std::string import = around->prefix + definition.block->id;
      flattener.add("(its module)", Setting{meaning_of(import), import});
    }
    outlined.has_hidden_components = is_custom || block.kind == BlockKind::foreach;
    if (block.module != nullptr) {
      Names names(budget_, module.names);
      names.set(block.defined_name(), {});
      add_module({block.module.get(), id + "/*/", &names, &module, module.depth + 1});
    }
    flattener.add_body(block.body, {.schema = is_custom ? nullptr : find_schema_(outlined.name),
                                    .names = module.names});
  }

  void add_instance(const ModelBlock& caller, const Instance& of_caller, const Model& declared,
                    const Instance& around) {
    Names names(budget_, nullptr);
    for (const ModelBlock& argument : declared.blocks) {
      if (argument.kind != BlockKind::argument) continue;
      std::string name = argument.id + ".value";
      if (const auto* given = runtime::find_attribute(caller.body, argument.statement->label))
        names.set(std::move(name), of_caller.names->term_of(*given, *caller.file));
      else if (const auto* standard = runtime::find_attribute(argument.body, "default"))
        names.define(std::move(name), *standard, *argument.file);
      else
        names.set(std::move(name), Term::of(Value()));
    }
    add_module(
        {&declared, of_caller.prefix + caller.id + "/", &names, &around, of_caller.depth + 1});
  }

  std::string meaning_of(const std::string& id) {
    std::string all;
    for (const auto& [path, setting] : outline_[id].settings) all += path + setting.meaning;
    return budget_.take_steps(all.size() / 64) ? sha256_hex(all) : "";
  }

  const FindSchema& find_schema_;
  EvaluationBudget& budget_;
  bool is_too_deep_ = false;
  Outline outline_;
};

}  // namespace

std::unexpected<Error> too_much_work(std::string_view reason) {
  return fail(fmt::format("the configuration is too much work for a plan: {}", reason),
              ErrorKind::invalid);
}

Result<Outline> make_outline(const std::vector<syntax::SourcePointer>& sources,
                             const FindSchema& find_schema, EvaluationBudget& budget) {
  std::vector<syntax::FilePointer> files;  // Names point into them.
  for (const syntax::SourcePointer& source : sources) {
    const auto file = syntax::parse_file(source);
    if (!file) return std::unexpected(file.error().to_error());
    files.push_back(*file);
  }
  return Outliner(find_schema, budget).outline(*Model::of(runtime::statements_of(files)));
}

}  // namespace alloy::app::plan

#include "app/plan/outline.h"

#include <fmt/format.h>

#include "app/plan/terms.h"
#include "base/formats/url_credentials.h"
#include "runtime/graph/blocks.h"
#include "runtime/graph/structure.h"
#include "runtime/lifecycle.h"
#include "schema/decode.h"
#include "schema/encode.h"
#include "schema/find_field.h"
#include "schema/hidden.h"
#include "syntax/dynamic_block.h"
#include "syntax/parser.h"
#include "text/digest.h"

namespace alloy::app::plan {
namespace {

using runtime::SourcedStatement;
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

// A module as its text shows it.
struct WrittenModule {
  std::string prefix;  // Of the ids: empty, or it ends with a slash.
  Names* names = nullptr;
  const WrittenModule* outer = nullptr;  // Its declares and imports are visible too.
  int depth = 0;
  std::map<std::string_view, SourcedStatement> declares = {};
  std::map<std::string_view, std::string> imports = {};  // Their ids by their labels.
};

const BlockStatement& block_of(const SourcedStatement& statement) {
  return static_cast<const BlockStatement&>(*statement.statement);
}

class Outliner {
 public:
  Outliner(const FindSchema& find_schema, EvaluationBudget& budget)
      : find_schema_(find_schema), budget_(budget) {}

  Result<Outline> outline(std::vector<SourcedStatement> statements) {
    Names names(budget_, nullptr);
    add_module(std::move(statements), {.names = &names});
    if (budget_.is_spent()) return too_much_work(budget_.refusal());
    if (is_too_deep_) return too_much_work("its modules are nested too deeply");
    return std::move(outline_);
  }

 private:
  void add_module(std::vector<SourcedStatement> statements, WrittenModule module) {
    is_too_deep_ = is_too_deep_ || module.depth > module_depth_max;
    if (is_too_deep_ || !budget_.take_steps(steps_per_statement * (statements.size() + 1))) return;
    std::erase_if(statements, [&](const SourcedStatement& statement) {
      return statement.statement->kind != syntax::StatementKind::block ||
             add_definitions(statement, module);
    });
    // The users of an import look at its settings.
    std::ranges::partition(statements, [](const SourcedStatement& statement) {
      return block_of(statement).name.starts_with("import.");
    });
    for (const SourcedStatement& statement : statements) add_block(statement, module);
  }

  // Returns whether the block only defines names. Its effects then show where they are used.
  static bool add_definitions(const SourcedStatement& statement, WrittenModule& module) {
    const BlockStatement& block = block_of(statement);
    if (block.name.starts_with("import."))
      module.imports.emplace(block.label, module.prefix + runtime::block_id(block));
    if (block.name == "declare") module.declares.emplace(block.label, statement);
    if (block.name != runtime::locals_name)
      return block.name == "declare" || block.name == "argument";
    for (const syntax::Statement* inner : block.body) {
      if (const auto* local = syntax::as<AttributeStatement>(*inner))
        module.names->define(fmt::format("locals.{}", local->name.name), *local->value,
                             *statement.file);
    }
    return true;
  }

  void add_block(const SourcedStatement& statement, const WrittenModule& module) {
    const BlockStatement& block = block_of(statement);
    std::optional<Setting> condition;
    for (const syntax::Statement* inner : block.body) {
      if (!runtime::is_lifecycle(inner)) continue;
      const auto* enabled =
          runtime::find_attribute(static_cast<const BlockStatement*>(inner)->body, "enabled");
      if (enabled == nullptr) continue;
      const Term term = module.names->term_of(*enabled, *statement.file);
      if (!term.value) condition = Setting{term.meaning, term.masked};
      if (term.value && equal(*term.value, Value::boolean(false))) return;
    }
    const std::string id = module.prefix + runtime::block_id(block);
    if (!budget_.take_steps(id.size())) return;
    OutlinedBlock& outlined = outline_[id];
    outlined.name = block.name;
    Flattener flattener(outlined, *statement.file, budget_);
    flattener.add("lifecycle.enabled", std::move(condition));
    std::vector<const syntax::Statement*> body = runtime::without_lifecycle(block.body);
    const Schema* schema = find_schema_(block.name);
    const std::string_view space = block.name.substr(0, block.name.find('.'));
    for (const WrittenModule* around = &module; around != nullptr; around = around->outer) {
      if (const auto declare = around->declares.find(block.name); declare != around->declares.end())
        return add_instance(statement, module, declare->second, *around);
      const auto import = around->imports.find(space);
      if (import == around->imports.end() || space == block.name) continue;
      schema = nullptr;
      outlined.has_hidden_components = true;
      flattener.add("(its module)", Setting{meaning_of(import->second), import->second});
      break;
    }
    if (block.name == "foreach") {
      outlined.has_hidden_components = true;
      std::erase_if(body, [&](const syntax::Statement* inner) {
        const auto* templated = syntax::as<BlockStatement>(*inner);
        if (templated != nullptr) add_template(statement, *templated, module);
        return templated != nullptr;
      });
    }
    flattener.add_body(body, {.schema = schema, .names = module.names});
  }

  void add_instance(const SourcedStatement& caller, const WrittenModule& of_caller,
                    const SourcedStatement& declare, const WrittenModule& of_declare) {
    Names names(budget_, nullptr);
    for (const syntax::Statement* statement : block_of(declare).body) {
      const auto* argument = syntax::as<BlockStatement>(*statement);
      if (argument == nullptr || argument->name != "argument") continue;
      std::string name = fmt::format("argument.{}.value", argument->label);
      if (const auto* given = runtime::find_attribute(block_of(caller).body, argument->label))
        names.set(std::move(name), of_caller.names->term_of(*given, *caller.file));
      else if (const auto* standard = runtime::find_attribute(argument->body, "default"))
        names.define(std::move(name), *standard, *declare.file);
      else
        names.set(std::move(name), Term::of(Value()));
    }
    add_module(runtime::statements_of(block_of(declare).body, declare.file),
               {.prefix = of_caller.prefix + runtime::block_id(block_of(caller)) + "/",
                .names = &names,
                .outer = &of_declare,
                .depth = of_caller.depth + 1});
  }

  void add_template(const SourcedStatement& foreach, const BlockStatement& templated,
                    const WrittenModule& module) {
    Names names(budget_, module.names);
    if (const auto* variable = runtime::find_attribute(block_of(foreach).body, "var")) {
      const Term name = module.names->term_of(*variable, *foreach.file);
      if (name.value && name.value->is_string()) names.set(name.value->as_string(), {});
    }
    add_module(runtime::statements_of(templated.body, foreach.file),
               {.prefix = module.prefix + runtime::block_id(block_of(foreach)) + "/*/",
                .names = &names,
                .outer = &module,
                .depth = module.depth + 1});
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
  std::vector<SourcedStatement> statements;
  std::vector<syntax::FilePointer> files;  // Names point into them.
  for (const syntax::SourcePointer& source : sources) {
    const auto file = syntax::parse_file(source);
    if (!file) return std::unexpected(file.error().to_error());
    files.push_back(*file);
    for (const syntax::Statement* statement : (*file)->body())
      statements.push_back({statement, *file});
  }
  return Outliner(find_schema, budget).outline(std::move(statements));
}

}  // namespace alloy::app::plan

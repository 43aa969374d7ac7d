// Proposals for the statements of a body.
#include <algorithm>
#include <set>

#include "lsp/descriptions.h"
#include "lsp/program_blocks.h"
#include "lsp/proposals.h"
#include "runtime/graph/blocks.h"
#include "schema/find_field.h"
#include "schema/member_access.h"
#include "schema/reference.h"

namespace alloy::lsp {
namespace {

constexpr int first = 0;
constexpr int usual = 1;
// The first placeholder inside a block. The label has the one before it.
constexpr int first_place = 2;

// Returns the beginning of a value, with a placeholder for the cursor.
std::string value_snippet(const MemberType& type, int number) {
  switch (without_optional(type).value_type) {
    case ValueType::array:
      return fmt::format("[${}]", number);
    case ValueType::object:
      return fmt::format("{{${}}}", number);
    case ValueType::string:
      return fmt::format("\"${}\"", number);
    default:
      return fmt::format("${}", number);
  }
}

class StatementProposer {
 public:
  StatementProposer(const Meanings& meanings, const TextPointer& text, size_t offset)
      : meanings_(meanings), text_(text), offset_(offset), around_(text->outline.block_at(offset)) {
    for (const OutlineStatement& statement : text->outline.statements) {
      if (statement.parent == around_ && !statement.name_extent.touches(offset))
        present_.insert(statement.name);
    }
  }

  std::vector<Proposal> propose() {
    if (around_ == no_statement) {
      propose_blocks();
      return std::move(list_);
    }
    const StatementPlace block{text_, around_};
    const BlockMeaning meaning = meanings_.meaning_of(block);
    if (meaning.is_module) propose_blocks();
    if (meaning.schema != nullptr) propose_fields(*meaning.schema);
    if (meaning.custom) propose_arguments(*meaning.custom);
    if (block.statement().name == "foreach" && !present_.contains("template"))
      add_block("template", "What there is one of for each item.", first, {}, "");
    propose_language_blocks(block, meaning);
    return std::move(list_);
  }

 private:
  void propose_language_blocks(const StatementPlace& block, const BlockMeaning& meaning);
  void propose_blocks();
  void propose_components();
  void propose_custom(size_t module);
  void propose_fields(const Schema& schema);
  void propose_field(const Schema& schema, const Field& field);
  void propose_part(const Field& field, std::string name);
  void propose_arguments(const CustomComponent& component);
  // Returns the snippet for a new block's body, which has its required members.
  static std::string inside_snippet(const Schema* schema, std::string_view indent, int& number);
  static std::string inside_of(const Schema* schema) {
    int number = first_place;
    return inside_snippet(schema, "\t", number);
  }
  static std::string inside_of(const CustomComponent& component);
  void add_block(std::string name, std::string documentation, int rank, const std::string& inside,
                 std::string_view label);

  const Meanings& meanings_;
  const TextPointer& text_;
  size_t offset_;
  size_t around_;
  std::set<std::string, std::less<>> present_;
  std::vector<Proposal> list_;
  size_t bytes_ = 0;
};

std::string StatementProposer::inside_snippet(const Schema* schema, std::string_view indent,
                                              int& number) {
  constexpr size_t indent_max = 4;
  std::string inside;
  if (schema == nullptr || indent.size() > indent_max) return inside;
  for (const Field& field : schema->fields) {
    if (field.kind == FieldKind::inlined) {
      inside += inside_snippet(&field.type->schema(), indent, number);
      continue;
    }
    if (field.presence != Presence::required || field.kind == FieldKind::label) continue;
    if (field.kind == FieldKind::attribute) {
      inside +=
          fmt::format("{}{} = {}\n", indent, field.name, value_snippet(*field.type, number++));
      continue;
    }
    const BlockMeaning part = meaning_in_schema(*schema, field.name);
    inside += fmt::format("{0}{1} {{\n{2}{0}}}\n", indent, field.name,
                          inside_snippet(part.schema, std::string(indent) + "\t", number));
  }
  return inside;
}

std::string StatementProposer::inside_of(const CustomComponent& component) {
  std::string inside;
  int number = first_place;
  for (const StatementPlace& argument : parts_of_declare(component, "argument")) {
    if (written_value(argument, "optional") != "true")
      inside += fmt::format("\t{} = ${}\n", argument.statement().label, number++);
  }
  return inside;
}

// The label is proposed as given; empty means that there is none.
void StatementProposer::add_block(std::string name, std::string documentation, int rank,
                                  const std::string& inside, std::string_view label) {
  std::string snippet = name;
  if (!label.empty()) snippet += fmt::format(" \"${{1:{}}}\"", label);
  snippet += inside.empty() ? " {\n\t$0\n}" : fmt::format(" {{\n{}}}$0", inside);
  bytes_ += sizeof(Proposal) + name.size() + documentation.size() + snippet.size();
  list_.push_back({.label = std::move(name),
                   .kind = label.empty() ? ProposalKind::block : ProposalKind::component,
                   .documentation = std::move(documentation),
                   .snippet = std::move(snippet),
                   .rank = rank});
}

void StatementProposer::propose_components() {
  const runtime::ComponentGate gate{
      {}, meanings_.language().stability_min, meanings_.language().community_enabled};
  for (const ComponentType* type : meanings_.language().components) {
    if (!runtime::check_component(type, type->name, gate)) continue;
    add_block(std::string(type->name), describe(*type), usual, inside_of(type->arguments),
              "default");
  }
}

void StatementProposer::propose_custom(size_t module) {
  std::set<std::string, std::less<>> known;
  for (size_t at = module; at != no_module; at = meanings_.names().module(at).outer) {
    for (const auto& [label, place] : meanings_.names().module(at).custom) {
      if (!known.insert(label).second) continue;
      if (place.statement().name == "declare") {
        const CustomComponent component{meanings_.shared_names(), place};
        add_block(label, describe(component), first, inside_of(component), "default");
        continue;
      }
      const NamesPointer imported = meanings_.read_import(meanings_.names(), place);
      if (imported == nullptr) continue;
      for (const auto& [name, declare] : imported->module(0).custom) {
        if (declare.statement().name != "declare") continue;
        if (bytes_ > proposals_bytes_max) return;
        const CustomComponent component{imported, declare};
        add_block(fmt::format("{}.{}", label, name), describe(component), first,
                  inside_of(component), "default");
      }
    }
  }
}

void StatementProposer::propose_blocks() {
  using Where = ProgramBlock::Where;
  const size_t module = meanings_.names().module_at(text_, offset_);
  const bool is_in_declare = meanings_.names().module(module).kind == Names::ModuleKind::declare;
  propose_custom(module);
  propose_components();
  for (const ProgramBlock& block : program_blocks()) {
    const auto service =
        std::ranges::find(meanings_.language().services, block.name, &runtime::ServiceBlock::name);
    const bool is_service = service != meanings_.language().services.end();
    const Schema* schema =
        is_service ? service->arguments : runtime::config_block_schema(block.name);
    const bool is_known = is_service || schema != nullptr || block.name == "declare" ||
                          block.name == runtime::locals_name;
    const bool is_allowed =
        block.name != "foreach" || meanings_.language().stability_min == Stability::experimental;
    const bool fits = block.where == Where::module ||
                      (block.where == Where::declare && is_in_declare) ||
                      (block.where == Where::root && module == 0 && !present_.contains(block.name));
    if (is_known && is_allowed && fits)
      add_block(std::string(block.name), std::string(block.doc),
                block.where == Where::declare ? first : usual, inside_of(schema), block.label);
  }
}

// These blocks belong to the language, so no schema of a component lists them.
void StatementProposer::propose_language_blocks(const StatementPlace& block,
                                                const BlockMeaning& meaning) {
  constexpr int last = 2;
  const std::string& name = block.statement().name;
  if ((meaning.component != nullptr || meaning.custom || name == "foreach") &&
      !present_.contains("lifecycle"))
    add_block("lifecycle", "Switches the component off by a condition.", last, "\tenabled = $2\n",
              "");
  const auto is_repeated = [](const Field& field) {
    return field.kind == FieldKind::blocks || field.kind == FieldKind::one_of;
  };
  if (meaning.schema != nullptr && std::ranges::any_of(meaning.schema->fields, is_repeated)) {
    add_block("dynamic", "Generates a block for each element of a list or object.", last,
              "\tfor_each = $2\n\n\tcontent {\n\t\t$3\n\t}\n", "block");
  }
}

void StatementProposer::propose_part(const Field& field, std::string name) {
  const bool is_repeated = field.kind == FieldKind::blocks || name.contains('.');
  if (!is_repeated && present_.contains(name)) return;
  const bool is_missing = field.presence == Presence::required && !present_.contains(name);
  const MemberType& type = without_optional(*field.type);
  const MemberType& element = type.kind == MemberKind::list ? *type.element : type;
  const Schema* inside = element.kind == MemberKind::structure ? &element.schema() : nullptr;
  const bool has_label = inside != nullptr && find_label(*inside, nullptr);
  std::string documentation = describe_part(field, name);
  add_block(std::move(name), std::move(documentation), is_missing ? first : usual,
            inside_of(inside), has_label ? "name" : "");
}

void StatementProposer::propose_field(const Schema& schema, const Field& field) {
  switch (field.kind) {
    case FieldKind::label:
      return;
    case FieldKind::inlined:
      return propose_fields(field.type->schema());
    case FieldKind::one_of:
      for (const Field& alternative : field.type->element->schema().fields)
        propose_part(alternative, fmt::format("{}.{}", field.name, alternative.name));
      return;
    case FieldKind::block:
    case FieldKind::blocks:
      return propose_part(field, std::string(field.name));
    case FieldKind::attribute:
      break;
  }
  if (present_.contains(field.name)) return;
  list_.push_back({.label = std::string(field.name),
                   .kind = ProposalKind::attribute,
                   .detail = type_text(*field.type),
                   .documentation = describe_attribute(schema, field.name),
                   .snippet = fmt::format("{} = {}", field.name, value_snippet(*field.type, 0)),
                   .rank = field.presence == Presence::required ? first : usual});
}

void StatementProposer::propose_fields(const Schema& schema) {
  for (const Field& field : schema.fields) propose_field(schema, field);
}

void StatementProposer::propose_arguments(const CustomComponent& component) {
  for (const StatementPlace& argument : parts_of_declare(component, "argument")) {
    const std::string& name = argument.statement().label;
    if (present_.contains(name)) continue;
    const bool is_optional = written_value(argument, "optional") == "true";
    list_.push_back({.label = name,
                     .kind = ProposalKind::attribute,
                     .documentation = describe_declared(argument),
                     .snippet = fmt::format("{} = $0", name),
                     .rank = is_optional ? usual : first});
  }
}

}  // namespace

std::vector<Proposal> propose_statements(const Meanings& meanings, const TextPointer& text,
                                         size_t offset) {
  return StatementProposer(meanings, text, offset).propose();
}

}  // namespace alloy::lsp

// Proposals for the value of an attribute.
#include <algorithm>
#include <set>

#include "base/text.h"
#include "lsp/descriptions.h"
#include "lsp/proposals.h"
#include "schema/find_field.h"
#include "schema/member_access.h"
#include "schema/reference.h"
#include "values/stdlib.h"

namespace alloy::lsp {
namespace {

constexpr int fitting = 0;
constexpr int possible = 1;
constexpr int general = 2;

// The type that single values of an attribute or export have.
const MemberType& element_of(const MemberType& type) {
  const MemberType& single = without_optional(type);
  return single.kind == MemberKind::list ? element_of(*single.element) : single;
}

// The type of an attribute; null if it isn't known.
const MemberType* type_of(const Meanings& meanings, const StatementPlace& attribute) {
  const size_t parent = attribute.statement().parent;
  if (parent == no_statement) return nullptr;
  const Schema* schema = meanings.meaning_of({attribute.text, parent}).schema;
  if (schema == nullptr) return nullptr;
  const FoundField found = find_field(*schema, nullptr, attribute.statement().name);
  return found && found.field->kind == FieldKind::attribute ? found.field->type : nullptr;
}

class ValueProposer {
 public:
  ValueProposer(const Meanings& meanings, const StatementPlace& attribute)
      : meanings_(meanings), attribute_(attribute), wanted_(type_of(meanings, attribute)) {}

  std::vector<Proposal> propose() {
    const Names& names = meanings_.names();
    size_t module = names.module_around(attribute_);
    while (module != no_module) {
      const Names::Module& known = names.module(module);
      for (const auto& [id, block] : known.blocks) propose_block(id, block);
      if (known.kind != Names::ModuleKind::foreach) break;
      if (!known.variable.empty())
        add({.label = known.variable, .kind = ProposalKind::variable, .detail = "item"});
      module = known.outer;
    }
    propose_words();
    propose_standard();
    return std::move(list_);
  }

 private:
  bool is_full() const { return bytes_ > proposals_bytes_max; }
  void add(Proposal proposal) {
    bytes_ += sizeof proposal + proposal.label.size() + proposal.documentation.size();
    if (labels_.insert(proposal.label).second) list_.push_back(std::move(proposal));
  }
  bool fits(const MemberType& type) const {
    if (wanted_ == nullptr) return false;
    const MemberType& wanted = element_of(*wanted_);
    const MemberType& offered = element_of(type);
    return wanted.kind == offered.kind && wanted.name == offered.name;
  }
  void propose_block(const std::string& id, const StatementPlace& block);
  void propose_words();
  void propose_standard();

  const Meanings& meanings_;
  const StatementPlace& attribute_;
  const MemberType* wanted_;
  std::set<std::string> labels_;
  std::vector<Proposal> list_;
  size_t bytes_ = 0;
};

// Proposes the exports of a block, unless the attribute is inside that block.
void ValueProposer::propose_block(const std::string& id, const StatementPlace& block) {
  const bool is_around = block.text->uri == attribute_.text->uri &&
                         block.statement().extent.touches(attribute_.statement().extent.begin);
  if (is_around || is_full()) return;
  if (is_local_value(block))
    return add({.label = id, .kind = ProposalKind::variable, .rank = possible});
  if (block.statement().name == "argument") {
    add({.label = id + ".value",
         .kind = ProposalKind::variable,
         .documentation = describe_declared(block),
         .rank = fitting});
    return;
  }
  const BlockMeaning meaning = meanings_.meaning_of(block);
  if (meaning.custom) {
    for (const StatementPlace& exported : parts_of_declare(*meaning.custom, "export")) {
      if (is_full()) return;
      add({.label = fmt::format("{}.{}", id, exported.statement().label),
           .kind = ProposalKind::variable,
           .documentation = describe_declared(exported)});
    }
  }
  if (meaning.component == nullptr || meaning.component->exports == nullptr) return;
  for (const Field& field : meaning.component->exports->fields) {
    add({.label = fmt::format("{}.{}", id, field.name),
         .kind = ProposalKind::variable,
         .detail = type_text(*field.type),
         .documentation = describe_export(*meaning.component, field.name),
         .rank = fits(*field.type) ? fitting : possible});
  }
}

void ValueProposer::propose_words() {
  const bool is_boolean =
      wanted_ != nullptr && without_optional(*wanted_).kind == MemberKind::boolean;
  for (const char* word : {"true", "false"})
    add({.label = word, .kind = ProposalKind::keyword, .rank = is_boolean ? fitting : general});
  add({.label = "null", .kind = ProposalKind::keyword, .rank = general});
  add({.label = "if",
       .kind = ProposalKind::keyword,
       .snippet = "if $1 then $2 else $0",
       .rank = general});
  add({.label = "for",
       .kind = ProposalKind::keyword,
       .snippet = "for ${1:item} in $2 : $0",
       .rank = general});
  for (Proposal& proposal : propose_enumerators(meanings_, attribute_)) {
    proposal.label = quote(proposal.label);
    add(std::move(proposal));
  }
}

void ValueProposer::propose_standard() {
  for (const StandardName& name : standard_names()) {
    if (is_experimental_standard(name.path) &&
        meanings_.language().stability_min != Stability::experimental)
      continue;
    Proposal proposal{.label = std::string(name.path),
                      .kind = ProposalKind::constant,
                      .detail = std::string(name.signature),
                      .documentation = describe(name),
                      .rank = general};
    if (name.is_function()) {
      proposal.kind = ProposalKind::function;
      proposal.snippet = fmt::format("{}($0)", name.path);
    }
    add(std::move(proposal));
  }
}

}  // namespace

std::vector<Proposal> propose_values(const Meanings& meanings, const StatementPlace& attribute) {
  return ValueProposer(meanings, attribute).propose();
}

std::vector<Proposal> propose_enumerators(const Meanings& meanings,
                                          const StatementPlace& attribute) {
  std::vector<Proposal> list;
  const MemberType* type = type_of(meanings, attribute);
  if (type == nullptr || element_of(*type).kind != MemberKind::enumeration) return list;
  for (const EnumEntry& entry : element_of(*type).enumeration->entries) {
    if (entry.name.empty()) continue;  // An empty name is an alias of the default.
    list.push_back(
        {.label = std::string(entry.name), .kind = ProposalKind::enumerator, .rank = fitting});
  }
  return list;
}

}  // namespace alloy::lsp

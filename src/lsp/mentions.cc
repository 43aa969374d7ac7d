#include "lsp/mentions.h"

namespace alloy::lsp {
namespace {

class MentionFinder {
 public:
  MentionFinder(const Meanings& meanings, const TextPointer& text)
      : meanings_(meanings), names_(meanings.names()), text_(text) {}

  std::vector<Mention> find() {
    for (size_t i = 0; i < text_->outline.statements.size(); ++i) add_statement({text_, i});
    for (const NameUse& use : text_->outline.uses) add_use(use);
    return std::move(mentions_);
  }

 private:
  void add(Extent extent, const StatementPlace& target, bool is_declaration = false) {
    if (!extent.is_empty()) mentions_.push_back({extent, target, is_declaration});
  }
  void add_part(const CustomComponent& component, std::string_view kind, std::string_view label,
                Extent extent) {
    if (const auto part = find_part(component, kind, label)) add(extent, *part);
  }
  void add_statement(const StatementPlace& place);
  void add_custom_block(const StatementPlace& block);
  void add_use(const NameUse& use);

  const Meanings& meanings_;
  const Names& names_;
  const TextPointer& text_;
  std::vector<Mention> mentions_;
};

void MentionFinder::add_statement(const StatementPlace& place) {
  const OutlineStatement& statement = place.statement();
  const bool is_outermost = statement.parent == no_statement;
  const StatementPlace parent{text_, statement.parent};
  if (is_local_value(place) ||
      (!is_outermost && statement.name == "var" && parent.statement().name == "foreach"))
    return add(name_of_target(place), place, true);
  if (!is_outermost && names_.module_inside(parent) == no_module) return;
  if (!statement.is_block()) return;
  if (statement.has_label) add(statement.label_extent, place, true);
  add_custom_block(place);
}

// `own "a" { name = 1 }` mentions a declare and its argument; `m.own "a" { }` also an import.
void MentionFinder::add_custom_block(const StatementPlace& block) {
  const OutlineStatement& statement = block.statement();
  const auto dot = static_cast<uint32_t>(std::min(statement.name.find('.'), statement.name.size()));
  const auto first = names_.find_custom(names_.module_around(block), statement.name.substr(0, dot));
  if (!first) return;
  const uint32_t begin = statement.name_extent.begin;
  // A block name with blanks around its dots is skipped, since its parts' offsets would be wrong.
  if (statement.name_extent.size() != statement.name.size()) return;
  add({begin, begin + dot}, *first);
  const auto custom = meanings_.meaning_of(block).custom;
  if (!custom) return;
  if (dot < statement.name.size())
    add({begin + dot + 1, statement.name_extent.end}, custom->declare);
  const auto& statements = text_->outline.statements;
  for (size_t i = block.index + 1;
       i < statements.size() && statements[i].extent.begin < statement.extent.end; ++i) {
    if (statements[i].parent == block.index)
      add_part(*custom, "argument", statements[i].name, statements[i].name_extent);
  }
}

void MentionFinder::add_use(const NameUse& use) {
  const auto found = names_.find(text_, use);
  if (!found) return;
  const OutlineStatement& target = found->place.statement();
  if (target.is_block() && !target.has_label) return;
  add(use.names[found->names - 1], found->place);
  if (!target.is_block() || found->names == use.names.size()) return;
  if (const auto custom = meanings_.meaning_of(found->place).custom) {
    const Extent member = use.names[found->names];
    add_part(*custom, "export", text_->text(member), member);
  }
}

}  // namespace

std::vector<Mention> find_mentions(const Meanings& meanings, const TextPointer& text) {
  return MentionFinder(meanings, text).find();
}

Extent name_of_target(const StatementPlace& target) {
  const OutlineStatement& statement = target.statement();
  if (statement.is_block())
    return statement.has_label ? statement.label_extent : statement.name_extent;
  if (is_local_value(target)) return statement.name_extent;
  // The name is the quoted value, as in `var = "item"`.
  const std::string_view value = target.text->text(statement.inside);
  const size_t open = value.find('"');
  const size_t close = value.rfind('"');
  if (open == close) return {statement.name_extent.begin, statement.name_extent.begin};
  return {statement.inside.begin + static_cast<uint32_t>(open) + 1,
          statement.inside.begin + static_cast<uint32_t>(close)};
}

}  // namespace alloy::lsp

// textDocument/hover: what the word below the cursor means.
#include "base/text.h"
#include "lsp/descriptions.h"
#include "lsp/session.h"

namespace alloy::lsp {
namespace {

struct Explanation {
  std::string text;
  Extent extent;
};

class Explainer {
 public:
  Explainer(Session& session, const TextPointer& text)
      : text_(text), meanings_(session, text), manual_url_(session.manual_url) {}

  Explanation explain(size_t offset) const {
    const Outline& outline = text_->outline;
    if (outline.is_in_comment(offset)) return {};
    for (const NameUse& use : outline.uses) {
      if (use.extent().touches(offset)) return explain_use(use, offset);
    }
    for (size_t i = 0; i < outline.statements.size(); ++i) {
      const OutlineStatement& statement = outline.statements[i];
      if (statement.name_extent.touches(offset))
        return {explain_statement({text_, i}), statement.name_extent};
      if (statement.has_label && statement.label_extent.touches(offset))
        return {explain_statement({text_, i}), statement.label_extent};
    }
    return {};
  }

 private:
  std::string explain_statement(const StatementPlace& place) const;
  Explanation explain_use(const NameUse& use, size_t offset) const;
  std::string explain_member(const StatementPlace& block, std::string_view name) const;
  std::string explain_block(const StatementPlace& block) const;
  std::string explain_component(const ComponentType& component) const {
    return with_link(describe(component), fmt::format("components/{}", component.name));
  }
  std::string with_link(std::string text, std::string_view page) const {
    if (manual_url_.empty()) return text;
    return fmt::format("{}\n\n[Manual]({}/{})", text, trim(manual_url_, "/"), page);
  }

  TextPointer text_;
  Meanings meanings_;
  std::string manual_url_;
};

// Returns the place of a block's heading in a page. Its name has no dots: "import.file" is at
// "#importfile".
std::string heading_in(std::string_view page, std::string name) {
  std::erase(name, '.');
  return fmt::format("{}#{}", page, name);
}

std::string Explainer::explain_block(const StatementPlace& block) const {
  const std::string& name = block.statement().name;
  const BlockMeaning meaning = meanings_.meaning_of(block);
  if (meaning.component != nullptr) return explain_component(*meaning.component);
  if (meaning.custom) return describe(*meaning.custom);
  const bool has_label = block.statement().has_label;
  if (name == "declare" && has_label)
    return describe(CustomComponent{meanings_.shared_names(), block});
  if ((name == "argument" || name == "export") && has_label) return describe_declared(block);
  if (meaning.field != nullptr) {
    const std::string text = describe_part(*meaning.field, name);
    return name.starts_with("stage.") ? with_link(text, heading_in("reference/stages", name))
                                      : text;
  }
  const ProgramBlock* program_block = find_program_block(name);
  if (program_block == nullptr) return "";
  return with_link(describe(*program_block), heading_in("reference/blocks", name));
}

std::string Explainer::explain_statement(const StatementPlace& place) const {
  const OutlineStatement& statement = place.statement();
  if (statement.is_block()) return explain_block(place);
  if (statement.parent == no_statement) {
    const ComponentType* component = meanings_.find_component(statement.name);
    return component == nullptr ? "" : explain_component(*component);
  }
  const BlockMeaning around = meanings_.meaning_of({place.text, statement.parent});
  if (around.custom) {
    if (const auto argument = find_part(*around.custom, "argument", statement.name))
      return describe_declared(*argument);
  }
  if (around.schema == nullptr) return "";
  const std::string text = describe_attribute(*around.schema, statement.name);
  if (!text.empty()) return text;
  const BlockMeaning part = meaning_in_schema(*around.schema, statement.name);
  return part.field == nullptr ? "" : describe_part(*part.field, statement.name);
}

// Describes the name after a block's id: an export, or the value of an argument.
std::string Explainer::explain_member(const StatementPlace& block, std::string_view name) const {
  const BlockMeaning meaning = meanings_.meaning_of(block);
  if (meaning.component != nullptr) return describe_export(*meaning.component, name);
  if (block.statement().name == "argument") return describe_declared(block);
  if (!meaning.custom) return "";
  const auto exported = find_part(*meaning.custom, "export", name);
  return exported ? describe_declared(*exported) : "";
}

Explanation Explainer::explain_use(const NameUse& use, size_t offset) const {
  const auto path = path_of(*text_, use);
  if (const auto found = meanings_.names().find(text_, use)) {
    const Extent id{use.names.front().begin, use.names[found->names - 1].end};
    if (is_local_value(found->place)) {
      const StatementPlace& local = found->place;
      return {fmt::format("```alloy\n{}\n```", local.text->text(local.statement().extent)), id};
    }
    if (!found->place.statement().is_block()) {
      return {fmt::format("the current item of the `foreach`: `{}`", path.front()), id};
    }
    if (id.touches(offset) || found->names == path.size()) return {explain_block(found->place), id};
    return {explain_member(found->place, path[found->names]), use.names[found->names]};
  }
  std::string name(path.front());
  if (path.size() > 1) name += fmt::format(".{}", path[1]);
  const StandardName* standard = find_standard_name(name);
  if (standard == nullptr) standard = find_standard_name(path.front());
  if (standard == nullptr) return {};
  return {with_link(describe(*standard), "reference/functions"), use.extent()};
}

}  // namespace

Answer hover(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const auto cursor = session.cursor_of(parameters);
  if (!cursor) return std::unexpected(cursor.error());
  const auto [explanation, extent] = Explainer(session, cursor->text).explain(cursor->offset);
  if (explanation.empty()) return JsonValue();
  return make_object(
      scratch, {{"contents", make_object(scratch, {{"kind", JsonValue::text("markdown")},
                                                   {"value", make_text(scratch, explanation)}})},
                {"range", json_of(scratch, *cursor->text, extent, session.client.encoding)}});
}

}  // namespace alloy::lsp

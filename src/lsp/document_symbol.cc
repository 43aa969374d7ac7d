// textDocument/documentSymbol: the outline of a text, for an editor's sidebar.
#include "lsp/session.h"

namespace alloy::lsp {
namespace {

// Deeper blocks don't appear in the outline, because nobody needs them there.
constexpr uint32_t depth_max = 50;

// SymbolKind of the protocol.
int kind_of(const OutlineStatement& statement) {
  constexpr int class_kind = 5;
  constexpr int property_kind = 7;
  constexpr int struct_kind = 23;
  if (!statement.is_block()) return property_kind;
  return statement.depth == 0 ? class_kind : struct_kind;
}

class SymbolWriter {
 public:
  SymbolWriter(const Session& session, const OpenText& text, Scratch& scratch)
      : session_(session), text_(text), scratch_(scratch) {}

  // Returns the symbols as a tree, in which each block contains its statements.
  JsonValue tree() const {
    const auto& statements = text_.outline.statements;
    std::vector<std::vector<JsonValue>> children(statements.size());
    std::vector<JsonValue> outermost;
    // Iterates backwards, so that a block's children are complete before the block itself.
    for (size_t i = statements.size(); i-- > 0;) {
      const OutlineStatement& statement = statements[i];
      if (!is_shown(statement)) continue;
      std::ranges::reverse(children[i]);
      const JsonValue symbol =
          make_object(scratch_, {{"name", make_text(scratch_, statement.id())},
                                 {"kind", JsonValue::number(kind_of(statement))},
                                 {"range", range(statement.extent)},
                                 {"selectionRange", range(statement.name_extent)},
                                 {"children", make_array(scratch_, children[i])}});
      (statement.parent == no_statement ? outermost : children[statement.parent]).push_back(symbol);
    }
    std::ranges::reverse(outermost);
    return make_array(scratch_, outermost);
  }

  // Returns a flat list of symbols, for clients that don't support trees.
  JsonValue list() const {
    std::vector<JsonValue> symbols;
    for (const OutlineStatement& statement : text_.outline.statements) {
      if (!is_shown(statement)) continue;
      const JsonValue location = make_object(
          scratch_, {{"uri", make_text(scratch_, text_.uri)}, {"range", range(statement.extent)}});
      symbols.push_back(make_object(scratch_, {{"name", make_text(scratch_, statement.id())},
                                               {"kind", JsonValue::number(kind_of(statement))},
                                               {"location", location}}));
    }
    return make_array(scratch_, symbols);
  }

 private:
  static bool is_shown(const OutlineStatement& statement) {
    return statement.kind != OutlineStatement::Kind::word && statement.depth <= depth_max;
  }
  JsonValue range(Extent extent) const {
    return json_of(scratch_, text_, extent, session_.client.encoding);
  }

  const Session& session_;
  const OpenText& text_;
  Scratch& scratch_;
};

}  // namespace

Answer document_symbol(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const TextPointer text = session.text_of(parameters);
  if (text == nullptr) return refuse(ErrorCode::invalid_parameters, "there is no such document");
  const SymbolWriter writer(session, *text, scratch);
  return session.client.shows_symbol_trees ? writer.tree() : writer.list();
}

}  // namespace alloy::lsp

// textDocument/completion: finds out what is being written, and offers what may stand there.
#include <algorithm>

#include "lsp/proposals.h"
#include "lsp/session.h"

namespace alloy::lsp {
namespace {

using syntax::TokenKind;

// The dotted name that contains or precedes the cursor, starting with its first token. If there is
// none, this is the position of the cursor and the token before it.
struct WrittenName {
  size_t first_token = 0;
  Extent extent;
};

WrittenName name_at(const Outline& outline, size_t offset) {
  const auto& tokens = outline.tokens;
  // The first token that does not end before the cursor.
  const auto found = std::ranges::partition_point(
      tokens, [&](const OutlineToken& token) { return token.extent.end < offset; });
  auto at = static_cast<size_t>(found - tokens.begin());
  const auto place = static_cast<uint32_t>(offset);
  const auto is_name = [&](size_t i, TokenKind kind) {
    return i < tokens.size() && tokens[i].kind == kind && tokens[i].extent.begin < offset;
  };
  if (!is_name(at, TokenKind::identifier) && !is_name(at, TokenKind::dot)) {
    while (at < tokens.size() && tokens[at].extent.begin < offset) ++at;
    return {at, {place, place}};
  }
  Extent extent{tokens[at].extent.begin, std::max(tokens[at].extent.end, place)};
  while (at > 0 && !tokens[at].starts_line) {
    const bool is_dot = tokens[at].kind == TokenKind::dot;
    const TokenKind before = tokens[at - 1].kind;
    if (before != (is_dot ? TokenKind::identifier : TokenKind::dot)) break;
    --at;
    extent.begin = tokens[at].extent.begin;
  }
  return {at, extent};
}

// The string that the cursor is inside of, without its quotes.
std::optional<Extent> string_at(const OpenText& text, size_t offset) {
  for (const OutlineToken& token : text.outline.tokens) {
    if (token.kind != TokenKind::string || token.extent.begin >= offset) continue;
    const std::string_view literal = text.text(token.extent);
    const bool is_closed = literal.size() > 1 && literal.front() == literal.back();
    const uint32_t end = token.extent.end - (is_closed ? 1 : 0);
    if (offset <= end) return Extent{token.extent.begin + 1, end};
  }
  return std::nullopt;
}

bool is_in_object_key(const Outline& outline, const WrittenName& name) {
  if (name.first_token == 0) return false;
  // After "{" or a comma of an object comes a key, which can't be proposed.
  size_t open = 0;
  for (size_t i = name.first_token; i-- > 0;) {
    const TokenKind kind = outline.tokens[i].kind;
    if (kind == TokenKind::right_curly || kind == TokenKind::right_bracket ||
        kind == TokenKind::right_paren) {
      ++open;
    } else if (kind == TokenKind::left_curly || kind == TokenKind::left_bracket ||
               kind == TokenKind::left_paren) {
      if (open == 0) return kind == TokenKind::left_curly;
      --open;
    } else if (kind == TokenKind::assign && open == 0) {
      return false;
    }
  }
  return false;
}

// Tells whether a statement can begin at the name: it is at the start of its line or of a block.
bool begins_statement(const Outline& outline, const WrittenName& name, std::string_view text) {
  const std::string_view before = text.substr(0, name.extent.begin);
  const size_t line = before.find_last_of("\r\n") + 1;
  if (before.find_first_not_of(" \t", line) == std::string_view::npos) return true;
  const size_t previous = name.first_token;
  return previous > 0 && outline.tokens[previous - 1].kind == TokenKind::left_curly;
}

}  // namespace

Proposals propose(const Meanings& meanings, const TextPointer& text, size_t offset) {
  const Outline& outline = text->outline;
  if (outline.is_in_comment(offset)) return {};
  const size_t value = outline.value_at(offset);
  if (const auto string = string_at(*text, offset)) {
    if (value == no_statement) return {};
    return {propose_enumerators(meanings, {text, value}), *string};
  }
  const WrittenName name = name_at(outline, offset);
  if (value == no_statement) {
    if (!begins_statement(outline, name, text->text())) return {};
    return {propose_statements(meanings, text, offset), name.extent};
  }
  const bool is_member = name.first_token < outline.tokens.size() && !name.extent.is_empty() &&
                         outline.tokens[name.first_token].kind == TokenKind::dot;
  if (is_member || is_in_object_key(outline, name)) return {};
  return {propose_values(meanings, {text, value}), name.extent};
}

Answer completion(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const auto cursor = session.cursor_of(parameters);
  if (!cursor) return std::unexpected(cursor.error());
  const Meanings meanings(session, cursor->text);
  const Proposals proposals = propose(meanings, cursor->text, cursor->offset);
  const JsonValue range =
      json_of(scratch, *cursor->text, proposals.replaced, session.client.encoding);
  // In an existing attribute or block, only the name is replaced.
  const std::string_view behind = cursor->text->text().substr(proposals.replaced.end);
  const size_t next = behind.find_first_not_of(" \t");
  const bool is_complete =
      next != std::string_view::npos && std::string_view("={\"(").contains(behind[next]);
  std::vector<JsonValue> items;
  for (const Proposal& proposal : proposals.list) {
    const bool is_snippet =
        session.client.takes_snippets && !proposal.snippet.empty() && !is_complete;
    const std::string& written = is_snippet ? proposal.snippet : proposal.label;
    constexpr int plain = 1;
    constexpr int snippet = 2;
    std::vector<JsonMember> members = {
        {"label", make_text(scratch, proposal.label)},
        {"kind", JsonValue::number(static_cast<int>(proposal.kind))},
        {"sortText", make_text(scratch, fmt::format("{}{}", proposal.rank, proposal.label))},
        {"filterText", make_text(scratch, proposal.label)},
        {"insertTextFormat", JsonValue::number(is_snippet ? snippet : plain)},
        {"textEdit",
         make_object(scratch, {{"range", range}, {"newText", make_text(scratch, written)}})}};
    if (!proposal.detail.empty())
      members.push_back({"detail", make_text(scratch, proposal.detail)});
    if (!proposal.documentation.empty())
      members.push_back(
          {"documentation",
           make_object(scratch, {{"kind", JsonValue::text("markdown")},
                                 {"value", make_text(scratch, proposal.documentation)}})});
    items.push_back(make_object(scratch, members));
  }
  return make_object(scratch, {{"isIncomplete", JsonValue::boolean(false)},
                               {"items", make_array(scratch, items)}});
}

}  // namespace alloy::lsp

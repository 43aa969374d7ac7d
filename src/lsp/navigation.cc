// textDocument/definition, documentHighlight, references, prepareRename and rename.
#include <algorithm>
#include <map>
#include <set>

#include "lsp/mentions.h"
#include "lsp/session.h"
#include "syntax/literal.h"

namespace alloy::lsp {
namespace {

// One occurrence of a name in a document.
struct Occurrence {
  TextPointer text;
  Extent extent;
  bool is_declaration = false;
};

std::optional<Mention> mention_at(const Meanings& meanings, const Cursor& cursor) {
  for (Mention& mention : find_mentions(meanings, cursor.text)) {
    if (mention.extent.touches(cursor.offset)) return std::move(mention);
  }
  return std::nullopt;
}

// Finds all mentions of the target, in its configuration and in all others that may import it.
std::vector<Occurrence> find_occurrences(Session& session, const Meanings& own,
                                         const StatementPlace& target) {
  std::vector<Occurrence> found;
  std::set<std::string> searched;
  const std::string_view name = target.text->text(name_of_target(target));
  const auto search = [&](const Meanings& meanings) {
    for (const TextPointer& text : meanings.names().configuration().texts) {
      if (!searched.insert(text->uri).second || !text->text().contains(name)) continue;
      for (const Mention& mention : find_mentions(meanings, text)) {
        if (mention.target == target)
          found.push_back({text, mention.extent, mention.is_declaration});
      }
    }
  };
  search(own);
  for (const TextPointer& text : session.workspace.all_known()) {
    if (!searched.contains(text->uri) && text->text().contains(name))
      search(Meanings(session, text));
  }
  return found;
}

JsonValue location(const Session& session, const OpenText& text, Extent extent, Scratch& scratch) {
  return make_object(scratch, {{"uri", make_text(scratch, text.uri)},
                               {"range", json_of(scratch, text, extent, session.client.encoding)}});
}

// Returns the imported files if the cursor is in the `filename` of an import.file block.
Answer imported_files(const Session& session, const Meanings& meanings, const Cursor& cursor,
                      Scratch& scratch) {
  const size_t value = cursor.text->outline.value_at(cursor.offset);
  if (value == no_statement) return JsonValue();
  const OutlineStatement& attribute = cursor.text->outline.statements[value];
  if (attribute.name != "filename" || attribute.parent == no_statement) return JsonValue();
  const NamesPointer imported =
      meanings.read_import(meanings.names(), {cursor.text, attribute.parent});
  if (imported == nullptr) return JsonValue();
  std::vector<JsonValue> locations;
  for (const TextPointer& text : imported->configuration().texts)
    locations.push_back(location(session, *text, {}, scratch));
  return make_array(scratch, locations);
}

}  // namespace

Answer definition(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const auto cursor = session.cursor_of(parameters);
  if (!cursor) return std::unexpected(cursor.error());
  const Meanings meanings(session, cursor->text);
  if (const auto mention = mention_at(meanings, *cursor))
    return location(session, *mention->target.text, name_of_target(mention->target), scratch);
  // The exports of a built-in component are defined where the component is.
  for (const NameUse& use : cursor->text->outline.uses) {
    if (!use.extent().touches(cursor->offset)) continue;
    if (const auto found = meanings.names().find(cursor->text, use))
      return location(session, *found->place.text, name_of_target(found->place), scratch);
  }
  return imported_files(session, meanings, *cursor, scratch);
}

Answer references(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const auto cursor = session.cursor_of(parameters);
  if (!cursor) return std::unexpected(cursor.error());
  const Meanings meanings(session, cursor->text);
  const auto mention = mention_at(meanings, *cursor);
  if (!mention) return make_array(scratch, {});
  const bool wants_declaration =
      find_inside(parameters, {"context", "includeDeclaration"}) == JsonValue::boolean(true);
  std::vector<JsonValue> locations;
  for (const Occurrence& occurrence : find_occurrences(session, meanings, mention->target)) {
    if (wants_declaration || !occurrence.is_declaration)
      locations.push_back(location(session, *occurrence.text, occurrence.extent, scratch));
  }
  return make_array(scratch, locations);
}

// Finds all mentions of the name under the cursor in the same text.
Answer document_highlight(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const auto cursor = session.cursor_of(parameters);
  if (!cursor) return std::unexpected(cursor.error());
  const Meanings meanings(session, cursor->text);
  const auto here = mention_at(meanings, *cursor);
  if (!here) return JsonValue();
  std::vector<JsonValue> highlights;
  for (const Mention& mention : find_mentions(meanings, cursor->text)) {
    if (!(mention.target == here->target)) continue;
    const JsonValue range =
        json_of(scratch, *cursor->text, mention.extent, session.client.encoding);
    highlights.push_back(make_object(scratch, {{"range", range}}));
  }
  return make_array(scratch, highlights);
}

Answer prepare_rename(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const auto cursor = session.cursor_of(parameters);
  if (!cursor) return std::unexpected(cursor.error());
  const auto mention = mention_at(Meanings(session, cursor->text), *cursor);
  if (!mention) return JsonValue();
  return json_of(scratch, *cursor->text, mention->extent, session.client.encoding);
}

Answer rename(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const auto cursor = session.cursor_of(parameters);
  if (!cursor) return std::unexpected(cursor.error());
  const std::string_view name = text_inside(parameters, {"newName"});
  // The answer repeats the name for each use.
  constexpr size_t name_bytes_max = 256;
  if (name.size() > name_bytes_max)
    return refuse(ErrorCode::invalid_parameters, "a new name can have 256 bytes at most");
  if (!syntax::is_identifier(name))
    return refuse(ErrorCode::invalid_parameters, fmt::format("\"{}\" can't be a name", name));
  const Meanings meanings(session, cursor->text);
  const auto mention = mention_at(meanings, *cursor);
  if (!mention) return refuse(ErrorCode::request_failed, "there is nothing here to be renamed");
  const OutlineStatement& target = mention->target.statement();
  const size_t module = meanings.names().module_around(mention->target);
  const bool is_local = is_local_value(mention->target);
  const std::string kind = is_local ? "locals" : target.name;
  const bool is_taken =
      (is_local || target.is_block()) && (is_local ? target.name : target.label) != name &&
      meanings.names().module(module).blocks.contains(fmt::format("{}.{}", kind, name));
  if (is_taken)
    return refuse(ErrorCode::request_failed,
                  fmt::format("there is a {} \"{}\" already", kind, name));
  std::map<std::string, std::vector<JsonValue>> edits;
  for (const Occurrence& occurrence : find_occurrences(session, meanings, mention->target)) {
    const JsonValue range =
        json_of(scratch, *occurrence.text, occurrence.extent, session.client.encoding);
    edits[occurrence.text->uri].push_back(
        make_object(scratch, {{"range", range}, {"newText", make_text(scratch, name)}}));
  }
  std::vector<JsonMember> changes;
  for (const auto& [uri, list] : edits)
    changes.push_back({scratch.keep(uri), make_array(scratch, list)});
  return make_object(scratch, {{"changes", make_object(scratch, changes)}});
}

}  // namespace alloy::lsp

// The state from which responses to an editor are created, and the type of these responses.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "lsp/json_making.h"
#include "lsp/workspace.h"
#include "runtime/validation/validate.h"

namespace alloy::lsp {

// The codes of JSON-RPC 2.0 and of the Language Server Protocol 3.17.
enum class ErrorCode : int {
  parse_error = -32700,
  invalid_request = -32600,
  method_not_found = -32601,
  invalid_parameters = -32602,
  server_not_initialized = -32002,
  request_failed = -32803,
  request_cancelled = -32800,
};

struct ResponseError {
  ErrorCode code = ErrorCode::request_failed;
  std::string message;
};

using Answer = std::expected<JsonValue, ResponseError>;

inline std::unexpected<ResponseError> refuse(ErrorCode code, std::string message) {
  return std::unexpected(ResponseError{code, std::move(message)});
}

// The abilities that the client announced at the start.
struct ClientAbilities {
  PositionEncoding encoding = PositionEncoding::utf16;
  bool shows_symbol_trees = false;
  bool watches_files = false;
  bool takes_snippets = false;
  bool prepares_renames = false;
  bool applies_corrections = false;
};

// A place in a text, as an offset.
struct Cursor {
  TextPointer text;
  size_t offset = 0;
};

struct Session {
  const runtime::ValidateOptions& language;
  Workspace workspace;
  std::string manual_url;
  ClientAbilities client = {};

  // Returns the text that the parameters refer to, or null.
  TextPointer text_of(const JsonValue& parameters);
  std::expected<Cursor, ResponseError> cursor_of(const JsonValue& parameters);
};

JsonValue json_of(Scratch& scratch, Place place);
JsonValue json_of(Scratch& scratch, const OpenText& text, Extent extent, PositionEncoding encoding);
// Returns nothing if the value isn't a valid position.
std::optional<Place> place_of_json(const JsonValue& value);

// Answers to requests, each named like its method: textDocument/formatting and so on.
Answer formatting(Session& session, const JsonValue& parameters, Scratch& scratch);
Answer document_symbol(Session& session, const JsonValue& parameters, Scratch& scratch);
Answer hover(Session& session, const JsonValue& parameters, Scratch& scratch);
Answer completion(Session& session, const JsonValue& parameters, Scratch& scratch);
Answer code_action(Session& session, const JsonValue& parameters, Scratch& scratch);
Answer definition(Session& session, const JsonValue& parameters, Scratch& scratch);
Answer document_highlight(Session& session, const JsonValue& parameters, Scratch& scratch);
Answer references(Session& session, const JsonValue& parameters, Scratch& scratch);
Answer prepare_rename(Session& session, const JsonValue& parameters, Scratch& scratch);
Answer rename(Session& session, const JsonValue& parameters, Scratch& scratch);

}  // namespace alloy::lsp

// A configuration's text without its secrets, for support bundles.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/fields.h"
#include "syntax/diagnostics.h"
#include "syntax/source.h"

namespace alloy::app {

// Returns the schema of a top-level block, or null if it is unknown.
using FindSchema = std::function<const Schema*(std::string_view block_name)>;

// Returns the formatted text with "(secret)" for every string that may be a secret: those of secret
// and hidden arguments, and those whose use is unknown (arguments of custom components, collections
// of foreach). Comments and the credentials of URLs are removed. A text that can't be parsed is
// replaced as a whole.
std::string mask_secrets(const syntax::SourcePointer& source, const FindSchema& find_schema);

// Works like mask_secrets(), but keeps the line numbers, which diagnostics refer to.
std::string mask_secrets_in_place(const syntax::SourcePointer& source,
                                  const FindSchema& find_schema);

// Masks a text for the excerpts around errors, which must stay readable even if it can't be parsed.
// In arguments named like secrets, the characters of strings and stray words become stars.
std::string mask_for_excerpts(std::string text, const FindSchema& find_schema);

// Returns a function that puts stars over an unquoted secret in an error message, which may quote
// the secret as if it were a name.
std::function<void(std::string&)> masking_unquoted_secrets(
    std::span<const syntax::SourcePointer> sources, const FindSchema& find_schema);

// Applies a mask to the messages and their notes.
void mask_messages(syntax::Diagnostics& diagnostics, const std::function<void(std::string&)>& mask);

// Works like syntax::render(), but masks secrets in the excerpts and in the messages.
std::string render_masked(const syntax::Diagnostics& diagnostics,
                          std::span<const syntax::SourcePointer> sources,
                          const FindSchema& find_schema, syntax::Colour colour);

// Returns the names and the masked texts of a program's files, for its support bundle.
using NamedTexts = std::vector<std::pair<std::string, std::string>>;
NamedTexts masked_sources(const std::vector<syntax::SourcePointer>& local,
                          const std::vector<syntax::SourcePointer>& remote,
                          const FindSchema& find_schema);

}  // namespace alloy::app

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

// The text in the standard layout, with every string that may end up as a secret replaced by
// "(secret)": those written for secret and hidden arguments, and those written where it is not
// known for what (arguments of custom components, collections of foreach). Comments go, and what
// URLs have of credentials. A text that can't be parsed is replaced as a whole.
std::string mask_secrets(const syntax::SourcePointer& source, const FindSchema& find_schema);

// The same with everything on the line where it stands, for showing what is said about lines.
std::string mask_secrets_in_place(const syntax::SourcePointer& source,
                                  const FindSchema& find_schema);

// The text for the lines around a mistake, which must stay readable even if it can't be parsed. The
// strings and stray words of arguments with the names of secrets have stars for their characters.
std::string mask_for_excerpts(std::string text, const FindSchema& find_schema);

// Returns a function that puts stars where a message about the sources quotes such a word, which it
// has taken for a name.
std::function<void(std::string&)> masking_unquoted_secrets(
    std::span<const syntax::SourcePointer> sources, const FindSchema& find_schema);

// Applies a mask to the messages and their notes.
void mask_messages(syntax::Diagnostics& diagnostics, const std::function<void(std::string&)>& mask);

// Works like syntax::render(), with both of these masks.
std::string render_masked(const syntax::Diagnostics& diagnostics,
                          std::span<const syntax::SourcePointer> sources,
                          const FindSchema& find_schema, syntax::Colour colour);

// Returns the names and the masked texts of a program's files, for its support bundle.
using NamedTexts = std::vector<std::pair<std::string, std::string>>;
NamedTexts masked_sources(const std::vector<syntax::SourcePointer>& local,
                          const std::vector<syntax::SourcePointer>& remote,
                          const FindSchema& find_schema);

}  // namespace alloy::app

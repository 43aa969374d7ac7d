// Text to tree. The parser carries on after an error, so that one run reports them all, but at
// most one syntax error a line.
#pragma once

#include <string>

#include "syntax/ast.h"
#include "syntax/diagnostics.h"
#include "syntax/source.h"

namespace alloy::syntax {

// Parses a configuration file.
Diagnosed<FilePointer> parse_file(SourcePointer source);
Diagnosed<FilePointer> parse_file(std::string name, std::string text);

// Parses one statement of a text that has been parsed before: what stands in `span`. Places are
// those of the whole text.
Diagnosed<FilePointer> parse_block(SourcePointer source, Span span);

// Parses what the printer has made of a tree. This has no ceiling of memory of its own, because the
// same tree has already fitted below one, and a longer text would get a lower one.
Diagnosed<FilePointer> parse_printed(const File& original, std::string text);

// Parses statements as they would stand inside of a block.
Diagnosed<FilePointer> parse_body(SourcePointer source);

// Parses a single expression, which the result's File::expression() returns.
Diagnosed<FilePointer> parse_expression(SourcePointer source);

}  // namespace alloy::syntax

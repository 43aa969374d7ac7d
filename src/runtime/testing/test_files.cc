#include "runtime/testing/test_files.h"

#include <memory_resource>

#include "syntax/scanner.h"

namespace alloy::runtime {

// Only the tokens are examined, so that a test file with syntax errors is still recognised.
bool is_test_file(const syntax::Source& source) {
  using enum syntax::TokenKind;
  if (!source.text.contains("test")) return false;
  std::pmr::monotonic_buffer_resource memory;
  syntax::Diagnostics ignored;
  syntax::Scanner scanner(source, memory, ignored);
  syntax::Token token;
  syntax::Token last;
  size_t depth = 0;
  bool is_in_test = false;
  bool begins_statement = false;  // The last token began a statement.
  for (scanner.next(token); token.kind != end_of_file; scanner.next(token)) {
    if (token.kind == comment) continue;
    if (token.kind == left_curly) ++depth;
    if (token.kind == right_curly && depth > 0) --depth;
    if (depth == 0 && token.kind == identifier)
      is_in_test = token.text == "test" && last.kind != dot;
    // A component `test` of a module may refer to things that are called `input`.
    const bool is_step = begins_statement && (last.text == "input" || last.text == "expect");
    if (depth == 1 && is_in_test && token.kind == dot && last.kind == identifier && is_step)
      return true;
    begins_statement = last.kind == left_curly || last.kind == terminator;
    last = token;
  }
  return false;
}

}  // namespace alloy::runtime

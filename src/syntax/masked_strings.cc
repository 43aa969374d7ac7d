#include "syntax/masked_strings.h"

#include <algorithm>
#include <memory_resource>

#include "syntax/scanner.h"

namespace alloy::syntax {

std::string mask_strings(const std::string& expression) {
  const SourcePointer source = make_source("", expression);
  std::pmr::monotonic_buffer_resource memory;
  Diagnostics ignored;
  Scanner scanner(*source, memory, ignored);
  scanner.begin_colons();
  std::string masked;
  size_t copied = 0;
  Token token;
  for (scanner.next(token); token.kind != TokenKind::end_of_file; scanner.next(token)) {
    const bool is_long_number = token.kind == TokenKind::number && token.text.size() >= 4;
    if (token.kind != TokenKind::string && !is_long_number) continue;
    masked.append(expression, copied, token.position.offset - copied);
    masked += masked.ends_with("env(") ? token.text : is_long_number ? "(secret)" : "\"(secret)\"";
    copied = std::min(token.position.offset + token.text.size(), expression.size());
  }
  return masked.append(expression, copied);
}

}  // namespace alloy::syntax

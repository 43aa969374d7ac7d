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
    if (token.kind != TokenKind::string) continue;
    masked.append(expression, copied, token.position.offset - copied);
    masked += masked.ends_with("env(") ? token.text : "\"(secret)\"";
    copied = std::min(token.position.offset + token.text.size(), expression.size());
  }
  return masked.append(expression, copied);
}

}  // namespace alloy::syntax

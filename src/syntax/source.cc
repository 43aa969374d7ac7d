#include "syntax/source.h"

#include <algorithm>

namespace alloy::syntax {

SourcePointer make_source(std::string name, std::string text) {
  // If lines end with a carriage return only, the first comment would otherwise swallow the file.
  // An editor may have added a last line feed.
  const size_t last = text.find_last_not_of("\r\n");
  if (last != std::string::npos && text.find('\n') > last && text.find('\r') < last)
    std::ranges::replace(text, '\r', '\n');
  return std::make_shared<const Source>(Source{std::move(name), std::move(text)});
}

}  // namespace alloy::syntax

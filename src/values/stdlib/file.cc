// file.*: the names of files.
#include <algorithm>

#include "text/go_strings.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

CallResult path_join(Texts arguments, EvaluationBudget& budget) {
  std::string joined;
  for (const std::string& part : arguments) {
    if (part.empty()) continue;
    if (!joined.empty()) joined += '/';
    joined += part;
  }
  // Normalising the path takes memory for two lists of its parts.
  const auto parts = static_cast<uint64_t>(std::ranges::count(joined, '/'));
  return ChargedValue::make(budget, joined.size() + 2 * parts * sizeof(std::string_view), [&] {
    return Value::string(joined.empty() ? "" : shortest_path(joined));
  });
}

}  // namespace

Value file_namespace() { return make_namespace({{"path_join", text_function(&path_join)}}); }

}  // namespace alloy::stdlib

#include "app/pages/trial_scope.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "values/function.h"
#include "values/stdlib.h"

namespace alloy::app {
namespace {

constexpr std::array<std::string_view, 11> trial_functions = {
    "array.concat",       "coalesce",          "encoding.from_base64", "encoding.from_json",
    "string.split",       "string.to_lower",   "string.to_upper",      "string.trim",
    "string.trim_prefix", "string.trim_space", "string.trim_suffix"};

class RefusedFunction final : public Function {
 public:
  explicit RefusedFunction(std::string name) : name_(std::move(name)) {}

  CallResult call(std::span<const Value>) const override {
    return std::unexpected(
        CallError::plain(fmt::format("{} can't be used here; write its result instead", name_)));
  }

 private:
  const std::string name_;
};

}  // namespace

Scope::Found TrialScope::resolve(std::span<const std::string_view> path) const {
  std::string name = fmt::format("{}", fmt::join(path, "."));
  // A name that isn't found here is looked up in the standard library.
  if (std::ranges::find(trial_functions, name) != trial_functions.end() ||
      find_standard(path.front()) == nullptr)
    return {};
  return {Value::function(std::make_shared<RefusedFunction>(std::move(name))), path.size()};
}

}  // namespace alloy::app

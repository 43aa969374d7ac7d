#include "app/pages/trial_scope.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "values/function.h"
#include "values/stdlib.h"

namespace alloy::app {
namespace {

class RefusedFunction final : public Function {
 public:
  explicit RefusedFunction(std::string name) : name_(std::move(name)) {}

  CallResult call(std::span<const Value>, EvaluationBudget&) const override {
    return std::unexpected(
        CallError::plain(fmt::format("{} can't be used here; write its result instead", name_)));
  }

 private:
  const std::string name_;
};

Scope::Found refused_name(std::span<const std::string_view> path) {
  return {Value::function(std::make_shared<RefusedFunction>(fmt::to_string(fmt::join(path, ".")))),
          path.size()};
}

}  // namespace

// A name that isn't found here is looked up in the standard library.
Scope::Found TrialScope::resolve(std::span<const std::string_view> path) const {
  return is_standard_of_machine(path.front()) ? refused_name(path) : Found{};
}

}  // namespace alloy::app

// Lets `validate --strict` ask about arguments that a component only refuses when it starts,
// without starting it. Plain `validate` has to accept them, so the rules can't be in validate().
// The component defines one constant, with the function that its update() calls:
//
//   const StartRules start_rules = StartRules::of<Arguments, &Arguments::check>();
//
// The function takes the arguments, and the allowed stability level if it needs that. It must not
// depend on files, the environment, the network or the exports of other components.
#pragma once

#include <functional>
#include <type_traits>

#include "base/error.h"
#include "base/stability.h"
#include "schema/fields.h"

namespace alloy {

class StartRules {
 public:
  template <class Arguments, auto rules>
  static StartRules of() noexcept {
    return {schema_of<Arguments>, [](const void* object, Stability allowed) -> Result<> {
              const auto& arguments = *static_cast<const Arguments*>(object);
              if constexpr (std::is_invocable_v<decltype(rules), const Arguments&>) {
                return std::invoke(rules, arguments);
              } else {
                return std::invoke(rules, arguments, allowed);
              }
            }};
  }
  StartRules(const StartRules&) = delete;
  StartRules& operator=(const StartRules&) = delete;

  // Applies the rules for structs of this schema, if there are any.
  static Result<> check(const Schema& schema, const void* arguments, Stability allowed) {
    for (const StartRules* rules = last_; rules != nullptr; rules = rules->previous_)
      if (&rules->schema_ == &schema) return rules->check_(arguments, allowed);
    return {};
  }

 private:
  using Check = Result<> (*)(const void* arguments, Stability allowed);

  StartRules(const Schema& schema, Check function) noexcept
      : schema_(schema), check_(function), previous_(last_) {
    last_ = this;
  }

  // The list is complete before main() begins, and is only read from then on.
  static inline const StartRules* last_ = nullptr;

  const Schema& schema_;
  const Check check_;
  const StartRules* const previous_;
};

}  // namespace alloy

// Memoizes a query that receivers pass on to their own receivers. Where paths split and meet again,
// their number is exponential in the number of components.
#pragma once

#include <future>
#include <map>
#include <memory>
#include <type_traits>
#include <utility>

#include "base/system/stack_room.h"

namespace alloy {

// Returns query(). The calls that this leads to, from the same place in the code, ask each
// receiver once per variant of the query. The outermost call forgets the answers.
template <class Query, class Variant = int>
std::invoke_result_t<Query> ask_once(std::shared_ptr<const void> receiver, Query query,
                                     Variant variant = {}) {
  std::pair key(std::move(receiver), variant);
  using Answers = std::map<decltype(key), std::invoke_result_t<Query>>;
  static constinit thread_local Answers* known = nullptr;
  if (known == nullptr) {
    struct Walk {
      ~Walk() { known = nullptr; }
      Answers answers;
    } walk;
    known = &walk.answers;
    return query();
  }
  if (const auto found = known->find(key); found != known->end()) return found->second;
  if (!is_stack_nearly_full()) return known->emplace(std::move(key), query()).first->second;
  // The stack is nearly full, so the query continues on the fresh stack of another thread.
  auto answer = std::async(std::launch::async, [&query, answers = known] {
    known = answers;
    return query();
  });
  return known->emplace(std::move(key), answer.get()).first->second;
}

}  // namespace alloy

// Runs several requests at once, but never more than a service allows.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/error.h"
#include "base/task.h"
#include "signals/long_targets.h"

namespace alloy::discovery::aws_roles {

template <class T>
struct SideBySide {
  std::function<Task<Result<T>>(size_t index)> work;
  std::vector<T> results;
  size_t next = 0;
  std::optional<Error> problem = std::nullopt;

  static Task<> work_off(std::shared_ptr<SideBySide> all) {
    while (all->next < all->results.size() && !all->problem) {
      const size_t index = all->next++;
      Result<T> result = TargetAllowance::refusal();
      try {
        result = co_await all->work(index);
      } catch (const TargetAllowance::Exceeded&) {  // NOLINT: the result says so.
      }
      if (result) {
        all->results[index] = *std::move(result);
      } else if (!all->problem) {
        all->problem = std::move(result).error();
      }
    }
  }
};

// Calls `work` for each number below `count` and returns the results in their order. After a
// failure no call begins any more, and the first error is returned.
template <class T>
Task<Result<std::vector<T>>> side_by_side(size_t count, size_t at_once,
                                          std::function<Task<Result<T>>(size_t index)> work) {
  const auto all =
      std::make_shared<SideBySide<T>>(SideBySide<T>{std::move(work), std::vector<T>(count)});
  // The workers share one strand, so their common state needs no lock.
  TaskGroup workers(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  for (size_t i = 0; i < std::min(count, std::max<size_t>(at_once, 1)); ++i)
    workers.spawn(SideBySide<T>::work_off(all));
  co_await workers.join();
  if (all->problem) co_return std::unexpected(*std::move(all->problem));
  co_return std::move(all->results);
}

// Joins the lists into one, in their order.
template <class T>
std::vector<T> joined(std::vector<std::vector<T>> lists) {
  std::vector<T> all;
  for (std::vector<T>& list : lists) std::ranges::move(list, std::back_inserter(all));
  return all;
}

}  // namespace alloy::discovery::aws_roles

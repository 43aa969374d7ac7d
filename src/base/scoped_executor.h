// Gives a coroutine a thread-local scope, although it shares its thread with others.
#pragma once

#include <memory>

#include <boost/asio/execution.hpp>
#include <boost/asio/prefer.hpp>
#include <boost/asio/query.hpp>
#include <boost/asio/require.hpp>

#include "base/task.h"

namespace alloy {

// Runs each step of a coroutine, from one wait to the next, while a `State::Scope` lives.
template <class State>
struct ScopedExecutor {
  AnyExecutor strand;
  std::shared_ptr<State> state;

  template <class Step>
  void execute(Step step) const {
    strand.execute([state = state, step = std::move(step)]() mutable {
      const typename State::Scope scope(state.get());
      step();
    });
  }
  template <class Property>
  auto query(Property property) const -> decltype(boost::asio::query(strand, property)) {
    return boost::asio::query(strand, property);
  }
  ScopedExecutor require(boost::asio::execution::blocking_t::never_t never) const {
    return {boost::asio::require(strand, never), state};
  }
  template <class Property>
    requires boost::asio::can_prefer_v<const AnyExecutor&, Property>
  ScopedExecutor prefer(Property property) const {
    return {boost::asio::prefer(strand, property), state};
  }
  bool operator==(const ScopedExecutor&) const noexcept = default;
};

}  // namespace alloy

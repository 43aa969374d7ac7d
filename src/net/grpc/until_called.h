// Lets a coroutine wait for a call back.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/defer.hpp>

#include "base/task.h"

namespace alloy::net::grpc {

// Passes a callback to `start`, and resumes on the caller's strand once it has been called. It must
// be called once, from any thread, perhaps before `start` returns.
template <class Start>
Task<> until_called(Start start) {
  const auto initiate = [&start](auto handler) {
    const auto executor = boost::asio::get_associated_executor(handler);
    auto kept = std::make_shared<decltype(handler)>(std::move(handler));
    start(std::function<void()>(
        [kept, executor] { boost::asio::defer(executor, [kept] { std::move (*kept)(); }); }));
  };
  co_await boost::asio::async_initiate<const boost::asio::use_awaitable_t<>&, void()>(
      initiate, boost::asio::use_awaitable);
}

}  // namespace alloy::net::grpc

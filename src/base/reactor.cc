#include "base/reactor.h"

#include <chrono>
#include <utility>

#include <boost/asio/detail/epoll_reactor.hpp>

namespace alloy {
namespace asio = boost::asio;

namespace {

// Asio looks for events after each round of handlers, which is mostly a single short step.
constexpr std::chrono::microseconds look_interval{200};

// Asio has no public way to tell when its threads rest. One thread at a time calls run().
class Reactor final : public asio::detail::epoll_reactor {
 public:
  using Operations = asio::detail::op_queue<asio::detail::operation>;

  Reactor(asio::execution_context& context, BusyAlarm* alarm)
      : epoll_reactor(context), alarm_(alarm) {}

  // The timeout is 0 if there are handlers to run.
  void run(long timeout_microseconds, Operations& ready) override {
    const bool is_idle = std::exchange(has_found_nothing_, false);
    if (timeout_microseconds == 0) {
      if (std::chrono::steady_clock::now() - looked_at_ >= look_interval) look(0, ready);
    } else if (alarm_ == nullptr) {
      look(timeout_microseconds, ready);
    } else if (is_idle) {
      alarm_->stop();
      look(timeout_microseconds, ready);
      alarm_->start();
    } else {
      // To wait for events that have come already is no rest. Asio calls again if there are none.
      look(0, ready);
      has_found_nothing_ = ready.empty();
    }
  }

 private:
  void look(long timeout_microseconds, Operations& ready) {
    epoll_reactor::run(timeout_microseconds, ready);
    looked_at_ = std::chrono::steady_clock::now();
  }

  BusyAlarm* const alarm_;
  std::chrono::steady_clock::time_point looked_at_;
  bool has_found_nothing_ = false;  // The last call could have waited, and only looked.
};

}  // namespace

void add_reactor(asio::io_context& context, BusyAlarm* alarm) {
  auto* const reactor = new Reactor(context, alarm);  // The context deletes it.
  asio::add_service<asio::detail::epoll_reactor>(context, reactor);
  reactor->init_task();
}

}  // namespace alloy

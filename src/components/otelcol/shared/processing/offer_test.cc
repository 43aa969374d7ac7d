#include "components/otelcol/shared/processing/offer.h"

#include <atomic>
#include <chrono>
#include <latch>
#include <optional>
#include <thread>

#include <doctest/doctest.h>

#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

using namespace std::chrono_literals;

TEST_CASE("work that grows a batch waits until the offer that has the turn ends") {
  std::optional<Offer> first(std::in_place, Offer::Terms());
  Offer::wait_for_turn();
  std::latch has_begun(1);
  std::atomic<bool> has_ended = false;
  std::jthread other([&] {
    const Offer second({});
    const auto start = std::chrono::steady_clock::now();
    has_begun.count_down();
    Offer::wait_for_turn();
    // On a busy machine, the wait may time out.
    CHECK((has_ended || std::chrono::steady_clock::now() - start >= 2s));
  });
  has_begun.wait();
  std::this_thread::sleep_for(20ms);  // This gives the other thread time to go on wrongly.
  has_ended = true;
  first.reset();
}

TEST_CASE("work goes on without a turn if the thread that has the turn waits for it") {
  const Offer first({});
  Offer::wait_for_turn();
  bool has_gone_on = false;
  std::thread([&] {
    const Offer second({});
    Offer::wait_for_turn();
    has_gone_on = true;
  }).join();
  CHECK(has_gone_on);
}

TEST_CASE("only work under a memory limit takes turns, and the next components share the turn") {
  const Offer offer({.batch_bytes = 1000});
  CHECK(Offer::bytes_without_turn() == SIZE_MAX);
  otlp::RequestBudget::set_memory_limit(128 << 20);
  CHECK(Offer::bytes_without_turn() == (4 << 20) + 8000);
  Offer::wait_for_turn();
  const Offer next({});
  CHECK(Offer::bytes_without_turn() == SIZE_MAX);
  otlp::RequestBudget::set_memory_limit(0);
}

}  // namespace alloy::otelcol

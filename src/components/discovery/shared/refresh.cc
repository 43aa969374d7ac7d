// Runs a discoverer's refresh at an interval.
#include "components/discovery/shared/refresh.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/scoped_executor.h"
#include "components/shared/scraping/former_targets.h"
#include "signals/long_targets.h"

namespace alloy::discovery {
namespace asio = boost::asio;

RefreshDiscoverer::RefreshDiscoverer(std::string mechanism, Duration interval,
                                     const DiscoveryContext& context)
    : mechanism_(std::move(mechanism)),
      interval_(interval),
      context_(context),
      failures_(context.metrics.counter("prometheus_sd_refresh_failures_total",
                                        "Number of refresh failures for the given SD mechanism.",
                                        {{"config", ""}, {"mechanism", mechanism_}})),
      durations_(context.summaries.get(
          "prometheus_sd_refresh_duration_seconds",
          "The duration of a refresh in seconds for the given SD mechanism.")),
      duration_histogram_(
          context.metrics.histogram("prometheus_sd_refresh_duration_histogram_seconds",
                                    "The duration of a refresh for the given SD mechanism.",
                                    {0.01, 0.1, 1, 10}, {{"mechanism", mechanism_}})) {
  durations_.add({{"config", ""}, {"mechanism", mechanism_}});
}

Task<> RefreshDiscoverer::run(TargetSink& sink, StopToken stop) {
  while (!stop.stop_requested()) {
    const SteadyTime started = context_.clock.steady();
    co_await look(sink, stop);
    // The interval counts from start to start, so a slower refresh is followed by the next at once.
    if (stop.stop_requested()) break;
    co_await context_.clock.sleep_until(
        std::max(started + interval_, context_.clock.steady() + 1ms), stop);
  }
}

Task<Result<std::vector<TargetGroup>>> RefreshDiscoverer::refresh_within_allowance(StopToken stop) {
  const auto allowance = std::make_shared<TargetAllowance>();
  const AnyExecutor counting =
      ScopedExecutor<TargetAllowance>{co_await asio::this_coro::executor, allowance};
  try {
    auto groups = co_await asio::co_spawn(counting, refresh(std::move(stop)), asio::use_awaitable);
    // Reserves memory for the next refresh's response, its parsed form and a second target list. If
    // the targets and their series took that memory, they could never be replaced.
    constexpr uint64_t copies = 3;
    if (groups)
      headroom_.set(bytes_of_share({.parts = 3, .bytes_max = copies * allowance->taken_bytes()}));
    co_return groups;
  } catch (const TargetAllowance::Exceeded&) {
    co_return TargetAllowance::refusal();
  }
}

Task<> RefreshDiscoverer::look(TargetSink& sink, StopToken stop) {
  const SteadyTime started = context_.clock.steady();
  const auto former = std::make_shared<FormerTargets>(sink.list());
  const AnyExecutor sharing =
      ScopedExecutor<FormerTargets>{co_await asio::this_coro::executor, former};
  auto groups =
      co_await asio::co_spawn(sharing, refresh_within_allowance(stop), asio::use_awaitable);
  *former = FormerTargets();  // Free the old targets; a connection may keep the executor.
  if (stop.stop_requested()) co_return;
  const Duration duration = context_.clock.steady() - started;
  durations_.observe(duration, {{"config", ""}, {"mechanism", mechanism_}});
  duration_histogram_.observe(std::chrono::duration<double>(duration).count());
  if (!groups) {
    failures_.add();
    context_.logger.error("Unable to refresh target groups", {{"err", groups.error()}});
    sink.report(std::unexpected(std::move(groups).error()));
    co_return;
  }
  sink.replace(*std::move(groups));
  sink.report({});
}

Result<> validate_refresh_interval(Duration interval) {
  if (interval <= Duration::zero()) return fail("refresh_interval must be greater than 0");
  return {};
}

std::vector<TargetGroup> single_group(std::string source, std::vector<Target> targets) {
  std::vector<TargetGroup> groups;
  groups.push_back({std::move(source), std::move(targets)});
  return groups;
}

}  // namespace alloy::discovery

// Finds the other nodes, at startup and then at an interval.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/addresses.h"
#include "services/callback_event.h"
#include "services/cluster/cluster_service.h"

namespace alloy {

using cluster::Address;

Task<> ClusterService::join_loop(StopToken stop) {
  if (options_.discover)
    logger_.info("using go-discovery to discover peers");
  else if (!options_.join_addresses.empty())
    logger_.info("using provided peers for discovery",
                 {{"join_peers", fmt::format("{}", fmt::join(options_.join_addresses, ", "))}});
  else
    logger_.info("no peer discovery configured: both join and discover peers are empty");
  co_await join_once(true, stop);
  joined_.notify();
  while (options_.rejoin_interval > Duration::zero()) {
    if (co_await clock_.sleep(options_.rejoin_interval, stop) == Wake::stopped) co_return;
    co_await join_once(false, stop);
  }
}

Task<Result<std::vector<Address>>> ClusterService::find_peers(StopToken stop) {
  std::vector<std::string> entries = options_.join_addresses;
  if (options_.discover) {
    CO_TRY(entries, co_await options_.discover(std::move(stop)));
    // This node is the first one, or all others are gone.
    if (entries.empty()) co_return std::vector<Address>();
  }
  if (entries.empty()) co_return std::vector<Address>();
  co_return co_await cluster::resolve_join_addresses(executor_.blocking(), std::move(entries),
                                                     listen_port_, logger_);
}

Task<> ClusterService::join_once(bool is_first, StopToken stop) {
  std::vector<Address> addresses;
  auto found = co_await find_peers(stop);
  if (found)
    addresses = std::move(*found);
  else if (stop.stop_requested())
    co_return;
  else
    logger_.warn(is_first ? "failed to get peers to join at startup; will create a new cluster"
                          : "failed to refresh list of peers",
                 {{"err", found.error()}});
  if (options_.join_peers_max > 0 && addresses.size() > options_.join_peers_max) {
    std::shuffle(addresses.begin(), addresses.end(), random_);
    addresses.resize(options_.join_peers_max);
  }
  std::vector<std::string> texts;
  for (const Address& address : addresses) texts.push_back(cluster::format_address(address));
  const std::string peers = fmt::format("{}", fmt::join(texts, ","));
  const std::string own =
      cluster::format_address(node_->membership().find(options_.node_name)->address);
  if (is_first) {
    logger_.info("starting cluster node",
                 {{"peers_count", addresses.size()},
                  {"peers", peers},
                  {"advertise_addr", own},
                  {"minimum_cluster_size", options_.minimum_size},
                  {"minimum_size_wait_timeout", options_.minimum_size_timeout}});
  } else {
    logger_.info("rejoining peers", {{"peers_count", addresses.size()},
                                     {"min_cluster_size", options_.minimum_size},
                                     {"peers", peers}});
  }
  if (found && std::ranges::count(texts, own) == std::ssize(texts) &&
      !std::exchange(has_reached_all_, true))
    update_view();
  if (addresses.empty()) co_return;
  CallbackEvent done;
  const auto result = std::make_shared<Result<size_t>>();
  node_->join(std::move(addresses), [result, callback = done.callback()](Result<size_t> joined) {
    *result = std::move(joined);
    callback();
  });
  // Nodes that don't answer must not hold up the end of the program, which ends the attempt, too.
  if (co_await done.event->wait(stop) == Wake::stopped) co_return;
  wake();
  if (result->value_or(0) == texts.size() && !std::exchange(has_reached_all_, true)) update_view();
  if (*result) co_return;
  const std::string problem = "failed to join memberlist: " + result->error().message();
  if (is_first)
    logger_.warn("failed to connect to peers; bootstrapping a new cluster", {{"err", problem}});
  else
    logger_.error("failed to rejoin list of peers", {{"err", problem}});
}

}  // namespace alloy

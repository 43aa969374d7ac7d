#include "components/otelcol/receiver/kubeletstats/cluster_lookup.h"

#include "components/shared/kubernetes/api/api_client.h"
#include "net/url.h"

namespace alloy::otelcol::receiver_kubeletstats {

Task<Result<std::string>> ClusterLookup::get(std::string path, StopToken stop) {
  if (client_ == nullptr) {
    CO_TRY(client_, api_.connect(options_));
  }
  co_return co_await client_->get(std::move(path), timeout_, std::move(stop));
}

Task<Result<Amounts>> ClusterLookup::capacity_of(std::string node, StopToken stop) {
  if (capacity_ && options_.clock.steady() < capacity_expires_) co_return *capacity_;
  // Roles that were made for the Collector allow to list nodes, and perhaps not to get one.
  const auto nodes = co_await get(
      "/api/v1/nodes?resourceVersion=0&fieldSelector=" + net::escape_query("metadata.name=" + node),
      std::move(stop));
  auto capacity = nodes ? parse_node_capacity(*nodes) : std::unexpected(nodes.error());
  if (!capacity && !capacity_)
    co_return std::unexpected(std::move(capacity).error().with_context("node " + node));
  if (capacity) capacity_ = *capacity;
  capacity_expires_ = options_.clock.steady() + 5min;
  co_return *capacity_;
}

Task<Result<VolumeAttributes>> ClusterLookup::read_claim(std::string name_space, std::string claim,
                                                         StopToken stop) {
  const std::string path = kubernetes::core_path(name_space, "persistentvolumeclaims", claim);
  CO_TRY(const auto found, co_await get(path, stop));
  CO_TRY(const auto name, parse_claim(found));
  CO_TRY(const auto volume,
         co_await get("/api/v1/persistentvolumes/" + net::escape_path_segment(name), stop));
  co_return parse_persistent_volume(volume);
}

Task<Result<>> ClusterLookup::add_claimed_volumes(PodsByUid* pods, StopToken stop) {
  std::erase_if(claims_, [&](const auto& entry) { return !pods->contains(entry.first.first); });
  Result<> outcome;
  // One deadline covers all volume claims, so a silent API server delays the metrics only once.
  const SteadyTime deadline = options_.clock.steady() + timeout_;
  for (auto& [uid, pod] : *pods) {
    for (auto& [name, volume] : std::exchange(pod.volumes, {})) {
      const std::pair key(uid, volume.claim);
      if (!volume.claim.empty() && !claims_.contains(key)) {
        if (options_.clock.steady() >= deadline) continue;
        auto read = co_await read_claim(pod.name_space, volume.claim, stop);
        if (!read) {
          outcome = std::unexpected(std::move(read).error().with_context("claim " + volume.claim));
          continue;
        }
        claims_.emplace(key, *std::move(read));
      }
      if (const auto known = claims_.find(key); known != claims_.end())
        for (const auto& [attribute, value] : known->second) volume.attributes[attribute] = value;
      pod.volumes.emplace(name, std::move(volume));
    }
  }
  co_return outcome;
}

}  // namespace alloy::otelcol::receiver_kubeletstats

#include "components/shared/outgoing/storage/ways.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "components/shared/outgoing/storage/withholding.h"

namespace alloy::outgoing {
namespace {

bool is_counted(const DestinationIdentity& each) {
  return !each.address.empty() && !each.way.is_alternative;
}

}  // namespace

OutputIdentity as_one_backend(OutputIdentity destinations) {
  bool has_one = false;
  for (DestinationIdentity& each : destinations)
    if (is_counted(each) && std::exchange(has_one, true)) each.way.is_alternative = true;
  return destinations;
}

size_t count_backends(const OutputIdentity& destinations) {
  std::set<uint64_t> numbers;
  for (const DestinationIdentity& each : destinations)
    if (is_counted(each)) numbers.insert(number_of(each));
  return numbers.size();
}

OutputIdentity with_joined_ways(OutputIdentity destinations) {
  // Short lists of destinations aren't merged, since the stored owners of `failover` count
  // duplicates.
  constexpr size_t usual_size_max = 64;
  if (destinations.size() <= usual_size_max) return destinations;
  OutputIdentity joined;
  std::map<DestinationIdentity, size_t> places;
  for (DestinationIdentity& each : destinations) {
    const Way way = std::exchange(each.way, {.routes = {}, .is_alternative = true});
    const auto [place, is_new] = places.try_emplace(each, joined.size());
    if (is_new) joined.push_back(std::move(each));
    Way& all = joined[place->second].way;
    all.is_alternative &= way.is_alternative;
    all.routes.insert(all.routes.end(), way.routes.begin(), way.routes.end());
  }
  for (DestinationIdentity& each : joined) {
    const std::set routes(each.way.routes.begin(), each.way.routes.end());
    each.way.routes.assign(routes.begin(), routes.end());
  }
  return joined;
}

OutputIdentity behind_route(uint64_t route, OutputIdentity destinations) {
  for (DestinationIdentity& each : destinations)
    if (!each.address.empty()) each.way.routes.push_back(route);
  return destinations;
}

OutputIdentity gone_with_route(OutputIdentity former, const OutputIdentity& next) {
  std::set<uint64_t> numbers;
  std::set<uint64_t> routes;
  for (const DestinationIdentity& each : next) {
    numbers.insert(number_of(each));
    routes.insert(each.way.routes.begin(), each.way.routes.end());
  }
  const auto stays = [&](uint64_t route) { return routes.contains(route); };
  std::erase_if(former, [&](const DestinationIdentity& each) {
    return numbers.contains(number_of(each)) || std::ranges::all_of(each.way.routes, stays);
  });
  return former;
}

}  // namespace alloy::outgoing

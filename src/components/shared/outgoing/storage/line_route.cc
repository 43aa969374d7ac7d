#include "components/shared/outgoing/storage/line_route.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::outgoing {
namespace {

OutputIdentity destinations_behind(const LineRoute::Next& next) {
  std::set<DestinationIdentity> all;
  for (const LogsReceiverPointer& receiver : next.receivers) {
    const auto* const leading = dynamic_cast<const LeadsLinesToDestinations*>(receiver.get());
    if (leading != nullptr)
      std::ranges::move(leading->line_destinations(), std::inserter(all, all.end()));
  }
  for (const std::string& tenant : next.tenants) all.insert(tenant_on_the_way(tenant));
  return {all.begin(), all.end()};
}

// A stage's tenant overrides the writer's, so it becomes part of the writer's identity. Adding or
// removing such a stage therefore also replaces the destination.
std::string route_key_of(const OutputIdentity& all) {
  OutputIdentity writers = without_owners_on_the_way(all);
  for (DestinationIdentity& writer : writers)
    for (const DestinationIdentity& each : all)
      if (is_owner_on_the_way(each)) writer.add_tenant(each.tenant);
  return reader_key_of(writers);
}

}  // namespace

void LineRoute::announce(const Next& next) const {
  if (stored_ != nullptr && has_replacement({key()}, {route_key_of(destinations_behind(next))}))
    stored_->send_held_lines();
}

void LineRoute::set(Next next) {
  MutexLock lock(mutex_);
  std::swap(next_, next);
  lock.unlock();
  if (stored_ != nullptr) stored_->note_new_destinations();
}

OutputIdentity LineRoute::destinations() const {
  MutexLock lock(mutex_);
  const Next next = next_;
  lock.unlock();
  return destinations_behind(next);
}

std::string LineRoute::key() const { return route_key_of(destinations()); }

bool LineRoute::replaces(const std::string& former_key) const {
  return !former_key.empty() && has_replacement({former_key}, {key()});
}

}  // namespace alloy::outgoing

#include "components/shared/outgoing/storage/line_route.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/outgoing/storage/withholding.h"
#include "signals/ask_once.h"

namespace alloy::outgoing {
namespace {

// An entry with this name holds a tenant set by a stage; its account is the writer's number.
constexpr const char* stage_name = "~stage";

LineRoute::Writers writers_in(const OutputIdentity& all) {
  const auto is_stage = [](const auto& each) {
    return each.name == stage_name && each.address.empty();
  };
  LineRoute::Writers writers;
  for (const DestinationIdentity& writer : all) {
    if (is_stage(writer)) continue;
    std::set<std::string>& tenants = writers[writer];
    for (const DestinationIdentity& each : all)
      if (is_stage(each) && each.account == std::to_string(number_of(writer)))
        tenants.insert(each.tenant);
  }
  return writers;
}

OutputIdentity destinations_behind(const LineRoute::Next& next) {
  std::set<DestinationIdentity> all;
  for (const LogsReceiverPointer& receiver : next.receivers) {
    const auto* const leading = dynamic_cast<const LeadsLinesToDestinations*>(receiver.get());
    if (leading == nullptr) continue;
    std::ranges::move(ask_once(receiver, [&] { return leading->line_destinations(); }),
                      std::inserter(all, all.end()));
  }
  if (next.tenants.empty()) return {all.begin(), all.end()};
  for (const auto& [writer, further_on] : writers_in({all.begin(), all.end()}))
    for (const std::string& tenant : next.tenants)
      all.insert(
          {.name = stage_name, .tenant = tenant, .account = std::to_string(number_of(writer))});
  return {all.begin(), all.end()};
}

// A stage's tenant overrides the writer's, so it becomes part of the writer's identity. Adding or
// removing such a stage therefore also replaces the destination.
std::string route_key_of(const OutputIdentity& all) {
  OutputIdentity writers;
  std::set<std::string> tenants;
  for (auto& [writer, own] : writers_in(all)) {
    writers.push_back(writer);
    tenants.merge(own);
  }
  for (DestinationIdentity& writer : writers)
    for (const std::string& tenant : tenants) writer.add_tenant(tenant);
  return reader_key_of(writers);
}

}  // namespace

void LineRoute::announce(const Next& next) const {
  if (stored_ != nullptr)
    stored_->send_held_lines({key()}, {route_key_of(destinations_behind(next))});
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

LineRoute::Writers LineRoute::writers() const { return writers_in(destinations()); }

std::string LineRoute::key() const { return route_key_of(destinations()); }

bool LineRoute::replaces(const std::string& former_key) const {
  return !former_key.empty() && has_replacement({former_key}, {key()});
}

}  // namespace alloy::outgoing

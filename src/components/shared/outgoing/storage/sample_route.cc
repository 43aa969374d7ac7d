#include "components/shared/outgoing/storage/sample_route.h"

#include <algorithm>
#include <iterator>

#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/outgoing/storage/ways.h"
#include "signals/ask_once.h"

namespace alloy::outgoing {

Replaced find_replaced(const OutputIdentity& former, const OutputIdentity& present,
                       const StoredData* stored) {
  if (former == present) return Replaced::none;
  std::vector<bool> has_predecessor(present.size());
  size_t gone = 0;
  for (const DestinationIdentity& each : former) {
    const std::string key = reader_key_of({each});
    bool has_successor = false;
    for (size_t i = 0; i < present.size(); ++i) {
      if (stored != nullptr && stored->are_of_two_pipelines(each, present[i])) continue;
      const std::string next = reader_key_of({present[i]});
      if (!has_replacement({key}, {next}) || may_turn_into(next, key))
        has_predecessor[i] = has_successor = true;
    }
    gone += has_successor ? 0 : 1;
  }
  if (gone == 0 || std::ranges::count(has_predecessor, false) == 0) return Replaced::none;
  return gone == former.size() ? Replaced::all : Replaced::some;
}

SampleRoute::SampleRoute(const alloy::Options& component)
    : stored_(component.services.find<StoredData>()) {}

void SampleRoute::set(std::vector<MetricsReceiverPointer> receivers) {
  MutexLock lock(mutex_);
  if (receivers_ == receivers) return;
  receivers_.swap(receivers);
  lock.unlock();
  if (stored_ != nullptr) stored_->note_new_destinations();
}

OutputIdentity SampleRoute::destinations() const {
  MutexLock lock(mutex_);
  const std::vector<MetricsReceiverPointer> receivers = receivers_;
  lock.unlock();
  OutputIdentity all;
  for (const MetricsReceiverPointer& receiver : receivers) {
    const auto* const leading = dynamic_cast<const LeadsSamplesToDestinations*>(receiver.get());
    if (leading == nullptr) continue;
    std::ranges::move(ask_once(receiver, [&] { return leading->sample_destinations(); }),
                      std::back_inserter(all));
  }
  return with_joined_ways(std::move(all));
}

}  // namespace alloy::outgoing

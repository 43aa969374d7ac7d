// Passes profiles from one component to the next.
#pragma once

#include "base/metrics.h"
#include "signals/profile_batch.h"
#include "signals/receiver.h"

namespace alloy {

using ProfilesReceiver = Receiver<ProfileBatch>;
using ProfilesReceiverPointer = ReceiverPointer<ProfileBatch>;

template <>
struct CapsuleTraits<ProfilesReceiver> {
  static constexpr std::string_view name = "pyroscope.Appendable";
  static constexpr std::string_view implementation_name = name;
};

// The API shows profile receivers by their type alone, without a name.
template <>
inline std::string ExportedReceiver<ProfileBatch>::capsule_display() const {
  return {};
}

// A fan-out that counts what went through.
class ProfilesFanout : public Fanout<ProfileBatch> {
 public:
  // Registers pyroscope_fanout_latency and pyroscope_forwarded_entries_total.
  explicit ProfilesFanout(MetricRegistry& metrics);

  Result<> receive(const ProfileBatch& batch);

 private:
  Counter& forwarded_;
  Histogram& latency_;
};

using ProfilesRelay = Relay<ProfileBatch, ProfilesFanout>;

}  // namespace alloy

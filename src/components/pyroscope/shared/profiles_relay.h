// The receiver of components that change the labels of profiles on their way.
#pragma once

#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/pyroscope/shared/debug_info.h"
#include "schema/fields.h"
#include "signals/profiles_receiver.h"

namespace alloy::pyroscope {

class LabelChanger : public ProfilesRelay, public HasDebugInfoEndpoint {
 public:
  LabelChanger(std::string name, MetricRegistry& metrics)
      : ProfilesRelay(std::move(name), metrics) {}

  void set_receivers(std::vector<ProfilesReceiverPointer> receivers) {
    fanout().set_receivers(receivers);
    const MutexLock lock(receivers_mutex_);
    receivers_ = std::move(receivers);
  }
  std::optional<DebugInfoEndpoint> debug_info_endpoint() const override {
    std::vector<ProfilesReceiverPointer> receivers;
    {
      const MutexLock lock(receivers_mutex_);
      receivers = receivers_;
    }
    return find_debug_info_endpoint(receivers);
  }

 protected:
  // Passes the batch on with these labels, which only have to live during the call.
  Result<> pass_on(ProfileBatch batch, std::span<const Label> labels) {
    batch.labels = labels;
    return fanout().receive(batch);
  }

 private:
  mutable Mutex receivers_mutex_;
  std::vector<ProfilesReceiverPointer> receivers_ GUARDED_BY(receivers_mutex_);
};

struct ReceiverExports {
  ProfilesReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&ReceiverExports::receiver>("receiver", "Receives profiles."));
  }
};

}  // namespace alloy::pyroscope

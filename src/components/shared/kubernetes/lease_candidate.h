// Competes with other processes for a Lease, by the rules of client-go's leader election.
//
// The API server accepts a change only from somebody who has seen the latest version, so only one
// competitor wins. Clocks needn't agree: the others take over when they have seen no change for the
// whole duration, and the holder gives up earlier.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "components/shared/kubernetes/api/api_client.h"

namespace alloy::kubernetes {

// A candidate runs on the strand of its component and sets that component's health.
class LeaseCandidate {
 public:
  // Selects how a Lease is changed, since an RBAC role may permit only one of these verbs.
  enum class Verb : unsigned char { patch, update };

  struct Settings {
    std::shared_ptr<ApiClient> client;
    std::string name_space;
    std::string name;
    Duration duration;
    Duration renew_deadline;  // The holder gives up this long after its last renewal began.
    Duration retry_period;
    Verb verb;
  };

  // `on_change` is called when this process acquires or loses the Lease.
  LeaseCandidate(const Options& options, std::function<void(bool)> on_change);

  // Applies the settings and starts over without the Lease. Call it at least once before run().
  void configure(Settings settings);
  Task<> run(StopToken stop);

 private:
  using SettingsPointer = std::shared_ptr<const Settings>;

  // The Lease as the API server has it.
  struct Record {
    std::string version;   // Empty if the Lease doesn't exist.
    std::string metadata;  // The metadata as JSON, which an update must send back.
    std::string holder;
    std::string acquire_time;
    int64_t transitions = 0;
    Duration duration{};
  };

  static Result<Record> parse_record(std::string_view body);
  Task<Result<bool>> compete(SettingsPointer settings, Duration duration, StopToken stop);
  Task<Result<bool>> claim(SettingsPointer settings, Duration duration, StopToken stop);
  std::string claim_json(const Settings& settings, Duration duration) const;
  Duration time_left(Duration limit) const;
  void set_held(std::optional<SteadyTime> until);

  const Options& options_;
  Clock& clock_;
  const std::function<void(bool)> on_change_;
  const std::string identity_;
  SettingsPointer settings_;
  Record seen_;
  SteadyTime seen_since_;
  std::optional<SteadyTime> held_until_;
};

}  // namespace alloy::kubernetes

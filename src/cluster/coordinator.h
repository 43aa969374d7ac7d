// Makes the plans of a cluster and sees that all nodes get them. It runs on the participant whose
// name comes first. It keeps nothing that the next one can't learn again from the plan and from
// one round of reports. Like Membership, this is a state machine that only reacts to calls.
#pragma once

#include <optional>
#include <random>

#include "cluster/balance.h"
#include "cluster/plan_schedule.h"

namespace alloy::cluster {

// A plan is sent at least this long before it takes effect.
inline constexpr Duration plan_lead = 2s;

// Nodes report less often in large clusters, so that the coordinator's traffic has a limit.
Duration report_interval(size_t nodes);

class Coordinator {
 public:
  struct Options {
    std::string name;
    std::string zone_label;
    uint64_t seed = 0;
  };
  // New plans are put into `schedule`, which is that of the coordinator's own node.
  Coordinator(Options options, const Clock& clock, PlanSchedule& schedule);

  struct Roster {
    std::vector<std::string> peers;         // All nodes, except those known to use the hash ring.
    std::vector<std::string> participants;  // The participating nodes, sorted by name.
    std::string ring_node = {};  // Some node that assigns work by hash ring, not by load.
  };
  void set_roster(Roster roster);
  void on_report(std::string_view node, LoadReport report);

  struct Letter {
    std::string to;
    std::shared_ptr<const std::string> body;
    uint64_t plan = 0;  // The plan's id, or 0 in a request for a report.
    WallTime from = {};
  };
  // Returns the messages to send. Call it a few times per second while a plan is pending.
  std::vector<Letter> tick();
  // Report each message with one of these two methods. Until then, its node gets no further one.
  void on_delivered(const Letter& letter);
  void on_failed(const Letter& letter);

 private:
  struct Contact {
    SteadyTime heard;  // The time of the node's last report, or of its appearance.
    std::optional<LoadReport> report = {};
    uint64_t plan = 0;  // The node's latest plan, and the start time that it was told.
    WallTime from = {};
    size_t bytes_under_way = 0;  // The size of the message that is in flight.
    SteadyTime quiet_until = {};
    std::optional<SteadyTime> overloaded_since = {};
  };

  std::optional<Plan> plan_for_members() const;
  std::optional<Plan> plan_for_loads();
  Balance::Reports usable_reports() const;
  std::set<std::string> find_overloaded(const Balance& balance);
  void publish(Plan plan);
  void postpone_if_unconfirmed();
  std::string encode_update(uint64_t known_plan) const;
  std::vector<Letter> write_letters();

  const Options options_;
  const Clock& clock_;
  PlanSchedule& schedule_;
  std::mt19937_64 random_;
  Roster roster_;
  std::map<std::string, Contact, std::less<>> contacts_;
  int postponements_ = 0;
  // The last round found nothing to move, and no node has come or gone since.
  bool is_calm_ = false;
  SteadyTime last_round_;
  SteadyTime last_plan_;
};

}  // namespace alloy::cluster

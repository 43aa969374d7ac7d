// A cluster that shares targets by load, in virtual time and drawn from one seed. Reports, plans,
// their encoding and the coordinator are the program's. Gossip is left out, since simulation.h
// covers it: all nodes on one side of a split learn of a change at once.
#pragma once

#include <array>
#include <deque>

#include "cluster/coordinator.h"
#include "cluster/placement.h"

namespace alloy::cluster {

struct LoadScenario {
  uint64_t seed = 1;
  size_t nodes = 10;
  size_t targets = 2000;  // Their sizes follow a Pareto distribution, up to about 0.8 nodes.
  std::vector<std::string> node_zones = {""};    // Nodes and targets get these zones and weights
  std::vector<std::string> target_zones = {""};  // in turn.
  std::vector<uint32_t> weights = {weight_default};
  double loss = 0;  // The part of the messages that get lost.
};

// What has happened since the last call of take_outcome(), on the larger side of a split. Loads are
// parts of the whole.
struct LoadOutcome {
  double excess = 0;       // How far the fullest node is above its fair share at the end.
  double ring_excess = 0;  // The same with the plain ring.
  double moved = 0;
  double ring_moved = 0;
  double out_of_zone = 0;
  Duration last_move{};     // Since the beginning.
  Duration disagreement{};  // For so long, nodes had different plans in force.
  double node_bytes = 0;  // Sent and received per second, by the mean node and by the coordinator.
  double coordinator_bytes = 0;
  size_t plan_bytes = 0;  // The size of the whole plan.
};

class LoadSimulation {
 public:
  explicit LoadSimulation(LoadScenario scenario);

  // Starts a new node, and returns its index.
  size_t add_node();
  void stop(size_t index);
  // Starts a stopped node again. It has forgotten everything.
  void start(size_t index);
  // The first `count` nodes lose contact with the others; zero heals.
  void split(size_t count);
  // Names a member that uses the ring; empty: there is none.
  void set_ring_node(std::string name);
  // Each minute, each target gets another size within this part around its usual one.
  void set_wavering(double part) { wavering_ = part; }

  void run_for(Duration duration);
  LoadOutcome take_outcome();
  bool is_placed_by_load() const { return sides_[0].placement != nullptr; }

 private:
  struct VirtualClock final : Clock {
    Duration now = 1h;
    WallTime wall() const override { return WallTime(now); }
    SteadyTime steady() const override { return SteadyTime(now); }
    Task<Wake> sleep_until(SteadyTime, StopToken) override { co_return Wake::stopped; }
  };
  struct Target {
    uint64_t key;
    const std::string* zone;
    Load load;
  };
  struct Host {
    std::string name;
    NodeProfile profile;
    bool is_up = true;
    bool takes_part = false;
    PlanSchedule schedule = {};
    Duration report_due{};
  };
  // The nodes that can reach each other.
  struct Side {
    std::vector<size_t> hosts;
    std::vector<std::string> participants;
    size_t leader = 0;
    std::optional<Coordinator> coordinator;
    bool has_new_roster = false;
    std::shared_ptr<const Plan> plan;
    std::shared_ptr<const Placement> placement;
    Ring ring;
    std::vector<uint32_t> owners;  // For each target, like the next two.
    std::vector<uint32_t> ring_owners;
    std::vector<Duration> owned_since;
    std::vector<std::vector<uint32_t>> owned;  // For each host.
    std::map<size_t, LoadReport> measured;
    int64_t measured_minute = 0;
  };

  void regroup();
  void step(Side& side);
  void assign(Side& side);
  const std::shared_ptr<const Plan>& plan_of(const Side& side) const;
  LoadReport measure(Side& side, size_t index);
  void report(Side& side, size_t index);
  void deliver(Side& side);
  bool is_lost() { return static_cast<double>(random_() % 1000) < 1000 * scenario_.loss; }
  double excess_of(const std::vector<uint32_t>& owners) const;

  const LoadScenario scenario_;
  VirtualClock clock_;
  std::mt19937_64 random_;
  std::vector<Target> targets_;
  double total_load_ = 0;
  std::deque<Host> hosts_;
  std::unordered_map<std::string, uint32_t> by_name_;
  std::array<Side, 2> sides_;
  size_t split_ = 0;
  std::string ring_node_;
  double wavering_ = 0;
  LoadOutcome outcome_;
  Duration outcome_since_ = clock_.now;
  size_t bytes_ = 0;
};

}  // namespace alloy::cluster

// Decides which pieces of work move between nodes. A node's level is its load divided by its fair
// share. Only nodes above `overload_level` give work away, and then enough to end well below it, so
// that a fluctuating load doesn't move work back and forth.
#pragma once

#include <set>

#include "cluster/plan.h"

namespace alloy::cluster {

inline constexpr double overload_level = 1.12;

class Balance {
 public:
  // The reports by participant name. A node without a usable report has null, and neither gives nor
  // takes work. The reports and the plan must outlive this object.
  using Reports = std::map<std::string, const LoadReport*, std::less<>>;
  Balance(const Plan& plan, const Reports& reports);

  // The levels of the nodes that have reported.
  std::map<std::string, double> levels() const;
  // Moves work off these nodes, and back to zones that have room again. Call it once.
  void relieve(const std::set<std::string>& overloaded);
  // Returns the plan with the moves and the reported loads. It still has the old id.
  Plan plan() const;

 private:
  struct Bin;
  struct Held {
    const Piece* piece;
    const Bin* reporter;
    MoveReason reason = MoveReason::overload;
  };
  struct Bin {
    std::string name;
    std::string zone;
    double share = 0;
    double load = 0;
    double large_load = 0;  // The part of the load from large work items.
    size_t pins = 0;
    std::vector<Held> pieces = {};

    double level() const { return load / share; }
  };
  // Selects which of a node's load figures is compared.
  using Measure = double Bin::*;
  enum class Reach : uint8_t { own_zone, anywhere };

  bool is_large(const Piece& piece) const;
  bool needs_pin(const Piece& piece, const Bin& bin) const;
  void add(Bin& bin, const Held& held);
  void move(Bin& from, size_t index, Bin& to, MoveReason reason);
  Bin* find_room(const Piece& piece, Reach reach, Measure measure, double level_max);
  bool move_one_large(Bin& from);
  void shed(Bin& from, Reach reach, double goal);
  void return_to_zones();
  void describe(Plan& plan) const;

  const Plan& plan_;
  const Reports& reports_;
  std::vector<Bin> bins_;
  std::map<std::string, std::vector<Bin*>, std::less<>> zones_;  // Zone "" lists all nodes.
  std::set<Bin*> to_relieve_;
  double mean_share_ = 0;
  size_t pins_max_ = 0;  // The maximum number of pins per node.
};

}  // namespace alloy::cluster

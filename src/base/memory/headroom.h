// Reserves memory that a component needs only now and then, such as for saving its state. New
// targets may not use it, since they would keep it. Requests may, since they end.
#pragma once

#include <cstdint>

namespace alloy {

class Headroom {
 public:
  // Components that need their headroom only for a moment take turns, so just the largest of theirs
  // is kept free. All others are added up.
  enum class Use : uint8_t { side_by_side, in_turn };

  explicit Headroom(Use use = Use::side_by_side) : use_(use) {}
  ~Headroom() { set(0); }
  Headroom(const Headroom&) = delete;
  Headroom& operator=(const Headroom&) = delete;

  void set(uint64_t bytes);

  // Returns what all components together want to be free.
  static uint64_t total_bytes();

 private:
  const Use use_;
  uint64_t bytes_ = 0;
};

}  // namespace alloy

// Consistent hashing. Every node of a cluster computes the same owners from the names alone.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::cluster {

// XXH64 with seed 0: how the protocol hashes names and keys.
uint64_t string_key(std::string_view text);

// An immutable ring of the nodes' tokens. A key belongs to the node with the first token at or
// after it, going round from the end to the start. Copies share everything.
class Ring {
 public:
  static constexpr size_t tokens_per_node = 512;

  // The empty ring owns nothing.
  Ring() = default;
  // Names may come in any order, without repetition.
  explicit Ring(std::vector<std::string> names);
  // A ring in which each node has as many tokens as the map says, and at least one.
  using TokenCounts = std::map<std::string, size_t>;
  static Ring weighted(const TokenCounts& counts);

  // Returns the nodes' names, sorted.
  const std::vector<std::string>& names() const;
  // The owner's name; null if the ring is empty.
  const std::string* owner(uint64_t key) const;
  // Returns the owners of `count` replicas, the primary first. Fails with "not enough nodes: need
  // at least <count>, have <nodes>".
  Result<std::vector<std::string>> owners(uint64_t key, size_t count) const;

 private:
  struct Tokens;

  std::shared_ptr<const Tokens> tokens_;  // Null stands for the empty ring.
};

// The tokens of a node in the order in which they are generated.
std::vector<uint64_t> tokens_of(std::string_view name, size_t count = Ring::tokens_per_node);

}  // namespace alloy::cluster

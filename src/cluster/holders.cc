#include "cluster/holders.h"

#include <algorithm>
#include <array>

namespace alloy::cluster {
namespace {

// The node with the highest rank stands in, so a target only moves when that node comes or goes.
uint64_t rank_of_heir(uint64_t name_key, uint64_t key) {
  std::array<char, sizeof key> bytes{};
  for (size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>((name_key ^ key) >> 8 * i);
  return string_key({bytes.data(), bytes.size()});
}

}  // namespace

Holders::Holders(const std::string& self, std::shared_ptr<const Holdings> others, Work work)
    : others_(std::move(others)), work_(work) {
  if (!others_ || others_->empty()) return;
  heirs_.push_back({&self, string_key(self), nullptr});
  for (const auto& [name, holding] : *others_) {
    if (std::ranges::binary_search(holding->components, work.component)) {
      heirs_.push_back({&name, string_key(name), nullptr});
    } else if (holding->targets) {
      const Node node{&name, string_key(name), &*holding->targets};
      lacking_.emplace(name, node);
      if (!node.targets->empty()) heirs_.push_back(node);
    }
  }
}

bool Holders::has(const Node& node, uint64_t key) const {
  return node.targets == nullptr ||
         std::ranges::binary_search(*node.targets, work_.listed_key(key));
}

const std::string* Holders::owner(uint64_t key, const std::string* usual, const Ring& ring) const {
  const auto lacking = usual != nullptr ? lacking_.find(*usual) : lacking_.end();
  if (lacking == lacking_.end() || has(lacking->second, key)) return usual;
  const auto is_member = [&](const Node& node) {
    return std::ranges::binary_search(ring.names(), *node.name);
  };
  const std::string* best = usual;
  uint64_t best_rank = 0;
  ptrdiff_t able = 0;
  for (const Node& heir : heirs_) {
    if (!has(heir, key) || !is_member(heir)) continue;
    ++able;
    const uint64_t rank = rank_of_heir(heir.name_key, key);
    if (rank < best_rank) continue;
    best = heir.name;
    best_rank = rank;
  }
  const auto is_unable = [&](const auto& entry) {
    return !has(entry.second, key) && is_member(entry.second);
  };
  return able >= std::ranges::count_if(lacking_, is_unable) ? best : usual;
}

bool Holders::is_lacked_in(const Ring& ring) const {
  return std::ranges::any_of(lacking_, [&](const auto& entry) {
    return std::ranges::binary_search(ring.names(), entry.first);
  });
}

}  // namespace alloy::cluster

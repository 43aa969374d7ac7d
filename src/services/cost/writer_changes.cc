#include "services/cost/writer_changes.h"

#include <algorithm>

#include "services/cost/labels.h"

namespace alloy::cost {
namespace {

constexpr size_t noted_names_max = 100;
constexpr size_t noted_name_bytes_max = 256;
constexpr size_t noted_values_max = 1000;

bool has_room_for(std::string_view name, size_t names) {
  return names < noted_names_max && name.size() <= noted_name_bytes_max;
}

}  // namespace

void WriterChanges::note(std::span<const Label> before, std::span<const Label> after) {
  auto former = before.begin();
  const auto pass_removed = [&](const Label* next) {
    for (; former != before.end() && (next == nullptr || former->name < next->name); ++former)
      if (has_room_for(former->name, removed_.size()) && !removed_.contains(former->name))
        removed_.emplace(former->name);
  };
  for (const Label& label : after) {
    pass_removed(&label);
    const bool was_there = former != before.end() && former->name == label.name;
    if (was_there && (former++)->value == label.value) continue;
    auto known = origins_.find(label.name);
    if (known == origins_.end() && !has_room_for(label.name, origins_.size())) continue;
    if (known == origins_.end()) known = origins_.try_emplace(std::string(label.name)).first;
    Origin& origin = known->second[known->second.size() < noted_values_max ? hash_of(label) : 0];
    origin = std::max(origin, was_there ? Origin::changed : Origin::added);
  }
  pass_removed(nullptr);
}

void WriterChanges::add(const WriterChanges& other) {
  removed_.insert(other.removed_.begin(), other.removed_.end());
  for (const auto& [name, values] : other.origins_) {
    auto& own = origins_[name];
    for (const auto& [hash, origin] : values) own[hash] = std::max(own[hash], origin);
  }
}

WriterChanges::Origin WriterChanges::origin_of(const Label& label) const {
  const auto known = origins_.find(label.name);
  if (known == origins_.end()) return Origin::data;
  auto found = known->second.find(hash_of(label));
  if (found == known->second.end()) found = known->second.find(0);
  return found == known->second.end() ? Origin::data : found->second;
}

}  // namespace alloy::cost

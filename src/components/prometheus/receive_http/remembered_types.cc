#include "components/prometheus/receive_http/remembered_types.h"

namespace alloy::prometheus::receive_http {

std::shared_ptr<DeclaredTypes> RememberedTypes::add(const DeclaredTypes& told) {
  constexpr size_t families_max = 20'000;
  constexpr size_t name_bytes_max = 256;
  const MutexLock lock(mutex_);
  for (const auto& [name, type] : told.families()) {
    auto known = by_name_.find(name);
    if (known == by_name_.end()) {
      if (by_name_.size() >= families_max || name.size() > name_bytes_max) return nullptr;
      known = by_name_.emplace(name, FamilyType::unknown).first;
    }
    if (std::exchange(known->second, type) != type) all_ = nullptr;
  }
  if (all_ == nullptr) {
    all_ = std::make_shared<DeclaredTypes>();
    for (const auto& [name, type] : by_name_) all_->add(name, type);
    all_->sort();
  }
  return all_;
}

}  // namespace alloy::prometheus::receive_http

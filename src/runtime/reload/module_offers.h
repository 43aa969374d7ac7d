// Collects the new contents of imported modules that wait for a reload (--config.on-failure=keep).
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "runtime/imports/import_node.h"

namespace alloy::runtime {

// This is a snapshot of the pending module contents, taken at construction.
class ModuleOffers {
 public:
  explicit ModuleOffers(const std::shared_ptr<Module>& root);

  bool has_new() const { return !new_.empty(); }
  bool has_refused() const { return has_refused_; }
  // Refuses the new module contents, except any that a load has applied since the snapshot.
  void refuse_new(std::string_view reason) const;
  size_t count_new() const { return new_.size(); }
  void renew(size_t index) const { new_[index].first->renew_offer(); }

 private:
  std::vector<std::pair<std::shared_ptr<ImportNode>, ConfigSource>> new_;
  bool has_refused_ = false;
};

}  // namespace alloy::runtime

// Tells a service when components get their arguments together. In between, some have their new
// ones and others don't, so no conclusion about the whole graph holds.
#pragma once

#include <string_view>

#include "component/services.h"

namespace alloy {

// Is told about configuration loads, from any thread. Loads of modules may overlap.
class LoadObserver {
 public:
  virtual ~LoadObserver() = default;
  virtual void begin_load() = 0;
  // The load changes or removes a source, so a pipeline may get another customer's data.
  virtual void note_changing_sources() = 0;
  // The load is that of a whole configuration, not only of a module in it.
  virtual void note_new_configuration() = 0;
  // All components are updated, and the removed ones have stopped.
  virtual void end_load() = 0;
  // Tells whether the component stores data under a tenant or account that its outputs no longer
  // lead to. It then needs an update, even if its arguments are the same.
  virtual bool stores_for_former_owner(std::string_view global_id) const = 0;
};

class ObservedLoad {
 public:
  explicit ObservedLoad(const Services& services) : observer_(services.find<LoadObserver>()) {
    if (observer_ != nullptr) observer_->begin_load();
  }
  ~ObservedLoad() {
    if (observer_ != nullptr) observer_->end_load();
  }
  ObservedLoad(const ObservedLoad&) = delete;
  ObservedLoad& operator=(const ObservedLoad&) = delete;

 private:
  LoadObserver* const observer_;
};

}  // namespace alloy

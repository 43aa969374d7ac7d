// Services that components share at run time, such as the HTTP server and the cluster. Components
// find a service by the type of its interface. The program adds all services before it creates the
// first component.
#pragma once

#include <utility>
#include <vector>

#include "base/error.h"

namespace alloy {

class Services {
 public:
  // The service must outlive every component.
  template <class Interface>
  void add(Interface& service) {
    entries_.emplace_back(&key<Interface>, &service);
  }

  // The service behind an interface; null where the program runs without it.
  template <class Interface>
  Interface* find() const {
    for (const auto& [type, service] : entries_)
      if (type == &key<Interface>) return static_cast<Interface*>(service);
    return nullptr;
  }
  // Returns a service that every program has, and aborts if it is missing.
  template <class Interface>
  Interface& get() const {
    auto* service = find<Interface>();
    ASSERT(service != nullptr);
    return *service;
  }

 private:
  template <class Interface>
  static inline char key = 0;

  std::vector<std::pair<const void*, void*>> entries_;
};

}  // namespace alloy

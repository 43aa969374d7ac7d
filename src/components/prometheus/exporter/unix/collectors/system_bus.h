// Questions to services on the system's D-Bus. The library behind it is loaded when the first
// connection is opened.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"

struct sd_bus;
struct sd_bus_message;

namespace alloy::prometheus::exporter_unix {

// An object of a service, and the interface that is meant.
struct BusObject {
  const char* service;
  std::string path;
  const char* interface;
};

// One connection; not for several threads.
class SystemBus {
 public:
  static Result<std::unique_ptr<SystemBus>> open();
  ~SystemBus();
  SystemBus(const SystemBus&) = delete;
  SystemBus& operator=(const SystemBus&) = delete;

  Result<std::string> read_text(const BusObject& object, const char* property) const;
  // Reads a value of the type 't' (64 bits), 'u' (32 bits) or 'b'.
  Result<uint64_t> read_number(const BusObject& object, const char* property, char type) const;

  // Calls a D-Bus method without arguments that returns a list of structs. `types` has a letter
  // ('s', 'o' or 'u') per struct member. Numbers are returned as text too.
  Result<std::vector<std::vector<std::string>>> list(const BusObject& object, const char* method,
                                                     const char* types) const;

 private:
  explicit SystemBus(sd_bus* bus) : bus_(bus) {}
  Result<> check(int code, std::string_view what, const char* message) const;

  sd_bus* bus_;
  // After a timeout, no further requests are sent, because a scrape doesn't have enough time.
  mutable bool is_silent_ = false;
};

}  // namespace alloy::prometheus::exporter_unix

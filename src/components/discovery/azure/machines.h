// Azure's virtual machines and their network interfaces.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/shared/target_groups.h"
#include "text/json_document.h"

namespace alloy::discovery::azure {

struct Machine {
  std::string id;
  std::string name;
  std::string computer_name;
  std::string location;
  std::string os_type;
  std::string size;
  std::string scale_set;  // Empty for a machine that is in no scale set.
  std::vector<std::pair<std::string, std::string>> tags;
  std::vector<std::string> interfaces;  // The ids of the machine's network interfaces.
};
Machine read_machine(JsonNode node, std::string scale_set);

// Describes an interface: its addresses, and whether it is the machine's primary one.
struct Interface {
  std::optional<bool> is_primary;  // Unset for VMs that are deallocated.
  std::string private_address;
  std::string public_address;
};
Interface read_interface(JsonNode node);

struct Place {
  std::string subscription_id;
  std::string tenant_id;
  int port = 80;
};
Target machine_target(const Machine& machine, const Interface& interface, const Place& place);

// Returns the group "rg" of an id such as "/subscriptions/s/resourceGroups/rg/providers/…".
std::string resource_group_of(std::string_view id);

}  // namespace alloy::discovery::azure

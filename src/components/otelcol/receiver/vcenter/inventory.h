// The inventory of a vCenter server and its structure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "components/otelcol/receiver/vcenter/vsphere.h"

namespace alloy::otelcol::receiver_vcenter {

class Inventory {
 public:
  explicit Inventory(std::vector<ManagedObject> objects);

  // Returns the properties to request.
  static const Vsphere::Wanted& wanted();

  // Returns all objects of these types.
  std::vector<const ManagedObject*> all(std::initializer_list<std::string_view> types) const;
  // Returns null if no object has the id.
  const ManagedObject* find(const std::string& id) const;
  // Returns the object itself or its nearest ancestor of this type.
  const ManagedObject* around(const ManagedObject& object, std::string_view type) const;
  // Returns an inventory path such as "/Berlin/host/cluster/Resources/pool".
  std::string path_of(const ManagedObject& object) const;

 private:
  // A machine in a vApp has no folder, so its host counts as its parent.
  const ManagedObject* parent_of(const ManagedObject& object) const;

  std::map<std::string, ManagedObject> objects_;
};

}  // namespace alloy::otelcol::receiver_vcenter

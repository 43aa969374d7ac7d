// The processes of this machine, from /proc.
#pragma once

#include <string>
#include <vector>

#include "components/shared/target_groups.h"

namespace alloy::discovery::process {

// Selects the facts that become labels.
struct Facts {
  bool cwd = false;
  bool exe = false;
  bool commandline = false;
  bool username = false;
  bool uid = false;
  bool container_id = false;
  bool cgroup_path = false;
};

// Returns one target per process, except for processes that end meanwhile or can't be read. `proc`
// is the mount point of procfs.
Result<std::vector<Target>> list_processes(const Facts& facts, const std::string& proc = "/proc");

// The id of the container that a process is in, from its cgroup file: 64 hexadecimal digits at the
// end of a path. Empty for none.
std::string container_id_of(std::string_view cgroup);

// Gives processes the labels of their containers. Containers without a process are included too.
std::vector<Target> join_containers(const std::vector<Target>& processes,
                                    const TargetList& containers);

}  // namespace alloy::discovery::process

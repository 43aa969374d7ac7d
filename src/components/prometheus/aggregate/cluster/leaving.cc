// A leaving node hands over its totals and backup copies, even while another node doesn't answer.
#include "components/prometheus/aggregate/cluster/messages.h"
#include "components/prometheus/aggregate/cluster/sharing.h"

namespace alloy::prometheus::aggregate {

Task<> Sharing::leave() {
  TaskGroup sending(component_.strand, TaskGroup::Strands::shared);
  notice_pause();
  follow_cluster();
  // A node that stops together with its peers may wrongly take itself for the last one.
  has_left_peers_ = component_.clock.steady() < peers_seen_ + pause_max;
  set_owners(owners_.without_self());
  // If all other nodes have failed, each is tried once more.
  if (stand_in_for("") == nullptr) failed_nodes_.clear();
  distribute(sending);
  co_await sending.join();
  if (!waiting_.empty() && stand_in_for("") != nullptr) {
    distribute(sending);
    co_await sending.join();
  }
  set_owners({});
  distribute(sending);
}

// Returns an owner that hasn't failed and is neither this node nor `node`, or null. An owner
// without a pending call is preferred. It forwards the records that it gets to their owners.
const std::string* Sharing::stand_in_for(const std::string& node) const {
  const std::string self = cluster_.view()->self;
  const std::string* found = nullptr;
  for (const std::string& name : owners_.names()) {
    if (name == node || name == self || failed_nodes_.contains(name)) continue;
    if (found == nullptr || is_slow(*found)) found = &name;
  }
  return found;
}

// Hands this node's backup copies to other nodes, as a paused or failed owner can't renew them.
void Sharing::leave_copies(TaskGroup& calling) {
  MutexLock lock(mutex_);
  auto copies = copies_.take_all();
  lock.unlock();
  for (auto& [owner, copy] : copies) calling.spawn(leave_copy(std::move(copy)));
}

Task<> Sharing::leave_copy(CopyPart copy) {
  const std::string* const stand_in = stand_in_for(copy.owner);
  if (stand_in == nullptr) co_return;
  const std::string node = *stand_in;
  Messages parts;
  if (!read_records(copy.records, std::bind_front(&Messages::add, &parts))) co_return;
  for (std::string& records : parts.take()) {
    copy.records = std::move(records);
    if (!co_await calls_.send(node, component_.global_id() + std::string(left_copy_suffix),
                              copy.encode()))
      break;
  }
}

Result<> Sharing::take_left_copy(std::string_view message) {
  TRY(const CopyPart part, CopyPart::decode(message));
  const MutexLock lock(mutex_);
  copies_.extend(part);
  return {};
}

}  // namespace alloy::prometheus::aggregate

#include "components/shared/outgoing/request_order.h"

#include <utility>

namespace alloy::outgoing {
namespace {

// Beyond this many, waiting requests free their payload, and read it from disk again later.
constexpr size_t loaded_ahead_max = 2;

}  // namespace

bool RequestOrder::add(const RequestPointer& request) {
  if (!request->is_ordered) return true;
  const queue::RecordInfo& info = request->record.header.info;
  decltype(Group::name) name = {nullptr, info.format, 0};
  if (request->order_keys.empty()) {
    request->order_keys = {info.lane};
    name = {nullptr, 0, 1};  // All single-lane requests share a group, whatever their log.
    if (info.lanes > 1) name = {request->source.get(), info.kind, info.lanes};
  }
  if (groups_.empty() || groups_.back().name != name) groups_.emplace_back().name = name;
  Group& group = groups_.back();
  for (const uint64_t key : request->order_keys) {
    Request* const before = std::exchange(group.last_with_key[key], request.get());
    if (before == nullptr || before == request.get()) continue;
    if (!before->followers_.empty() && before->followers_.back() == request.get()) continue;
    before->followers_.push_back(request.get());
    ++request->awaited_;
  }
  request->is_in_order = true;
  group.members.emplace(request.get(), request);
  if (request->awaited_ == 0) {
    if (groups_.size() == 1) return true;
    group.first_ones.push_back(request.get());
    request->awaited_ = 1;
  }
  if (++waiting_ > loaded_ahead_max) request->unload();
  return false;
}

std::vector<RequestPointer> RequestOrder::let_pass(Request& request) {
  if (!std::exchange(request.is_in_order, false)) return {};
  ASSERT(!groups_.empty() && request.awaited_ == 0);
  Group& group = groups_.front();
  for (const uint64_t key : std::exchange(request.order_keys, {})) {
    const auto last = group.last_with_key.find(key);
    if (last != group.last_with_key.end() && last->second == &request)
      group.last_with_key.erase(last);
  }
  std::vector<Request*> followers = std::exchange(request.followers_, {});
  const auto member = group.members.extract(&request);
  ASSERT(!member.empty());
  if (group.members.empty()) {
    groups_.pop_front();
    if (!groups_.empty()) followers = std::move(groups_.front().first_ones);
  }
  std::vector<RequestPointer> next;
  for (Request* follower : followers)
    if (--follower->awaited_ == 0) next.push_back(groups_.front().members.at(follower));
  waiting_ -= next.size();
  return next;
}

void RequestOrder::unload_waiting() {
  for (const Group& group : groups_)
    for (const auto& [address, request] : group.members)
      if (request->awaited_ > 0) request->unload();
}

}  // namespace alloy::outgoing

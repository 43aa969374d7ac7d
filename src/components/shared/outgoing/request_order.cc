#include "components/shared/outgoing/request_order.h"

#include <utility>

namespace alloy::outgoing {
namespace {

// Further requests wait for their turn without their payload, which is then read a second time.
constexpr size_t loaded_ahead_max = 2;

// Some requests wait for their turn, so more have to be at hand than may be under way.
size_t look_ahead(size_t at_once) { return 2 * at_once - 1; }

}  // namespace

void RequestOrder::add(RequestPointer request) {
  if (!request->is_ordered) return ready_.push_back(std::move(request));
  // The limit may have begun while the sender looked into the request.
  if (park_if_limited(request)) return;
  Line& line = lines_[request->tenant];
  place(line, std::move(request));
}

void RequestOrder::place(Line& line, RequestPointer request) {
  const queue::RecordInfo& info = request->record.header.info;
  decltype(Group::name) name = {nullptr, info.format, 0};
  if (request->order_keys.empty()) {
    request->order_keys = {info.lane};
    name = {nullptr, 0, 1};  // A single lane follows any other such lane.
    if (info.lanes > 1) name = {request->source.get(), info.kind, info.lanes};
  }
  if (line.groups.empty() || line.groups.back().name != name)
    line.groups.emplace_back().name = name;
  Group& group = line.groups.back();
  for (const uint64_t key : request->order_keys) {
    Request* const before = std::exchange(group.last_with_key[key], request.get());
    if (before == nullptr || before == request.get()) continue;
    if (!before->followers_.empty() && before->followers_.back() == request.get()) continue;
    before->followers_.push_back(request.get());
    ++request->awaited_;
  }
  request->is_in_line = true;
  ++line.placed;
  group.members.emplace(request.get(), request);
  if (request->awaited_ == 0) {
    if (line.groups.size() == 1) return give_turn(group, *request);
    group.first_ones.push_back(request.get());
    request->awaited_ = 1;
  }
  request->is_read_ahead_ = request->is_loaded;
  if (request->is_read_ahead_ && ++read_ahead_ > loaded_ahead_max) request->unload();
}

void RequestOrder::give_turn(const Group& group, Request& request) {
  ASSERT(request.state() == Request::State::waiting);
  if (std::exchange(request.is_read_ahead_, false)) --read_ahead_;
  ready_.push_back(group.members.at(&request));
}

bool RequestOrder::wants_more(size_t at_once) const {
  return ready_.empty() && read_ahead_ < look_ahead(at_once) &&
         limited_requests_ < limited_requests_max;
}

RequestPointer RequestOrder::take_ready() {
  RequestPointer request = std::move(ready_.front());
  ready_.pop_front();
  return request;
}

void RequestOrder::let_pass(Request& request) {
  if (!std::exchange(request.is_in_line, false)) return;
  const auto found = lines_.find(request.tenant);
  ASSERT(found != lines_.end() && request.awaited_ == 0);
  Line& line = found->second;
  Group& group = line.groups.front();
  for (const uint64_t key : std::exchange(request.order_keys, {})) {
    const auto last = group.last_with_key.find(key);
    if (last != group.last_with_key.end() && last->second == &request)
      group.last_with_key.erase(last);
  }
  std::vector<Request*> followers = std::exchange(request.followers_, {});
  const auto member = group.members.extract(&request);
  ASSERT(!member.empty());
  if (group.members.empty()) {
    line.groups.pop_front();
    if (!line.groups.empty()) followers = std::move(line.groups.front().first_ones);
  }
  for (Request* follower : followers)
    if (--follower->awaited_ == 0) give_turn(line.groups.front(), *follower);
  --line.placed;
  line.is_moving = true;
  if (line.is_limited) --limited_requests_;
  if (line.placed > 0 || !line.parked.empty()) return;
  limited_tenants_.erase(request.tenant);
  lines_.erase(found);
}

RequestOrder::Limit RequestOrder::limit(const std::string& tenant) {
  const auto found = lines_.find(tenant);
  if (found == lines_.end()) return Limit::no_room;
  Line& line = found->second;
  line.is_moving = false;
  if (line.is_limited) return Limit::goes_on;
  if (limited_tenants_.size() == limited_tenants_max) return Limit::no_room;
  line.is_limited = true;
  limited_tenants_.insert(tenant);
  limited_requests_ += line.placed;
  for (const Group& group : line.groups) {
    for (const auto& [address, request] : group.members) {
      if (!std::exchange(request->is_read_ahead_, false)) continue;
      request->unload();
      --read_ahead_;
    }
  }
  return Limit::begins;
}

bool RequestOrder::park_if_limited(const RequestPointer& request) {
  if (!request->is_ordered || !limited_tenants_.contains(request->tenant)) return false;
  request->unload();
  lines_.at(request->tenant).parked.push_back(request);
  ++limited_requests_;
  return true;
}

RequestPointer RequestOrder::next_parked(size_t at_once) const {
  for (const std::string& tenant : limited_tenants_) {
    const Line& line = lines_.at(tenant);
    if (!line.parked.empty() && line.placed < (line.is_moving ? look_ahead(at_once) : 1))
      return line.parked.front();
  }
  return nullptr;
}

void RequestOrder::place_parked(const std::string& tenant) {
  Line& line = lines_.at(tenant);
  place(line, std::move(line.parked.front()));
  line.parked.pop_front();
}

}  // namespace alloy::outgoing

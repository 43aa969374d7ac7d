#include "components/shared/outgoing/turns.h"

#include <algorithm>
#include <ranges>

namespace alloy::outgoing {

void Turns::add(RequestPointer request) {
  if (!request->is_ordered) return ready_.push_back(std::move(request));
  const queue::RecordInfo& info = request->record.header.info;
  lanes_ = std::max<size_t>(info.lanes, 1);
  decltype(Formation::name) name = {nullptr, 0, 1};  // A single lane follows any other such lane.
  if (info.lanes > 1) name = {request->source.get(), info.kind, info.lanes};
  Line& line = lines_[request->tenant];
  if (line.formations.empty() || line.formations.back().name != name)
    line.formations.push_back({.name = name, .lanes = {}});
  auto& lane = line.formations.back().lanes[info.lane];
  lane.push_back(request);
  request->is_in_line = true;
  ++line.requests;
  if (line.is_limited) {
    ++limited_requests_;
    request->unload();
  }
  if (request->is_loaded) ++loaded_behind_;
  if (line.formations.size() == 1 && lane.size() == 1) give_turn(request);
}

void Turns::give_turn(const RequestPointer& request) {
  ASSERT(request->state() == Request::State::waiting);
  ASSERT(!request->is_loaded || loaded_behind_ > 0);
  if (request->is_loaded) --loaded_behind_;
  ready_.push_back(request);
}

bool Turns::wants_more() const {
  return ready_.empty() && loaded_behind_ < lanes_ && limited_requests_ < limited_requests_max;
}

RequestPointer Turns::take_ready() {
  RequestPointer request = std::move(ready_.front());
  ready_.pop_front();
  return request;
}

void Turns::let_pass(Request& request) {
  if (!std::exchange(request.is_in_line, false)) return;
  const auto found = lines_.find(request.tenant);
  ASSERT(found != lines_.end());
  Line& line = found->second;
  auto& lanes = line.formations.front().lanes;
  const auto lane = lanes.find(request.record.header.info.lane);
  ASSERT(lane != lanes.end() && lane->second.front().get() == &request);
  lane->second.pop_front();
  --line.requests;
  if (line.is_limited) --limited_requests_;
  if (!lane->second.empty()) return give_turn(lane->second.front());
  lanes.erase(lane);
  if (!lanes.empty()) return;
  line.formations.pop_front();
  if (line.formations.empty()) {
    ASSERT(line.requests == 0);
    if (line.is_limited) --limited_tenants_;
    lines_.erase(found);
    return;
  }
  for (const auto& [number, next] : line.formations.front().lanes) give_turn(next.front());
}

Turns::Limit Turns::limit(const std::string& tenant) {
  const auto found = lines_.find(tenant);
  if (found == lines_.end()) return Limit::no_room;
  Line& line = found->second;
  if (line.is_limited) return Limit::goes_on;
  if (limited_tenants_ == limited_tenants_max) return Limit::no_room;
  line.is_limited = true;
  ++limited_tenants_;
  limited_requests_ += line.requests;
  for (const Formation& formation : line.formations) {
    const int with_turn = &formation == &line.formations.front() ? 1 : 0;
    for (const auto& [number, lane] : formation.lanes) {
      for (const RequestPointer& request : lane | std::views::drop(with_turn)) {
        request->unload();
        --loaded_behind_;
      }
    }
  }
  return Limit::begins;
}

}  // namespace alloy::outgoing

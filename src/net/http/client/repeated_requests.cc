#include "net/http/client/repeated_requests.h"

#include <algorithm>

namespace alloy::net {
namespace {

constexpr Duration repeated_within = 5min;

bool have_same_fields(const Headers& one, const Headers& other) {
  return std::ranges::equal(one, other, [](const Header& left, const Header& right) {
    return left.name == right.name && left.value == right.value;
  });
}

}  // namespace

bool RepeatedRequests::may_be_repeated(const Request& request) {
  return request.into != nullptr && request.method == "GET" && request.body.empty() &&
         request.address.empty() && !request.on_head && !request.on_body && !request.throttle &&
         request.trace == nullptr;
}

std::shared_ptr<const Http1Request> RepeatedRequests::find(const Request& request, SteadyTime now) {
  const MutexLock lock(mutex_);
  const auto found = by_url_.find(request.url);
  if (found == by_url_.end()) return nullptr;
  Known& known = found->second;
  if (known.decoding != request.decoding || !have_same_fields(*known.headers, request.headers))
    return nullptr;
  known.last_used = now;
  return known.sent;
}

void RepeatedRequests::add(const Request& request, Http1Request sent, SteadyTime now) {
  sent.head.shrink_to_fit();
  const MutexLock lock(mutex_);
  if (by_url_.size() >= clean_at_) {
    std::erase_if(
        by_url_, [now](const auto& each) { return now - each.second.last_used > repeated_within; });
    clean_at_ = 2 * by_url_.size();
  }
  if (!last_headers_ || !have_same_fields(*last_headers_, request.headers))
    last_headers_ = std::make_shared<const Headers>(request.headers);
  by_url_[request.url] = {.headers = last_headers_,
                          .decoding = request.decoding,
                          .sent = std::make_shared<const Http1Request>(std::move(sent)),
                          .last_used = now};
}

void RepeatedRequests::forget(const Request& request) {
  const MutexLock lock(mutex_);
  by_url_.erase(request.url);
}

}  // namespace alloy::net

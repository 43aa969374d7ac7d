// The body of a response as a stream, for readers with their own pace. The amount of unread data is
// limited; beyond it, the server has to wait. Use it for logs that are followed for hours.
//
//   const auto stream = std::make_shared<AnswerStream>();
//   tasks.spawn(AnswerStream::fill(stream, client, std::move(request), stop));
//   while (true) {
//     CO_TRY(const std::string bytes, co_await stream->read(stop));
//     if (bytes.empty()) break;
//   }
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/mutex.h"
#include "net/http/client/http_client.h"
#include "net/socket/throttle.h"

namespace alloy::net {

class AnswerStream {
 public:
  explicit AnswerStream(size_t unread_max = 1 << 20,
                        Throttle::Bodies bodies = Throttle::Bodies::few)
      : unread_max_(unread_max), throttle_(std::make_shared<Throttle>(bodies)) {}

  // Sends the request and streams its response, whatever the status. Call it only once.
  static Task<> fill(std::shared_ptr<AnswerStream> self, std::shared_ptr<HttpClient> client,
                     Request request, StopToken stop);

  // Waits for data and returns it; empty at the end. Fails as fetch() does, but only after all data
  // that arrived before.
  Task<Result<std::string>> read(StopToken stop);
  // Waits until read() would return at once, and returns the number of unread bytes. It returns
  // nothing if the deadline comes first.
  Task<std::optional<size_t>> await_bytes(Clock* clock, std::optional<SteadyTime> deadline,
                                          StopToken stop);

  void set_unread_max(size_t bytes) { unread_max_ = bytes; }

  // The status and headers of the response; 0 and empty before read() has returned.
  int status() const;
  std::string status_line() const;

 private:
  Result<> take(std::string_view piece);
  Task<std::optional<size_t>> await_bytes(StopToken stop);

  std::atomic<size_t> unread_max_;
  const std::shared_ptr<Throttle> throttle_;
  Event changed_;
  mutable Mutex mutex_;
  std::string unread_ GUARDED_BY(mutex_);
  std::optional<Result<>> outcome_ GUARDED_BY(mutex_);  // Set when the response has ended.
  int status_ GUARDED_BY(mutex_) = 0;
  std::string status_line_ GUARDED_BY(mutex_);
};

}  // namespace alloy::net

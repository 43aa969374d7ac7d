#include "net/http/client/answer_stream.h"

#include <boost/asio/this_coro.hpp>

namespace alloy::net {
namespace {

Task<> stop_at(Clock* clock, SteadyTime deadline, StopSource source) {
  co_await clock->sleep(deadline - clock->steady(), source.get_token());
  source.request_stop();
}

}  // namespace

Result<> AnswerStream::take(std::string_view piece) {
  const MutexLock lock(mutex_);
  unread_ += piece;
  if (unread_.size() >= unread_max_) throttle_->close();
  changed_.notify();
  return {};
}

Task<> AnswerStream::fill(std::shared_ptr<AnswerStream> self, std::shared_ptr<HttpClient> client,
                          Request request, StopToken stop) {
  request.throttle = self->throttle_;
  request.on_head = [self, own = std::move(request.on_head)](const Response& head) -> Result<> {
    if (own) TRY(own(head));
    const MutexLock lock(self->mutex_);
    self->status_ = head.status;
    self->status_line_ = head.status_line;
    return Result<>();
  };
  request.on_body = [self](std::string_view piece) { return self->take(piece); };
  const auto response = co_await client->fetch(std::move(request), std::move(stop));
  const MutexLock lock(self->mutex_);
  self->outcome_ = response ? Result<>() : std::unexpected(response.error());
  self->changed_.notify();
}

// Waits for data and returns the number of unread bytes, or nothing if stopped.
Task<std::optional<size_t>> AnswerStream::await_bytes(StopToken stop) {
  do {
    const MutexLock lock(mutex_);
    if (!unread_.empty() || outcome_) co_return unread_.size();
  } while (co_await changed_.wait(stop) != Wake::stopped);
  co_return std::nullopt;
}

Task<Result<std::string>> AnswerStream::read(StopToken stop) {
  if (!co_await await_bytes(std::move(stop)))
    co_return fail("context canceled", ErrorKind::stopped);
  const MutexLock lock(mutex_);
  if (unread_.empty()) CO_TRY(*outcome_);
  throttle_->open();
  co_return std::exchange(unread_, {});
}

Task<std::optional<size_t>> AnswerStream::await_bytes(Clock* clock,
                                                      std::optional<SteadyTime> deadline,
                                                      StopToken stop) {
  if (!deadline) co_return (co_await await_bytes(std::move(stop))).value_or(0);
  StopSource waiting;
  const std::stop_callback pass_on(stop, [&waiting] { waiting.request_stop(); });
  TaskGroup timer(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  timer.spawn(stop_at(clock, *deadline, waiting));
  const auto bytes = co_await await_bytes(waiting.get_token());
  waiting.request_stop();
  co_await timer.join();
  co_return stop.stop_requested() ? bytes.value_or(0) : bytes;
}

int AnswerStream::status() const {
  const MutexLock lock(mutex_);
  return status_;
}

std::string AnswerStream::status_line() const {
  const MutexLock lock(mutex_);
  return status_line_;
}

}  // namespace alloy::net

#include "components/pyroscope/write/outbox.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/pyroscope/write/record.h"

namespace alloy::pyroscope::write {
namespace {

// Senders get the endpoints' answer if it comes within this time. After that it is enough that the
// profiles are stored safely, since clients would give up and send them again.
constexpr Duration delivery_timeout = 15s;
constexpr Duration look_interval = 1s;

// Returns the record's number of profiles, at least 1, since it may be sent in halves.
size_t weight_of(const queue::RecordInfo& info) {
  return std::max<size_t>(info.counts[profiles_count], 1);
}

StatusCode code_of(int status) {
  switch (status) {
    case 400:
      return StatusCode::invalid_argument;
    case 401:
      return StatusCode::unauthenticated;
    case 403:
      return StatusCode::permission_denied;
    case 404:
      return StatusCode::not_found;
    case 429:
      return StatusCode::resource_exhausted;
    default:
      return status == -1 || status > 500 ? StatusCode::unavailable : StatusCode::internal;
  }
}

}  // namespace

Outbox::Outbox(std::shared_ptr<queue::Log> log, Clock& clock,
               std::map<std::string, std::string> external_labels, AnyExecutor executor)
    : log_(std::move(log)),
      clock_(clock),
      external_labels_(std::move(external_labels)),
      executor_(std::move(executor)),
      write_behind_(std::make_shared<outgoing::WriteBehind>(log_, clock)) {
  write_behind_->set_limit(requests_usual);
}

// Ids are based on the time and always rise, so they differ from those of an earlier process too.
int64_t Outbox::next_id() {
  last_id_ = std::max<int64_t>(last_id_ + 1, clock_.wall().time_since_epoch().count());
  return last_id_;
}

bool Outbox::has_backlog() const {
  return std::ranges::any_of(endpoints_, [&](const std::string& key) {
    return log_->reader_stats(key).records_pending > requests_usual;
  });
}

Result<> Outbox::receive(const ProfileBatch& batch) {
  EncodedProfile record = encode_record(batch, external_labels_);
  const std::vector<std::string_view> parts = record.parts();
  size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  if (size > queue::record_payload_bytes_max)
    return fail(fmt::format("a profile of {} bytes is too large", size), ErrorKind::invalid);
  {
    const MutexLock lock(mutex_);
    record.info.time_min = record.info.time_max = next_id();
    // Senders that all wait through an outage can't pass on their next profiles, and drop them.
    was_wait_in_vain_ = was_wait_in_vain_ && has_backlog();
    // The client is registered before the record is added, because that may be sent at once.
    if (batch.delivery && !endpoints_.empty() && !was_wait_in_vain_) {
      waiting_.emplace(record.info.time_min,
                       Waiting{.delivery = batch.delivery,
                               .refusal_status = batch.refusal_status,
                               .open = endpoints_.size() * weight_of(record.info),
                               .until = clock_.steady() + delivery_timeout});
    }
  }
  write_behind_->add({.info = record.info,
                      .head = {},
                      .body = parts,
                      .memory = nullptr,
                      .delivery = batch.delivery,
                      .wait = outgoing::WriteBehind::Wait::briefly});
  if (batch.delivery) somebody_waits_.notify();
  return {};
}

bool Outbox::is_full() const {
  const MutexLock lock(mutex_);
  const uint64_t pending_max = log_->limits().memory_bytes_max / 2;
  if (log_->bytes_in_memory() < pending_max) return false;
  return !endpoints_.empty() && std::ranges::all_of(endpoints_, [&](const std::string& key) {
    return log_->reader_stats(key).pending[bytes_count] >= pending_max;
  });
}

void Outbox::set_endpoints(std::vector<std::string> keys) {
  const MutexLock lock(mutex_);
  endpoints_ = std::move(keys);
}

// Keeps the highest status, so that the result doesn't depend on the order of writers' refusals.
static void raise_to(std::atomic<int>& highest, int status) {
  int before = highest;
  while (before < status && !highest.compare_exchange_weak(before, status)) {
  }
}

void Outbox::settle(const queue::Record& record, const outgoing::Answer* refusal) {
  Waiting settled;  // Destroyed after unlocking, because that resumes its sender.
  const MutexLock lock(mutex_);
  const auto found = waiting_.find(record.header.info.time_min);
  if (found == waiting_.end()) return;
  Waiting& waiting = found->second;
  if (refusal != nullptr) {
    if (waiting.refusal_status) raise_to(*waiting.refusal_status, refusal->status);
    waiting.delivery->fail(
        {.code = code_of(refusal->status), .message = refusal->error, .is_permanent = true});
  }
  waiting.open -= std::min(waiting.open, weight_of(record.header.info));
  if (waiting.open > 0) return;
  settled = std::move(waiting);
  waiting_.erase(found);
}

// Returns false if the client no longer waits.
bool Outbox::release_overdue() {
  std::vector<Waiting> overdue;
  const MutexLock lock(mutex_);
  const SteadyTime now = clock_.steady();
  while (!waiting_.empty() && waiting_.begin()->second.until <= now) {
    overdue.push_back(std::move(waiting_.begin()->second));
    waiting_.erase(waiting_.begin());
    was_wait_in_vain_ = true;
  }
  return !waiting_.empty();
}

// This isn't a coroutine, so that direct sending starts with the call itself.
Task<> Outbox::run(std::shared_ptr<Outbox> self, StopToken stop) {
  Task<> write_behind = outgoing::WriteBehind::run(self->write_behind_, stop);
  return serve(std::move(self), std::move(write_behind), std::move(stop));
}

Task<> Outbox::serve(std::shared_ptr<Outbox> self, Task<> write_behind, StopToken stop) {
  TaskGroup beside(self->executor_);
  beside.spawn(std::move(write_behind));
  while (!stop.stop_requested()) {
    if (self->release_overdue()) {
      co_await self->clock_.sleep(look_interval, stop);
    } else {
      co_await self->somebody_waits_.wait(stop);
    }
  }
  co_await beside.join();
  // The remaining profiles are safe on disk.
  std::map<int64_t, Waiting> rest;
  const MutexLock lock(self->mutex_);
  std::swap(rest, self->waiting_);
}

}  // namespace alloy::pyroscope::write

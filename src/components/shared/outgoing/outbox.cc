#include "components/shared/outgoing/outbox.h"

#include <algorithm>
#include <thread>
#include <utility>

namespace alloy::outgoing {
namespace {

// Unused state is removed this often.
constexpr Duration sweep_interval = 10min;
// The maximum number of open requests, each with a file. Beyond it, the oldest one is finished
// early.
constexpr size_t open_requests_max = 256;
// A spare file may be deleted from outside, so it is checked again after waiting this long.
constexpr Duration spare_trusted = 1s;

}  // namespace

Outbox::Outbox(Options options)
    : options_(std::move(options)),
      full_(options_.log),
      lane_count_(options_.lanes),
      swept_at_(options_.clock.steady()) {}

Outbox::~Outbox() = default;

queue::OpenBatch::Options Outbox::next_file() {
  return {.path = options_.log->folder() + "/" + queue::OpenBatch::file_name(next_file_++),
          .capacity = options_.capacity,
          .files = options_.files,
          .logger = options_.logger};
}

OpenRequest& Outbox::open(const TenantPointer& tenant, size_t lane) {
  if (is_crowded()) {
    take_oldest();
  } else {
    open_.push_back(make_request(next_file()));
  }
  OpenRequest& request = *open_.back();
  request.tenant_ = tenant;
  request.info_.lane = static_cast<uint16_t>(lane);
  if (tenant->lanes.size() <= lane) tenant->lanes.resize(lane_count_);
  tenant->lanes[lane] = &request;
  start(request);
  return request;
}

// Seals the oldest open request, and moves it to the end of the list for reuse.
OpenRequest& Outbox::take_oldest() {
  // Empty requests sort first.
  const auto oldest =
      std::ranges::min_element(open_, {}, [](const auto& request) { return request->opened_at_; });
  OpenRequest& request = **oldest;
  seal(request);
  request.tenant_->lanes[request.info_.lane] = nullptr;
  std::rotate(oldest, oldest + 1, open_.end());
  return request;
}

void Outbox::start(OpenRequest& request) {
  request.info_ = {
      .kind = generation_, .lane = request.info_.lane, .lanes = static_cast<uint16_t>(lane_count_)};
  request.opened_at_ = {};
  request.is_dirty_ = false;
  request.start();
  request.batch_.set_number(++begun_);
}

void Outbox::begin_to_write(OpenRequest& request) {
  request.is_dirty_ = true;
  request.is_idle_ = false;
  if (request.opened_at_ != SteadyTime()) return;
  request.opened_at_ = options_.clock.steady();
  opened_.notify();
}

void Outbox::commit() {
  for (const auto& request : open_) {
    if (!request->is_dirty_) continue;
    request->commit();
    request->keep(*delivery_);
    request->is_dirty_ = false;
  }
}

// Spins briefly, because the lock is usually released sooner than a thread can sleep and wake up.
void Outbox::lock_soon() {
  constexpr int tries = 20;
  for (int i = 0; i < tries; ++i) {
    if (mutex_.try_lock()) return;
    std::this_thread::yield();
  }
  mutex_.lock();
}

void Outbox::prepare_spare() {
  {
    const MutexLock lock(spare_mutex_);
    if (spare_) return;
  }
  auto spare = full_.take_spare();
  if (!spare) return;
  const MutexLock lock(spare_mutex_);
  if (spare_) return full_.put_back(std::move(spare));
  spare_ = std::move(spare);
  spare_checked_at_ = options_.clock.steady();
}

// Returns null if there is no spare file.
std::unique_ptr<FullRequest> Outbox::take_spare() {
  std::unique_ptr<FullRequest> spare;
  SteadyTime checked_at;
  {
    const MutexLock lock(spare_mutex_);
    spare = std::move(spare_);
    checked_at = spare_checked_at_;
  }
  if (!spare) return full_.take_spare();
  if (options_.clock.steady() - checked_at >= spare_trusted) spare->batch.clear();
  return spare;
}

void Outbox::seal(OpenRequest& request) {
  if (request.is_dirty_) request.keep(*delivery_);
  if (!request.is_empty()) {
    auto full = take_spare();
    if (!full) full = std::make_unique<FullRequest>(next_file());
    request.move_to(*full);
    full_.add(std::move(full));
    if (!request.batch_.is_durable()) {
      // The disk has no room for another file. The request's previous file can be reused as soon as
      // its content is in the log.
      full_.finish();
      if (auto before = full_.take_spare()) {
        std::swap(before->batch, request.batch_);
        full_.put_back(std::move(before));
      }
    }
  }
  start(request);
}

void Outbox::enlarge(OpenRequest& request, size_t bytes) {
  request.batch_.clear(bytes);
  start(request);
}

void Outbox::seal() {
  {
    const MutexLock lock(mutex_);
    std::vector<OpenRequest*> requests;
    for (const auto& request : open_) requests.push_back(request.get());
    std::ranges::sort(requests, {}, [](const OpenRequest* request) {
      return std::pair(std::string_view(request->tenant()), request->info_.lane);
    });
    for (OpenRequest* request : requests) seal(*request);
  }
  full_.finish();
}

// Finishes the request and gives back its file.
void Outbox::close(OpenRequest& request) {
  seal(request);
  request.batch_.remove();
  request.tenant_->lanes[request.info_.lane] = nullptr;
}

void Outbox::set_lanes(size_t lanes) {
  if (lanes == lane_count_) return;
  for (const auto& request : open_) close(*request);
  open_.clear();
  lane_count_ = lanes;
  begin_generation();
}

bool Outbox::has_room_for_lanes() const { return 2 * open_.size() <= open_requests_max; }

bool Outbox::is_crowded() const { return open_.size() >= std::max(open_requests_max, lane_count_); }

// Requests that stay empty release their file, because their tenant may be gone.
void Outbox::sweep_all() {
  sweep();
  std::erase_if(open_, [&](const auto& request) {
    mutex_.assume_held();
    const bool was_idle = std::exchange(request->is_idle_, request->is_empty());
    if (!was_idle || !request->is_idle_) return false;
    close(*request);
    return true;
  });
  {
    const MutexLock lock(spare_mutex_);
    if (spare_) full_.put_back(std::move(spare_));
  }
  full_.give_back();
}

void Outbox::give_back() {
  {
    const MutexLock lock(mutex_);
    sweep_all();
  }
  full_.work();
}

SteadyTime Outbox::seal_due() {
  const MutexLock lock(mutex_);
  const SteadyTime now = options_.clock.steady();
  SteadyTime due = SteadyTime::max();
  for (const auto& request : open_) {
    if (request->is_empty()) continue;
    const SteadyTime request_due = request->opened_at_ + options_.wait_max;
    if (request_due <= now) {
      seal(*request);
    } else {
      due = std::min(due, request_due);
    }
  }
  if (now - swept_at_ >= sweep_interval) {
    sweep_all();
    swept_at_ = now;
  }
  return due;
}

Task<> Outbox::run(std::shared_ptr<Outbox> self, StopToken stop) {
  while (!stop.stop_requested()) {
    const SteadyTime due = self->seal_due();
    self->full_.work();
    if (due == SteadyTime::max()) {
      co_await self->opened_.wait(stop);
    } else {
      co_await self->options_.clock.sleep_until(due, stop);
    }
  }
}

}  // namespace alloy::outgoing

#include "components/shared/outgoing/full_requests.h"

#include <algorithm>
#include <exception>
#include <new>
#include <utility>

#include "components/shared/outgoing/write_behind.h"

namespace alloy::outgoing {
namespace {

// This limit on queued requests exceeds the number of threads that pack them. Each request has its
// own file.
constexpr size_t requests_max = 16;
// A thread that fills many requests in one call packs them once this many are waiting. Otherwise,
// each of them would need its own file.
constexpr ptrdiff_t unpacked_max = 3;

}  // namespace

// Holds finished requests for reuse. It is thread-safe, and may be called with the log's lock held.
class FullRequests::Spares {
 public:
  void add(std::unique_ptr<FullRequest> request) {
    const MutexLock lock(mutex_);
    spaces_.push_back(std::exchange(request->space_, {}));
    requests_.push_back(std::move(request));
  }
  void add_last(std::unique_ptr<FullRequest> request) {
    const MutexLock lock(mutex_);
    requests_.insert(requests_.begin(), std::move(request));
  }
  // Returns null if there is no spare request.
  std::unique_ptr<FullRequest> take() {
    const MutexLock lock(mutex_);
    if (requests_.empty()) return nullptr;
    auto request = std::move(requests_.back());
    requests_.pop_back();
    return request;
  }
  // Requests share the packing buffers, because far fewer requests are being packed or borrowed
  // than have a file.
  PackingSpace take_space() {
    const MutexLock lock(mutex_);
    if (spaces_.empty()) return {};
    PackingSpace space = std::move(spaces_.back());
    spaces_.pop_back();
    return space;
  }
  void free_spaces() {
    const MutexLock lock(mutex_);
    spaces_.clear();
  }

 private:
  Mutex mutex_;
  std::vector<PackingSpace> spaces_ GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<FullRequest>> requests_ GUARDED_BY(mutex_);
};

// Owns a request that the log reads directly from the request's file. If the log is closed before
// the request is done, the file stays for the next process.
class FullRequests::Borrowed final : public queue::RecordOwner {
 public:
  Borrowed(std::unique_ptr<FullRequest> request, std::shared_ptr<Spares> spares)
      : request_(std::move(request)), spares_(std::move(spares)) {}
  void done() override {
    request_->batch.forget();
    spares_->add(std::move(request_));
  }
  FullRequest& request() { return *request_; }
  std::unique_ptr<FullRequest> take_back() { return std::move(request_); }

 private:
  std::unique_ptr<FullRequest> request_;
  const std::shared_ptr<Spares> spares_;
};

FullRequests::FullRequests(std::shared_ptr<queue::Log> log)
    : log_(std::move(log)), spares_(std::make_shared<Spares>()) {}

std::unique_ptr<FullRequest> FullRequests::take_spare() {
  MutexLock lock(mutex_);
  const auto unpacked = std::ranges::count(line_, FullRequest::State::waiting,
                                           [](const auto& request) { return request->state_; });
  if (unpacked >= unpacked_max || line_.size() >= requests_max) {
    lock.unlock();
    work();
    lock.lock();
    while (line_.size() >= requests_max) moved_.wait(mutex_);
  }
  lock.unlock();
  auto request = spares_->take();
  // Since the request was emptied, its file may have been deleted, or a full disk may have room for
  // the file again.
  if (request) request->batch.clear();
  return request;
}

void FullRequests::put_back(std::unique_ptr<FullRequest> spare) {
  spares_->add_last(std::move(spare));
}

void FullRequests::add(std::unique_ptr<FullRequest> request) {
  request->state_ = FullRequest::State::waiting;
  const MutexLock lock(mutex_);
  line_.push_back(std::move(request));
  ++added_;
}

// Packing and appending can be neither undone nor repeated, and all later requests would wait for
// this one for ever. So a failed allocation ends the program, and the next start finds the files.
void FullRequests::work() try {
  using State = FullRequest::State;
  MutexLock lock(mutex_);
  while (true) {
    const auto next = std::ranges::find_if(
        line_, [](const auto& request) { return request->state_ == State::waiting; });
    if (next == line_.end()) return;
    FullRequest& request = **next;
    request.state_ = State::being_packed;
    lock.unlock();
    request.space_ = spares_->take_space();
    request.info_ = request.batch.info();
    request.payload_ = request.pack(request.batch.bytes().first(request.batch.committed()),
                                    request.info_, request.space_);
    request.pack = nullptr;
    lock.lock();
    request.state_ = State::packed;
    // Append the packed requests at the front of the queue, unless another thread is doing so.
    if (std::exchange(is_appending_, true)) continue;
    while (!line_.empty() && line_.front()->state_ == FullRequest::State::packed) {
      auto first = std::move(line_.front());
      line_.pop_front();
      lock.unlock();
      append(std::move(first));
      lock.lock();
      ++appended_;
    }
    is_appending_ = false;
    moved_.notify_all();
  }
} catch (const std::bad_alloc&) {
  std::terminate();
}

void FullRequests::append(std::unique_ptr<FullRequest> request) {
  if (request->deliveries.empty() && lend(request)) return;
  const uint64_t sequence = request->batch.seal(*log_, request->payload_, request->info_);
  auto deliveries = std::exchange(request->deliveries, {});
  spares_->add(std::move(request));
  if (deliveries.empty()) return;
  log_->keep(sequence, std::make_unique<KeptDelivery>(Delivery::join(std::move(deliveries))));
}

// Returns false if the log can't borrow the request, which must then be written into the log.
bool FullRequests::lend(std::unique_ptr<FullRequest>& request) {
  auto borrowed = std::make_unique<Borrowed>(std::move(request), spares_);
  FullRequest& full = borrowed->request();
  std::unique_ptr<queue::RecordOwner> kept = std::move(borrowed);
  if (full.batch.lend(*log_, full.payload_, full.info_, kept)) return true;
  request = static_cast<Borrowed&>(*kept).take_back();
  return false;
}

void FullRequests::finish() {
  work();
  {
    const MutexLock lock(mutex_);
    const uint64_t last = added_;
    while (appended_ < last) moved_.wait(mutex_);
  }
  log_->write_borrowed();
}

void FullRequests::give_back() {
  while (const auto request = spares_->take()) request->batch.remove();
  spares_->free_spaces();
}

}  // namespace alloy::outgoing

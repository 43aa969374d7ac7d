#include "net/http/server/http2_stream.h"

#include <algorithm>

namespace alloy::net {
namespace {

// A writer waits while this much of what it wrote has not been sent.
constexpr size_t out_bytes_max = 256 << 10;

class Reader final : public BodyReader {
 public:
  Reader(std::shared_ptr<Http2Stream> stream, std::optional<uint64_t> size)
      : stream_(std::move(stream)), size_(size) {}
  ~Reader() override { stream_->abandon_body(); }
  Task<Result<std::string>> read() override { return stream_->read(); }
  void set_timeout(Duration timeout) override { stream_->set_read_timeout(timeout); }
  std::optional<uint64_t> size() const override { return size_; }
  const Headers& trailers() const override { return trailers_ = stream_->received_trailers(); }

 private:
  std::shared_ptr<Http2Stream> stream_;
  std::optional<uint64_t> size_;
  mutable Headers trailers_;
};

class Writer final : public BodyWriter {
 public:
  explicit Writer(std::shared_ptr<Http2Stream> stream) : stream_(std::move(stream)) {}
  Task<Result<>> write(std::string chunk) override { return stream_->write(std::move(chunk)); }
  void set_trailers(Headers trailers) override { stream_->set_trailers(std::move(trailers)); }

 private:
  std::shared_ptr<Http2Stream> stream_;
};

}  // namespace

Http2Stream::Http2Stream(std::weak_ptr<Connection> connection, int32_t id, Limits limits)
    : connection_(std::move(connection)),
      id_(id),
      limits_(limits),
      read_timeout_(limits.body_timeout) {}

void Http2Stream::set_read_timeout(Duration timeout) {
  MutexLock lock(mutex_);
  read_timeout_ = timeout;
}

Http2Stream::Received Http2Stream::receive(std::string_view piece) {
  Received result = Received::kept;
  {
    MutexLock lock(mutex_);
    received_ += piece.size();
    const bool is_over = limits_.body_bytes_max != 0 && received_ > limits_.body_bytes_max;
    if (is_over || is_abandoned_) {
      // Nothing is reported about a body that nobody reads, such as that of a refused request.
      const bool is_news = is_over && !is_too_large_ && !is_abandoned_;
      result = is_news ? Received::too_large : Received::dropped;
      is_too_large_ = is_over;
    } else {
      in_ += piece;
    }
  }
  readable_.notify();
  return result;
}

void Http2Stream::abandon_body() {
  size_t unread = 0;
  {
    MutexLock lock(mutex_);
    is_abandoned_ = true;
    unread = in_.size();
    std::string().swap(in_);
  }
  if (unread == 0) return;
  if (const auto connection = connection_.lock()) connection->post_consumed(id_, unread);
}

void Http2Stream::receive_trailer(std::string name, std::string value) {
  MutexLock lock(mutex_);
  in_trailers_.add(std::move(name), std::move(value));
}

void Http2Stream::receive_end() {
  {
    MutexLock lock(mutex_);
    is_in_ended_ = true;
  }
  readable_.notify();
}

void Http2Stream::close(std::string reason) {
  {
    MutexLock lock(mutex_);
    if (!closed_) closed_ = std::move(reason);
  }
  readable_.notify();
  writable_.notify();
  stop.request_stop();
}

void Http2Stream::sent(size_t size) {
  {
    MutexLock lock(mutex_);
    sent_ += size;
    if (sent_ + out_bytes_max <= written_) return;
  }
  writable_.notify();
}

uint64_t Http2Stream::written_bytes() const {
  MutexLock lock(mutex_);
  return written_;
}

Task<Result<std::string>> Http2Stream::read() {
  const auto self = shared_from_this();
  while (true) {
    Duration timeout = Duration::max();
    {
      MutexLock lock(mutex_);
      if (read_timeout_ > Duration::zero()) timeout = read_timeout_;
      if (is_too_large_) co_return fail("http: request body too large", ErrorKind::full);
      if (!in_.empty()) {
        std::string piece = std::exchange(in_, {});
        lock.unlock();
        if (const auto connection = connection_.lock()) {
          connection->post_consumed(id_, piece.size());
        }
        co_return piece;
      }
      if (is_in_ended_) co_return std::string();
      if (closed_) co_return fail(*closed_);
    }
    const Wake wake = co_await readable_.wait(StopToken{}, timeout);
    if (wake == Wake::elapsed) co_return fail("read: i/o timeout", ErrorKind::timeout);
  }
}

Task<Result<>> Http2Stream::write(std::string chunk) {
  const auto self = shared_from_this();
  {
    MutexLock lock(mutex_);
    if (closed_) co_return fail(*closed_);
    written_ += chunk.size();
  }
  if (const auto connection = connection_.lock()) connection->post_piece(id_, std::move(chunk));
  const Duration timeout =
      limits_.write_timeout > Duration::zero() ? limits_.write_timeout : Duration::max();
  uint64_t sent_before = 0;
  for (Wake wake = Wake::notified;; wake = co_await writable_.wait(StopToken{}, timeout)) {
    MutexLock lock(mutex_);
    if (closed_) co_return fail(*closed_);
    if (written_ < sent_ + out_bytes_max) co_return Result<>{};
    if (std::exchange(sent_before, sent_) == sent_ && wake == Wake::elapsed)
      co_return fail("write: i/o timeout", ErrorKind::timeout);
  }
}

void Http2Stream::set_trailers(Headers trailers) {
  MutexLock lock(mutex_);
  out_trailers_ = std::move(trailers);
}

Headers Http2Stream::received_trailers() const {
  MutexLock lock(mutex_);
  return in_trailers_;
}

void Http2Stream::finish(End end) {
  Headers trailers;
  {
    MutexLock lock(mutex_);
    trailers = std::move(out_trailers_);
  }
  if (const auto connection = connection_.lock())
    connection->post_end(id_, end, std::move(trailers));
}

std::unique_ptr<BodyReader> Http2Stream::make_reader(std::optional<uint64_t> size) {
  return std::make_unique<Reader>(shared_from_this(), size);
}

std::shared_ptr<BodyWriter> Http2Stream::make_writer() {
  return std::make_shared<Writer>(shared_from_this());
}

}  // namespace alloy::net

#include "net/http2/session.h"

#include <algorithm>
#include <array>

#include <boost/asio/post.hpp>
#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include "net/http2/session_callbacks.h"

namespace alloy::net::http2 {
namespace {

constexpr size_t read_bytes = 256 << 10;
// No socket delivers more in one read, so a larger setting would only waste memory.
constexpr size_t read_bytes_max = 16 << 20;
// After this many reads, other connections get their turn.
constexpr int reads_max = 8;

// Everything that is read is handed on before anything waits, so one buffer serves all connections
// of a thread, and stays in the processor's cache.
char* read_buffer(size_t size) {
  struct Buffer {
    std::unique_ptr<char[]> bytes;
    size_t size = 0;
  };
  thread_local Buffer buffer;
  if (buffer.size < size) buffer = {std::make_unique_for_overwrite<char[]>(size), size};
  return buffer.bytes.get();
}

}  // namespace

Session::Session(std::shared_ptr<SocketStream> socket, AnyExecutor strand, Clock& clock,
                 SessionSettings settings)
    : strand_(std::move(strand)),
      clock_(clock),
      settings_(settings),
      socket_(std::move(socket)),
      out_(settings.write_bytes),
      heartbeat_(settings.heartbeat),
      alarm_(strand_, clock, [this] { ring(); }) {}

Session::~Session() { nghttp2_session_del(session_); }

void Session::open(Side side, std::string_view initial) {
  is_open_ = true;
  session_ = SessionCallbacks::create(*this, side);
  if (session_ == nullptr) return close("out of memory");
  using Entry = nghttp2_settings_entry;
  const std::array entries = {
      Entry{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, settings_.stream_window},
      Entry{NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, static_cast<uint32_t>(settings_.head_bytes_max)},
      side == Side::server ? Entry{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, settings_.streams_max}
                           : Entry{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, entries.data(), entries.size());
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0,
                                        static_cast<int32_t>(settings_.connection_window));
  heartbeat_.heard(clock_.steady());
  ring();
  if (is_open_ && !initial.empty()) feed(initial);
  wait_readable();
}

void Session::ping() { nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr); }

void Session::check_peer() {
  if (!is_open_ || heartbeat_.is_waiting()) return;
  heartbeat_.pinged(clock_.steady());
  alarm_.set(heartbeat_.next());
  ping();
  flush();
}

void Session::set_ping_interval(Duration interval) {
  heartbeat_.set_interval(interval);
  alarm_.set(heartbeat_.next());
}

void Session::ring() {
  const auto self = shared_from_this();
  const SteadyTime now = clock_.steady();
  if (now >= write_due_) {
    violated(Violation::write_timeout, "write: i/o timeout");
    return close("write: i/o timeout");
  }
  const bool is_beating = wants_heartbeat() || heartbeat_.is_waiting();
  const Heartbeat::Step step = is_beating ? heartbeat_.look(now) : Heartbeat::Step::none;
  if (step == Heartbeat::Step::give_up) {
    is_peer_lost_ = true;
    return close("keepalive ping failed to receive ACK within timeout");
  }
  if (step == Heartbeat::Step::ping) ping();
  const SteadyTime next = std::min(look(now), write_due_);
  if (!is_open_) return;
  alarm_.set(is_beating ? std::min(next, heartbeat_.next()) : next);
  flush();
}

void Session::end(Stream& stream, uint32_t error_code) {
  stream.is_closed = true;
  stream_closed(stream, error_code);
  if (stream.on_readable) std::exchange(stream.on_readable, nullptr)();
  if (stream.on_writable) std::exchange(stream.on_writable, nullptr)();
}

bool Session::send(Stream& stream, std::shared_ptr<Outgoing> piece) {
  if (!is_open_ || stream.is_closed || stream.is_out_ended) return false;
  begin_sending(stream);
  stream.add(std::move(piece));
  resume(stream);
  flush();
  return true;
}

void Session::end_sending(Stream& stream) {
  if (stream.is_closed || std::exchange(stream.is_out_ended, true)) return;
  resume(stream);
  flush();
}

void Session::gather_writes() {
  if (std::exchange(is_gathering_, true)) return;
  boost::asio::post(strand_, [self = shared_from_this()] {
    self->is_gathering_ = false;
    self->flush();
  });
}

Stream* Session::find(int32_t id) {
  const auto found = streams_.find(id);
  return found == streams_.end() ? nullptr : found->second.get();
}

void Session::wait_readable() {
  if (is_open_) socket_->when_readable([self = shared_from_this()] { self->read(); });
}

void Session::wait_writable() {
  waits_for_writing_ = true;
  if (settings_.write_timeout > Duration::zero()) {
    write_due_ = clock_.steady() + settings_.write_timeout;
    alarm_.set(write_due_);
  }
  socket_->when_writable([self = shared_from_this()] {
    self->waits_for_writing_ = false;
    self->write_due_ = SteadyTime::max();
    self->flush();
  });
}

bool Session::feed(std::string_view data) {
  ++reads_;
  data = filter_input(data);
  const bool was_waiting = heartbeat_.is_waiting();
  heartbeat_.heard(clock_.steady());
  // The next ping may be due before the old timeout.
  if (was_waiting) alarm_.set(heartbeat_.next());
  is_reading_ = true;
  const ssize_t used = nghttp2_session_mem_recv(
      session_, reinterpret_cast<const uint8_t*>(data.data()), data.size());
  is_reading_ = false;
  if (used >= 0) after_reading();
  flush();
  if (used >= 0) return true;
  const char* why = nghttp2_strerror(static_cast<int>(used));
  violated(Violation::malformed, why);
  close(fmt::format("http2: {}", why));
  return false;
}

void Session::read() {
  const size_t size =
      settings_.read_bytes == 0 ? read_bytes : std::min(settings_.read_bytes, read_bytes_max);
  char* const buffer = read_buffer(size);
  for (int i = 0; is_open_ && i < reads_max; ++i) {
    const Transferred got = socket_->read(buffer, size);
    if (got.state == Transfer::waits) break;
    if (got.state == Transfer::ended) return close("connection reset by peer: EOF");
    if (got.state == Transfer::failed) return close(socket_->problem());
    count_received(got.size);
    if (!feed({buffer, got.size})) return;
    if (!socket_->is_secure() && got.size < size) break;  // The socket is drained for now.
  }
  if (socket_->has_unsent()) flush();  // Reading may have made TLS queue data of its own.
  wait_readable();
}

// Collects what nghttp2 wants to send. False if the connection is at its end.
bool Session::fill() {
  while (!out_.is_full()) {
    const uint8_t* data = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &data);
    if (size < 0) return false;
    if (size == 0) return true;
    out_.copy({reinterpret_cast<const char*>(data), static_cast<size_t>(size)});
  }
  return true;
}

bool Session::write() {
  while (is_open_ && !waits_for_writing_) {
    if (out_.is_empty() && !fill()) return false;
    if (out_.is_empty() && !socket_->has_unsent()) return true;
    const Transferred sent = socket_->write(out_.pieces());
    if (sent.state == Transfer::failed) return false;
    if (sent.state == Transfer::waits) wait_writable();
    count_sent(sent.size);
    out_.drop(sent.size);
  }
  return true;
}

void Session::flush() {
  if (!is_open_ || is_reading_ || is_flushing_ || is_gathering_) return;
  is_flushing_ = true;
  const bool is_well = write();
  is_flushing_ = false;
  if (!is_well) return close(socket_->problem().empty() ? "http2: broken" : socket_->problem());
  const bool is_over = !waits_for_writing_ && nghttp2_session_want_read(session_) == 0 &&
                       nghttp2_session_want_write(session_) == 0;
  if (is_over) close("connection closed");
}

void Session::close(const std::string& why) {
  if (!is_open_) return;
  const auto self = shared_from_this();
  is_open_ = false;
  end_reason_ = why;
  alarm_.stop();
  socket_->end_sending();
  socket_->close();
  for (const auto& [id, stream] : std::exchange(streams_, {})) end(*stream, NGHTTP2_INTERNAL_ERROR);
  closed();
}

bool Session::submit_request(const std::shared_ptr<Stream>& stream, std::span<const Field> fields,
                             Follows follows) {
  if (!is_open_) return false;
  // The silence of a connection on which nothing was asked doesn't count.
  if (!wants_heartbeat() && !heartbeat_.is_waiting()) {
    heartbeat_.heard(clock_.steady());
    alarm_.set(heartbeat_.next());
  }
  stream->reads_before = reads_;
  stream->id = SessionCallbacks::submit_request(*this, fields, follows);
  if (stream->id < 0) return false;
  streams_.emplace(stream->id, stream);
  return true;
}

void Session::submit_answer(const Stream& stream, std::span<const Field> fields, Follows follows) {
  SessionCallbacks::submit_answer(*this, stream.id, fields, follows);
}

void Session::answered_early(Stream& stream) { reset(stream, NGHTTP2_NO_ERROR); }

void Session::resume(const Stream& stream) {
  if (is_open_) nghttp2_session_resume_data(session_, stream.id);
}

void Session::release(Stream& stream, const Outgoing* piece) {
  if (!stream.out.empty()) stream.is_out_broken = true;
  stream.out.clear();
  stream.out_bytes = 0;
  out_.disown(piece);
}

void Session::reset(const Stream& stream, uint32_t error_code) {
  if (is_open_ && !stream.is_closed)
    nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream.id, error_code);
}

void Session::consume(int32_t id, size_t size) {
  if (is_open_) nghttp2_session_consume_stream(session_, id, size);
}

void Session::consume_connection(size_t size) {
  if (is_open_) nghttp2_session_consume_connection(session_, size);
}

void Session::go_away() {
  if (!is_open_ || std::exchange(is_going_away_, true)) return;
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR,
                        nullptr, 0);
}

bool Session::may_begin_streams() const {
  return is_open_ && !is_going_away_ && nghttp2_session_check_request_allowed(session_) != 0;
}

}  // namespace alloy::net::http2

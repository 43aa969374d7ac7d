// One HTTP/2 connection, for every client and server of ours: HTTP, gRPC and the cluster. nghttp2
// handles the protocol; this class transfers the bytes, checks that the peer is alive, and holds it
// to the limits.
//
// Nothing here waits. The socket reports when it can be read or written, and the rest happens at
// once, on the session's strand.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/clock.h"
#include "net/http2/alarm.h"
#include "net/http2/heartbeat.h"
#include "net/http2/stream.h"
#include "net/http2/write_queue.h"
#include "net/socket/socket_stream.h"

struct nghttp2_session;

namespace alloy::net::http2 {

struct SessionSettings {
  size_t head_bytes_max = 1 << 20;
  uint32_t streams_max = 1'000;          // Maximum number of streams that the peer may open.
  uint32_t stream_window = 1 << 20;      // Bytes that the peer may send ahead per stream.
  uint32_t connection_window = 8 << 20;  // Bytes that the peer may send ahead in total.
  Heartbeat heartbeat{{}, {}};
  // The maximum size of a read or write system call; 0 means a sensible default.
  size_t read_bytes = 0;
  size_t write_bytes = 0;
  Duration write_timeout{};  // The peer must take something within this time; 0: no limit.
};

// The reason why a peer loses its connection.
enum class Violation : uint8_t { malformed, too_many_resets, write_timeout };

class Session : public std::enable_shared_from_this<Session> {
 public:
  Session(std::shared_ptr<SocketStream> socket, AnyExecutor strand, Clock& clock,
          SessionSettings settings);
  virtual ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  const AnyExecutor& strand() const { return strand_; }
  bool is_open() const { return is_open_; }
  // Returns why the session was closed.
  const std::string& end_reason() const { return end_reason_; }
  std::optional<TlsState> tls_state() const { return socket_->tls_state(); }
  // Closes the connection at once, which fails all its streams.
  void close(const std::string& why);

  // Adds a piece to what a stream sends. False if it is over.
  bool send(Stream& stream, std::shared_ptr<Outgoing> piece);
  // Ends the body that a stream sends.
  void end_sending(Stream& stream);
  // Delays writes until the caller's handler on the strand returns, so they go out together.
  void gather_writes();

 protected:
  friend struct SessionCallbacks;
  enum class Side : uint8_t { client, server };
  // Says whether the headers are followed by a body and trailers (`out`, `out_trailers`).
  enum class Follows : uint8_t { nothing, body };

  // Starts the session. `initial` holds bytes that were already read from the socket.
  void open(Side side, std::string_view initial = {});
  // Sends what there is to send, as far as the socket takes it.
  void flush();
  // Opens a stream. False if there can be no more.
  bool submit_request(const std::shared_ptr<Stream>& stream, std::span<const Field> fields,
                      Follows follows);
  void submit_answer(const Stream& stream, std::span<const Field> fields, Follows follows);
  // Call this when a stream's `out` has more data, or has ended.
  void resume(const Stream& stream);
  void reset(const Stream& stream, uint32_t error_code);
  // Stops sending on a stream, and releases the caller's buffer `piece`.
  void release(Stream& stream, const Outgoing* piece);
  Stream* find(int32_t id);
  // These let the peer send `size` more bytes: on one stream, and on the whole connection.
  void consume(int32_t id, size_t size);
  void consume_connection(size_t size);
  // No more streams begin, and the connection closes after the last one.
  void go_away();
  // Tells whether neither side has gone away, so that a client may begin a stream.
  bool may_begin_streams() const;

  void ping();
  // Pings now, and closes the connection unless something arrives within the heartbeat's timeout.
  void check_peer();
  bool is_checking_peer() const { return heartbeat_.is_waiting(); }
  // Tells whether it was closed because the peer didn't answer a ping.
  bool is_peer_lost() const { return is_peer_lost_; }
  // Tells whether nothing at all has arrived since a request was submitted.
  bool is_silent_since(const Stream& request) const { return reads_ == request.reads_before; }
  void set_ping_interval(Duration interval);
  // Schedules a call of look() at `when` at the latest.
  void look_at(SteadyTime when) { alarm_.set(when); }

  // Returns what nghttp2 is to read instead of the bytes that have arrived.
  virtual std::string_view filter_input(std::string_view data) { return data; }
  // Handlers for incoming data. They may send, but must not close the connection.
  virtual void receive_field(Stream& stream, std::string_view name, std::string_view value) = 0;
  // Called after a head, and after trailers. Returns false for an interim response (1xx).
  virtual bool receive_head(Stream& stream) = 0;
  // The data uses up the stream's and the connection's window until it is consumed.
  virtual void receive_data(Stream& stream, std::string_view data) = 0;
  virtual void receive_end(Stream& stream) = 0;
  virtual void receive_settings() {}  // Called for the peer's first SETTINGS frame.
  virtual void receive_ping() {}
  virtual void receive_ping_answer() {}
  virtual void receive_goaway(std::string_view) {}
  virtual void begin_stream(int32_t) {}   // Called only in a server.
  virtual void begin_sending(Stream&) {}  // Called before each piece given to send().
  virtual void sent_data(Stream&, size_t) {}
  // A server has answered though the request isn't complete. The peer need not send the rest (RFC
  // 9113, section 8.1).
  virtual void answered_early(Stream& stream);
  virtual void stream_closed(Stream& stream, uint32_t error_code) = 0;
  virtual void violated(Violation, std::string_view /*detail*/) {}
  virtual void count_received(size_t) {}
  virtual void count_sent(size_t) {}
  virtual void after_reading() {}  // Called when all available input is handled.
  virtual void closed() = 0;       // Called after all streams have closed.
  virtual bool wants_heartbeat() const { return true; }
  // Does the timed work that is due, which may close the session, and returns when to call it
  // again.
  virtual SteadyTime look(SteadyTime now) = 0;

  const AnyExecutor strand_;
  Clock& clock_;
  const SessionSettings settings_;
  const std::shared_ptr<SocketStream> socket_;
  nghttp2_session* session_ = nullptr;
  std::unordered_map<int32_t, std::shared_ptr<Stream>> streams_;

 private:
  void end(Stream& stream, uint32_t error_code);
  void read();
  void wait_readable();
  void wait_writable();
  bool feed(std::string_view data);
  bool fill();
  bool write();
  void ring();

  WriteQueue out_;
  Heartbeat heartbeat_;
  Alarm alarm_;
  uint64_t reads_ = 0;
  SteadyTime write_due_ = SteadyTime::max();
  std::string end_reason_;
  bool is_open_ = false;
  bool is_greeted_ = false;
  bool is_going_away_ = false;
  bool is_peer_lost_ = false;
  bool is_reading_ = false;
  bool is_flushing_ = false;
  bool is_gathering_ = false;
  bool waits_for_writing_ = false;
};

}  // namespace alloy::net::http2

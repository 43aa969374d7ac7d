// The common part of the client's and the server's HTTP/2 connections for gRPC. nghttp2 handles the
// protocol, and this class transfers the bytes and splits them into messages.
//
// Nothing here waits. The socket reports when it can be read or written, and the rest happens at
// once, on the connection's strand.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "net/grpc/alarm.h"
#include "net/grpc/heartbeat.h"
#include "net/grpc/message_reader.h"
#include "net/grpc/wire.h"
#include "net/grpc/write_queue.h"
#include "net/http/http_message.h"

struct nghttp2_session;

namespace alloy::net::grpc {

// An outgoing message. `body` points to its own text or to a borrowed one.
struct Outgoing {
  Outgoing(Packing packing, std::string_view borrowed)
      : prefix(make_prefix(packing, borrowed.size())), body(borrowed) {}
  Outgoing(Packing packing, std::string text)
      : own(std::move(text)), prefix(make_prefix(packing, own.size())), body(own) {}
  Outgoing(const Outgoing&) = delete;
  Outgoing& operator=(const Outgoing&) = delete;

  size_t size() const { return prefix.size() + body.size(); }

  const std::string own;
  const Prefix prefix;
  const std::string_view body;
  size_t taken = 0;  // Consumed bytes of both, counted by the connection.
};

// One call on a connection. Client and server add what they need.
struct Stream {
  explicit Stream(size_t message_bytes_max) : reader(message_bytes_max) {}
  virtual ~Stream() = default;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  int32_t id = -1;
  bool is_closed = false;

  // Incoming data.
  size_t head_bytes = 0;
  bool has_head = false;
  std::string encoding;  // As grpc-encoding has it.
  MessageReader reader;
  size_t held_bytes = 0;  // Taken, but the other side may not send as many more yet.
  bool is_in_ended = false;
  bool is_in_refused = false;         // Whatever else comes is thrown away.
  std::function<void()> on_readable;  // Called once, at the next message or the end.

  // Outgoing data.
  std::list<std::shared_ptr<Outgoing>> out;
  size_t out_bytes = 0;
  bool is_out_ended = false;
  Headers out_trailers;
  std::function<void()> on_writable;  // Called once, when nearly all is sent, or at the end.
};

// A header field to send. `Repeats::seldom`: not worth a place in the table that both sides keep.
struct Field {
  enum class Repeats : uint8_t { often, seldom };
  std::string_view name;
  std::string_view value;
  Repeats repeats = Repeats::often;
};

struct ConnectionSettings {
  size_t head_bytes_max = 1 << 20;
  uint32_t streams_max = 1'000;          // Maximum number of streams that the peer may open.
  uint32_t stream_window = 1 << 20;      // How much it may send in advance on one stream,
  uint32_t connection_window = 8 << 20;  // and on all together.
  Heartbeat heartbeat{{}, {}};
  // The maximum size of a read or write system call; 0 means a sensible default.
  size_t read_bytes = 0;
  size_t write_bytes = 0;
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(std::unique_ptr<Wire> wire, AnyExecutor strand, Clock& clock,
             ConnectionSettings settings);
  virtual ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  const AnyExecutor& strand() const { return strand_; }
  bool is_open() const { return is_open_; }
  // The reason why it was closed.
  const std::string& end_reason() const { return end_reason_; }
  std::optional<TlsState> tls_state() const { return wire_->tls_state(); }
  // Ends it at once; all its streams have failed then.
  void close(const std::string& why);

  // The next message of a stream, if there is one.
  std::optional<Message> take_message(Stream& stream);
  // Adds a message to what a stream sends. False if it is over.
  bool send(Stream& stream, std::shared_ptr<Outgoing> message);
  // Ends a stream because of what came in.
  virtual void give_up(Stream& stream, Status why) = 0;

 protected:
  friend struct ConnectionCallbacks;
  enum class Side : uint8_t { client, server };

  void open(Side side);
  // Sends what there is to send, as far as the socket takes it.
  void flush();
  // Opens a stream, which sends what is in its `out`. False if there can be no more.
  bool submit_request(const std::shared_ptr<Stream>& stream, std::span<const Field> fields);
  // The head of an answer, alone or with what is in `out` and `out_trailers` behind it.
  enum class Follows : uint8_t { nothing, messages };
  void submit_answer(const Stream& stream, std::span<const Field> fields, Follows follows);
  // There is more in `out`, or nothing more will come.
  void resume(const Stream& stream);
  void add(Stream& stream, std::shared_ptr<Outgoing> message);
  void reset(const Stream& stream, uint32_t error_code);
  void ping();
  // Restarts the heartbeat, which pauses while nobody needs it.
  void wake_heartbeat();
  void slow_down_heartbeat() { heartbeat_.slow_down(); }
  // Has look() called at `when` at the latest.
  void look_at(SteadyTime when) { alarm_.set(when); }
  // Sends nothing more of a stream, and lets go of this message.
  void release(Stream& stream, const Outgoing* message);
  Stream* find(int32_t id);

  // Handlers for incoming data. They may send, but must not close the connection.
  virtual void receive_field(Stream& stream, std::string_view name, std::string_view value) = 0;
  // Or trailers, when there was a head before. False if it only announces another one (1xx).
  virtual bool receive_head(Stream& stream) = 0;
  virtual void receive_more(Stream&, size_t) {}  // Bytes of messages.
  virtual void receive_end(Stream& stream) = 0;
  virtual void receive_settings() {}  // The first, which is the other side's greeting.
  virtual void receive_ping() {}
  virtual void receive_ping_answer() {}
  virtual void receive_goaway(std::string_view) {}
  virtual void begin_sending(Stream&) {}  // Before the first message.
  virtual void begin_stream(int32_t) {}   // Only for a server.
  virtual void stream_closed(Stream& stream, uint32_t error_code) = 0;
  virtual void after_reading() {}  // Whatever was there has been handed on.
  virtual void closed() = 0;       // After all streams.
  virtual bool wants_heartbeat() const { return true; }
  // Does what is due, which may be to close, and says when to look again.
  virtual SteadyTime look(SteadyTime now) = 0;

  const AnyExecutor strand_;
  Clock& clock_;
  const ConnectionSettings settings_;
  std::unique_ptr<Wire> wire_;
  nghttp2_session* session_ = nullptr;
  std::unordered_map<int32_t, std::shared_ptr<Stream>> streams_;

 private:
  void receive_data(Stream& stream, std::string_view data);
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
  bool is_open_ = false;
  bool is_greeted_ = false;
  std::string end_reason_;
  bool is_reading_ = false;
  bool is_flushing_ = false;
  bool waits_for_writing_ = false;
};

}  // namespace alloy::net::grpc

// An HTTP/2 connection that we have opened, with the requests on it. HttpClient and the nodes of a
// cluster use it; gRPC has a session of its own kind.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/http/client/http_client_options.h"
#include "net/http2/session.h"
#include "net/socket/throttle.h"

namespace alloy::net {

// The sender's side of a request. Its handlers are called on the session's strand.
struct Http2Request : http2::Stream {
  // Receives the fields of each head, with `:status` first, and then those of the trailers.
  virtual void take_field(std::string_view name, std::string_view value) = 0;
  // Called after each head and the trailers. Returns false for an interim response (1xx).
  virtual bool take_head() = 0;
  // The server stops after a window's worth of data that isn't confirmed.
  virtual void take_data(std::string_view data) = 0;

  bool is_over() const { return is_in_ended || broken.has_value(); }

  std::optional<Error> broken;
  bool is_unprocessed = false;  // The server didn't process the request; a retry is safe.
  bool needs_http1 = false;     // The server wants the request again in HTTP/1.1.
  bool follows_pause = false;   // The request was sent on an idle connection.
  Event changed;                // Notified when the request is over.
};

class Http2ClientSession final : public http2::Session {
 public:
  // The protocol name "h2" in ALPN's wire format.
  static constexpr std::string_view protocol = "\x02h2";

  // An idle timeout of zero means none, and so does an interval of pings.
  Http2ClientSession(std::shared_ptr<SocketStream> socket, AnyExecutor strand,
                     const KeepAliveOptions& keep_alive);

  void start();
  // Waits until the server has told its limits, or the connection is closed.
  Task<Wake> await_greeting(Duration timeout, StopToken stop);
  std::function<void()> on_closed;  // Called once, when the connection closes.

  using Session::may_begin_streams;
  // Tells whether one more request can be sent at once, and no liveness check is pending.
  bool has_room() const;
  // The body is what is in the request's `out`, and what send() adds until end_sending().
  void begin(const std::shared_ptr<Http2Request>& request, std::span<const http2::Field> fields);
  // Lets the server send this much more of an answer.
  void confirm(const Http2Request& request, size_t size);
  // Enlarges the stream's flow-control window, most of all if the reader has no throttle.
  void widen_window(const Http2Request& request, const Throttle* throttle = nullptr);
  // Cancels what is left of a request, and lets go of a body that it has borrowed. If the server
  // has been silent all along, it has to answer a ping before it gets further requests.
  void end(Http2Request& request, const http2::Outgoing* borrowed = nullptr);
  // Without a liveness check, requests to a dead machine, or through a firewall that has forgotten
  // the connection, would hang for minutes.
  using Session::check_peer;
  // Takes no more requests, and closes when the last one is over.
  void retire() { is_retired_ = true; }

 private:
  static Http2Request& own(http2::Stream& stream) { return static_cast<Http2Request&>(stream); }

  void receive_settings() override;
  void receive_field(http2::Stream& stream, std::string_view name, std::string_view value) override;
  bool receive_head(http2::Stream& stream) override;
  void receive_data(http2::Stream& stream, std::string_view data) override;
  void receive_end(http2::Stream& stream) override;
  void stream_closed(http2::Stream& stream, uint32_t error_code) override;
  void closed() override;
  bool wants_heartbeat() const override { return !streams_.empty(); }
  SteadyTime look(SteadyTime now) override;

  void become_idle();

  const Duration idle_timeout_;
  SteadyTime idle_until_ = SteadyTime::max();
  bool is_used_ = false;
  bool is_retired_ = false;
  Event greeted_;
};

}  // namespace alloy::net

// One HTTP/2 connection of the server: it runs a handler for each stream of the session.
#pragma once

#include <memory>
#include <string>

#include "net/http/server/http2_stream.h"
#include "net/http/server/server_context.h"
#include "net/http2/session.h"

namespace alloy::net {

class Http2Connection final : public http2::Session, public Http2Stream::Connection {
 public:
  // Runs on `strand`; handlers are spawned into `group`, each on a strand of its own.
  Http2Connection(std::shared_ptr<ServerContext> context, std::shared_ptr<SocketStream> socket,
                  AnyExecutor strand, TaskGroup& group);

  // Serves until either side closes the connection. `initial` has been read already. Once `revoked`
  // is stopped, the client only gets the plain responses that are in progress.
  Task<> run(std::string initial, StopToken revoked);

  void post_consumed(int32_t stream_id, size_t size) override;
  void post_piece(int32_t stream_id, std::string piece) override;
  void post_end(int32_t stream_id, Http2Stream::End end, Headers trailers) override;

 private:
  // The state of an HTTP/2 stream on the connection's side, as opposed to the handler's.
  struct Served final : http2::Stream {
    ServerRequest request;  // The head as it comes in, field by field.
    std::shared_ptr<Http2Stream> shared;
    std::shared_ptr<ServerContext> context;  // Owns the allowance that `head_share` uses.
    MemoryAllowance::Share head_share;
    std::optional<ServerContext::HeadRefusal> head_refusal;
    SteadyTime reset_at = SteadyTime::max();
  };
  static Served& own(http2::Stream& stream) { return static_cast<Served&>(stream); }
  std::shared_ptr<Http2Connection> shared();

  void begin_stream(int32_t id) override;
  void receive_field(http2::Stream& stream, std::string_view name, std::string_view value) override;
  bool receive_head(http2::Stream& stream) override;
  void receive_data(http2::Stream& stream, std::string_view data) override;
  void receive_end(http2::Stream& stream) override;
  void sent_data(http2::Stream& stream, size_t size) override;
  void answered_early(http2::Stream& stream) override;
  void stream_closed(http2::Stream& stream, uint32_t error_code) override;
  void violated(http2::Violation violation, std::string_view detail) override;
  void count_received(size_t size) override { context_->stats.received_bytes_total += size; }
  void count_sent(size_t size) override { context_->stats.sent_bytes_total += size; }
  void closed() override { closed_.notify(); }
  SteadyTime look(SteadyTime now) override;

  void drain();
  void become_idle();
  void begin_request(Served& stream);
  void refuse(Served& stream, int status, Rejection reason, std::string_view detail);
  // Says whether a response has a body, and whether more of it follows.
  enum class Body : unsigned char { none, whole, streamed };
  void submit(http2::Stream& stream, ServerResponse response, Body body);
  // The peer may have gone, and its connection with it, before the handler's strand gets to begin.
  static Task<> handle(std::shared_ptr<Http2Connection> self, std::shared_ptr<Http2Stream> stream,
                       ServerRequest request);
  // Returns the size of the body.
  Task<uint64_t> send_answer(std::shared_ptr<Http2Stream> stream, ServerResponse response,
                             bool is_head);
  // Submits the head from the handler's strand.
  void post_answer(int32_t stream_id, ServerResponse response, Body body);

  const std::shared_ptr<ServerContext> context_;
  StopToken revoked_;
  TaskGroup& group_;
  const std::string client_common_name_;
  SteadyTime idle_until_ = SteadyTime::max();
  Event closed_;
};

}  // namespace alloy::net

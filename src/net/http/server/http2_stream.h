// One request on an HTTP/2 connection, shared between the connection's strand and the handler's.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "net/http/http_message.h"

namespace alloy::net {

// Created and fed by the connection on its strand; read and written by the handler on its own.
class Http2Stream : public std::enable_shared_from_this<Http2Stream> {
 public:
  // Broken means that the peer must not take the answer for a whole message.
  enum class End : unsigned char { complete, broken };

  // The interface to the connection. It is called from the handler's strand.
  struct Connection {
    virtual ~Connection() = default;
    // Reports that the handler has read `size` bytes, so the peer may send as many more.
    virtual void post_consumed(int32_t stream_id, size_t size) = 0;
    // post_piece() sends a piece of the response's body, and post_end() ends it.
    virtual void post_piece(int32_t stream_id, std::string piece) = 0;
    virtual void post_end(int32_t stream_id, End end, Headers trailers) = 0;
  };
  struct Limits {
    uint64_t body_bytes_max = 0;
    Duration body_timeout{};
    Duration write_timeout{};
  };

  Http2Stream(std::weak_ptr<Connection> connection, int32_t id, Limits limits);

  // --- The connection's side.
  int32_t id() const { return id_; }
  StopSource stop;

  enum class Received : unsigned char { kept, dropped, too_large };
  // Takes a piece of the body. It returns too_large only once, and drops all later pieces.
  Received receive(std::string_view piece);
  void receive_trailer(std::string name, std::string value);
  void receive_end();
  // Closes the stream, so that its readers and writers fail.
  void close(std::string reason);
  // Reports that `size` bytes of the response have been sent.
  void sent(size_t size);

  // --- Methods for the request handler. It calls abandon_body() when it will read no more.
  void abandon_body();
  void set_read_timeout(Duration timeout);
  Task<Result<std::string>> read();
  Task<Result<>> write(std::string chunk);
  void set_trailers(Headers trailers);
  Headers received_trailers() const;
  uint64_t written_bytes() const;
  void finish(End end);

  // Readers and writers for the handler; they keep the stream alive.
  std::unique_ptr<BodyReader> make_reader(std::optional<uint64_t> size);
  std::shared_ptr<BodyWriter> make_writer();

 private:
  const std::weak_ptr<Connection> connection_;
  const int32_t id_;
  const Limits limits_;
  Event readable_;
  Event writable_;

  mutable Mutex mutex_;
  std::string in_ GUARDED_BY(mutex_);
  uint64_t received_ GUARDED_BY(mutex_) = 0;
  Duration read_timeout_ GUARDED_BY(mutex_);
  bool is_in_ended_ GUARDED_BY(mutex_) = false;
  bool is_too_large_ GUARDED_BY(mutex_) = false;
  bool is_abandoned_ GUARDED_BY(mutex_) = false;
  Headers in_trailers_ GUARDED_BY(mutex_);
  uint64_t written_ GUARDED_BY(mutex_) = 0;
  uint64_t sent_ GUARDED_BY(mutex_) = 0;
  Headers out_trailers_ GUARDED_BY(mutex_);
  std::optional<std::string> closed_ GUARDED_BY(mutex_);
};

}  // namespace alloy::net

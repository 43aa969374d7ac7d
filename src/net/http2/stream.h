// One request and its answer on an HTTP/2 connection, as the session sees them.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>

#include "net/http/http_message.h"

namespace alloy::net::http2 {

// A piece of an outgoing body, behind a few bytes of framing if there are any. `body` points to its
// own text or to a borrowed one, and is not copied on its way to the kernel.
struct Outgoing {
  explicit Outgoing(std::string_view borrowed, std::string_view framing = {})
      : prefix(framing), body(borrowed) {}
  explicit Outgoing(std::string&& text, std::string_view framing = {})
      : own(std::move(text)), prefix(framing), body(own) {}
  Outgoing(const Outgoing&) = delete;
  Outgoing& operator=(const Outgoing&) = delete;

  size_t size() const { return prefix.size() + body.size(); }

  const std::string own;
  const std::string prefix;
  const std::string_view body;
  size_t taken = 0;  // The bytes of `prefix` and `body` that the session has consumed.
};

// The common state of an HTTP/2 stream, which clients and servers extend.
struct Stream {
  Stream() = default;
  virtual ~Stream() = default;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  void add(std::shared_ptr<Outgoing> piece) {
    if (piece->size() == 0) return;
    out_bytes += piece->size();
    out.push_back(std::move(piece));
  }

  int32_t id = -1;
  bool is_closed = false;
  uint64_t reads_before = 0;  // The session's count of reads when the request was sent.

  // The following members describe the incoming data.
  size_t head_bytes = 0;
  bool has_head = false;
  bool is_in_ended = false;
  bool is_in_refused = false;         // Further incoming data is discarded.
  std::function<void()> on_readable;  // Called once, on new data or the stream's end.

  // Outgoing data.
  std::list<std::shared_ptr<Outgoing>> out;
  size_t out_bytes = 0;
  bool is_out_ended = false;
  bool is_out_broken = false;  // Reset the stream after `out`, to mark the body as incomplete.
  Headers out_trailers;
  std::function<void()> on_writable;  // Called once, when the output drains or the stream ends.
};

// A header field to send. `Repeats::seldom`: not worth a place in the table that both sides keep.
struct Field {
  enum class Repeats : uint8_t { often, seldom };
  std::string_view name;
  std::string_view value;
  Repeats repeats = Repeats::often;
};

// Tells whether a field is about an HTTP/1 connection, and forbidden here (RFC 9113, 8.2.2).
inline bool is_connection_field(std::string_view name) {
  for (const std::string_view known :
       {"connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade"}) {
    if (equals_ignoring_case(name, known)) return true;
  }
  return false;
}

}  // namespace alloy::net::http2

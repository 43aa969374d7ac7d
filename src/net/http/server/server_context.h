// State that all connections of an HTTP server share.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/memory/memory_allowance.h"
#include "net/http/server/http_server.h"

namespace alloy::net {

struct ServerContext {
  ServerContext(HttpServerOptions o, Handler h) : options(std::move(o)), handler(std::move(h)) {}

  HttpServerOptions options;
  Handler handler;
  HttpServerStats stats;
  StopSource drain;  // Refuses new requests and finishes those in progress.
  StopSource abort;  // Aborts all requests and connections.
  // Large answers that wait for their clients share this much memory.
  static uint64_t unread_bytes_max();
  MemoryAllowance unread{unread_bytes_max()};
  // Request heads above the usual size share one memory allowance until their requests end.
  static constexpr size_t usual_head_bytes = 8 << 10;
  MemoryAllowance long_heads{16 << 20};

  struct HeadRefusal {
    int status = 0;
    std::string_view detail;
  };
  // Checks the size of a request's headers so far, and charges large ones to `share`.
  std::optional<HeadRefusal> admit_head(size_t bytes, MemoryAllowance::Share& share);
  void reject(Rejection reason, std::string_view remote_address, std::string_view detail);
  void record(const RequestRecord& record);
};

// Calls the handler and turns any exception into status 500. Compresses the body if that is wanted.
Task<ServerResponse> call_handler(std::shared_ptr<ServerContext> context, ServerRequest request);

// Lets a large answer leave in pieces, and charges it to `unread` until then. Returns 503 in its
// place if other clients have too much to read. Streams count with their Content-Length.
ServerResponse charge_answer(std::shared_ptr<ServerContext> context, ServerResponse response);

// Splits the target into path and query; false when it is no valid one ("*", absolute forms and
// authority forms are understood).
bool set_target(ServerRequest& request, std::string_view target);

// "Tue, 24 Nov 2026 07:00:00 GMT", now.
std::string_view http_date();

// Keeps line ends out of a header field that a handler made.
std::string clean_field_value(std::string_view value);

}  // namespace alloy::net

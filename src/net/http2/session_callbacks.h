// The functions that nghttp2 calls while a session feeds it, and while it asks what to send.
#pragma once

#include <cstdint>
#include <span>

#include "net/http2/session.h"

namespace alloy::net::http2 {

// This is the part of a session that knows nghttp2's types.
struct SessionCallbacks {
  // Returns null if memory is short.
  static nghttp2_session* create(Session& session, Session::Side side);
  // Returns the id of the new stream, which is negative if there can be no more.
  static int32_t submit_request(Session& session, std::span<const Field> fields,
                                Session::Follows follows);
  static void submit_answer(Session& session, int32_t id, std::span<const Field> fields,
                            Session::Follows follows);

 private:
  struct Frames;
};

}  // namespace alloy::net::http2

#include "components/pyroscope/receive_http/connect.h"

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/incoming/admitted_http.h"
#include "net/grpc/compression.h"
#include "net/grpc/message_reader.h"
#include "net/grpc/status.h"

namespace alloy::pyroscope::receive_http {
namespace {

Result<std::string> unframe(const net::ServerRequest& request, std::string_view body,
                            size_t size_max) {
  net::grpc::MessageReader reader(size_max);
  if (const auto status = reader.add(body); !status.is_ok())
    return fail(status.message, ErrorKind::invalid);
  if (reader.ready() != 1 || !reader.is_between_messages())
    return fail("a unary call has one message", ErrorKind::invalid);
  net::grpc::Status broken;
  net::grpc::Message message = reader.take(broken);
  if (message.packing == net::grpc::Packing::plain) return std::move(message.bytes);
  const std::string_view compression = request.headers.get("grpc-encoding");
  const auto known = net::grpc::compression_by_name(compression);
  if (!known) return fail("unknown compression", ErrorKind::invalid);
  return incoming::unpack(
      request, *known == net::grpc::Compression::snappy ? "x-snappy-framed" : compression,
      message.bytes, size_max);
}

// gRPC says how a call ended behind the body.
Task<Result<>> write_frame(std::shared_ptr<net::BodyWriter> writer, std::string frame,
                           net::Headers trailers) {
  writer->set_trailers(std::move(trailers));
  if (frame.empty()) co_return Result<>();
  co_return co_await writer->write(std::move(frame));
}

net::ServerResponse make_grpc_answer(std::string frame, net::Headers trailers) {
  net::ServerResponse response{.headers = {{"Content-Type", "application/grpc"}}};
  response.stream = [frame = std::move(frame), trailers = std::move(trailers)](auto writer) {
    return write_frame(std::move(writer), frame, trailers);
  };
  return response;
}

}  // namespace

std::optional<RpcEncoding> rpc_encoding_of(const net::Headers& headers) {
  const std::string_view full = headers.get("Content-Type");
  const std::string_view type = trim(full.substr(0, full.find(';')));
  if (type == "application/proto") return RpcEncoding::protobuf;
  if (type == "application/json") return RpcEncoding::json;
  if (type == "application/grpc" || type == "application/grpc+proto") return RpcEncoding::grpc;
  return std::nullopt;
}

Task<Result<std::string>> read_rpc_message(net::ServerRequest* request, RpcEncoding encoding,
                                           size_t size_max) {
  CO_TRY(std::string body, co_await request->body->read_all(size_max));
  const std::string_view packing = request->headers.get("Content-Encoding");
  if (encoding == RpcEncoding::grpc) {
    CO_TRY(body, unframe(*request, body, size_max));
  } else if (!packing.empty() && packing != "identity") {
    CO_TRY(body, incoming::unpack(*request, packing, body, size_max));
  }
  CO_TRY(encoding == RpcEncoding::json ? incoming::reserve_for_values(*request, body)
                                       : incoming::reserve_for_messages(*request, body));
  co_return body;
}

net::ServerResponse answer_rpc(RpcEncoding encoding, std::string message) {
  if (encoding == RpcEncoding::grpc) {
    const auto prefix = net::grpc::make_prefix(net::grpc::Packing::plain, message.size());
    return make_grpc_answer(std::string(prefix.data(), prefix.size()) + message,
                            {{"grpc-status", "0"}});
  }
  return {.headers = {{"Content-Type",
                       encoding == RpcEncoding::json ? "application/json" : "application/proto"}},
          .body = std::move(message)};
}

net::ServerResponse refuse_rpc(RpcEncoding encoding, const RpcCode& code, std::string message) {
  if (encoding == RpcEncoding::grpc) {
    return make_grpc_answer({}, {{"grpc-status", fmt::format("{}", code.number)},
                                 {"grpc-message", net::grpc::encode_message(message)}});
  }
  std::string body = fmt::format("{{\"code\":\"{}\",\"message\":", code.name);
  append_json_string(body, message);
  return {
      .status = code.status, .headers = {{"Content-Type", "application/json"}}, .body = body + "}"};
}

}  // namespace alloy::pyroscope::receive_http

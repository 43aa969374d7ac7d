// Symbols that pyroscope.ebpf of other machines uploads go to the first backend behind the
// component.
#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/text.h"
#include "components/pyroscope/receive_http/connect.h"
#include "components/pyroscope/receive_http/service.h"
#include "components/pyroscope/shared/debug_info.h"
#include "net/url.h"
#include "text/json_document.h"

namespace alloy::pyroscope::receive_http {
namespace {

constexpr std::string_view no_endpoint = "no downstream endpoints available";
// The details name the backend's address and user, so only the log has them.
constexpr std::string_view unreachable = "the backend can't be reached";
constexpr size_t message_bytes_max = 1 << 20;
constexpr size_t upload_bytes_max = 256 << 20;

// Fields of a FileMetadata in the order of their numbers.
constexpr std::string_view file_texts[] = {"gnuBuildId", "goBuildId", "otelFileId", "name"};
constexpr uint32_t file_type_field = 5;

Result<std::string> message_from_json(std::string_view method, std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  const JsonNode root = document.root();
  ProtobufWriter message;
  if (method == "UploadFinished") {
    if (const auto id = root["gnuBuildId"].text(); !id.empty()) message.text(1, id);
  } else if (const JsonNode given = root["file"]; given) {
    ProtobufWriter file;
    for (uint32_t i = 0; i < std::size(file_texts); ++i)
      if (const auto text = given[file_texts[i]].text(); !text.empty()) file.text(i + 1, text);
    if (given["type"].scalar_text() == "1" || given["type"].scalar_text().ends_with("NO_TEXT"))
      file.number(file_type_field, 1);
    message.message(1, file);
  }
  TRY(document.check());
  return message.bytes();
}

std::string message_to_json(std::string_view method, std::string_view message) {
  if (method == "UploadFinished") return "{}";
  std::string json = "{";
  for (ProtobufReader fields(message); fields.next();) {
    if (json.size() > 1) json += ',';
    if (fields.field() == 1 && fields.number() != 0) json += "\"shouldInitiateUpload\":true";
    if (fields.field() == 2) {
      json += "\"reason\":";
      append_json_string(json, fields.bytes());
    }
  }
  return json + "}";
}

std::string_view last_part(std::string_view path) { return path.substr(path.rfind('/') + 1); }

}  // namespace

void Service::count_call(std::string_view method, std::string_view result) {
  metrics_
      .counter("pyroscope_receive_http_debuginfo_downstream_calls_total",
               "Total number of downstream debuginfo calls made by the receive_http proxy, labeled "
               "by method and result.",
               {{"method", std::string(method)}, {"result", std::string(result)}})
      .add();
}

Task<net::ServerResponse> Service::pass_call(std::shared_ptr<Service> self,
                                             net::ServerRequest request) {
  const std::string method(last_part(request.path));
  const auto encoding = rpc_encoding_of(request.headers);
  if (!encoding) co_return net::ServerResponse{.status = 415};
  auto message = co_await read_rpc_message(&request, *encoding, message_bytes_max);
  if (message && *encoding == RpcEncoding::json) message = message_from_json(method, *message);
  if (!message) co_return refuse_rpc(*encoding, rpc_invalid_argument, message.error().message());
  const auto endpoint = find_debug_info_endpoint(self->receivers());
  if (!endpoint) co_return refuse_rpc(*encoding, rpc_unavailable, std::string(no_endpoint));
  net::Request call{.method = "POST",
                    .url = endpoint->url + request.path,
                    .headers = endpoint->headers,
                    .body = *message};
  call.headers.set("Content-Type", "application/proto");
  call.headers.set("Connect-Protocol-Version", "1");
  const auto response = co_await endpoint->client->fetch(std::move(call), request.stop);
  const bool is_success = response && response->status == 200;
  self->count_call(method, is_success ? "success" : "error");
  if (!response) {
    self->logger_.warn(unreachable, {{"err", response.error()}});
    co_return refuse_rpc(*encoding, rpc_unavailable, std::string(unreachable));
  }
  if (!is_success) {
    co_return refuse_rpc(*encoding, rpc_internal,
                         fmt::format("the backend answered {}", response->status_line));
  }
  co_return answer_rpc(*encoding, *encoding == RpcEncoding::json
                                      ? message_to_json(method, response->body)
                                      : response->body);
}

Task<net::ServerResponse> Service::pass_upload(std::shared_ptr<Service> self,
                                               net::ServerRequest request) {
  const auto endpoint = find_debug_info_endpoint(self->receivers());
  if (!endpoint) co_return net::text_response(503, no_endpoint);
  const auto body = co_await request.body->read_all(upload_bytes_max);
  if (!body) {
    const bool is_large = body.error().kind() == ErrorKind::full;
    co_return net::text_response(is_large ? 413 : 400, body.error().message());
  }
  net::Request call{.method = "POST",
                    .url = endpoint->url + request.path,
                    .headers = endpoint->headers,
                    .body = *body};
  {
    const MutexLock lock(self->mutex_);
    call.timeout = std::min(self->upload_timeout_, endpoint->upload_timeout);
  }
  const auto response = co_await endpoint->client->fetch(std::move(call), request.stop);
  const bool is_success = response && response->status == 200;
  self->count_call("Upload", is_success ? "success" : "error");
  if (!response) {
    self->logger_.warn(unreachable, {{"err", response.error()}});
    co_return net::text_response(502, unreachable);
  }
  if (!is_success) co_return net::text_response(response->status, trim(response->body));
  self->metrics_
      .counter("pyroscope_ebpf_debug_info_upload_bytes_total",
               "Total number of bytes uploaded to the debug info endpoint")
      .add(static_cast<double>(body->size()));
  co_return net::ServerResponse{};
}

}  // namespace alloy::pyroscope::receive_http

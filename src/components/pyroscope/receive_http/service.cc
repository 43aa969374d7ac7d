#include "components/pyroscope/receive_http/service.h"

#include <algorithm>

#include "base/text.h"
#include "components/pyroscope/receive_http/connect.h"
#include "components/pyroscope/receive_http/profile_name.h"
#include "components/pyroscope/receive_http/push_request.h"
#include "net/url.h"
#include "signals/many_labels.h"

namespace alloy::pyroscope::receive_http {
namespace {

constexpr std::string_view ingest_path = "/ingest";
constexpr std::string_view push_path = "/push.v1.PusherService/Push";
constexpr std::string_view symbol_calls[] = {
    "/debuginfo.v1alpha1.DebuginfoService/ShouldInitiateUpload",
    "/debuginfo.v1alpha1.DebuginfoService/UploadFinished",
};
constexpr std::string_view upload_prefix = "/debuginfo.v1alpha1.DebuginfoService/Upload/";

constexpr size_t body_bytes_max = 256 << 20;
// Each series becomes a request of its own.
constexpr size_t pushed_series_max = 100'000;
constexpr size_t series_labels_bytes_max = 4 << 20;

// Only an identifier may follow the prefix. Otherwise, clients could reach other paths of the
// backend with this program's credentials.
bool is_upload(std::string_view path) {
  if (!path.starts_with(upload_prefix) || path.size() == upload_prefix.size()) return false;
  return std::ranges::all_of(path.substr(upload_prefix.size()), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_';
  });
}

// Compares what a call says of itself with what is supported.
std::optional<net::ServerResponse> refuse_call(const net::Headers& headers, RpcEncoding encoding) {
  if (encoding == RpcEncoding::grpc) return std::nullopt;
  const std::string_view version = headers.get("Connect-Protocol-Version");
  if (!version.empty() && version != "1") {
    return refuse_rpc(encoding, rpc_invalid_argument,
                      "Connect-Protocol-Version must be \"1\": got " + quote(version));
  }
  const std::string_view packing = headers.get("Content-Encoding");
  if (packing.empty() || packing == "identity" || packing == "gzip") return std::nullopt;
  return refuse_rpc(encoding, rpc_unimplemented,
                    "unknown compression " + quote(packing) + ": supported encodings are gzip");
}

Task<net::ServerResponse> refuse(net::ServerResponse response) { co_return response; }

// The profile's name becomes its service_name, or its app_name if it has a service already. Labels
// without a value don't count.
void name_service(LabelBuilder& labels) {
  labels.erase_if([](const Label& label) { return label.value.empty(); });
  const std::string_view name = labels.get(metric_name_label);
  labels.set(labels.has("service_name") ? "app_name" : "service_name", name);
}

}  // namespace

std::vector<std::string> Service::paths() {
  std::vector<std::string> paths = {std::string(ingest_path), "/push.v1.PusherService/"};
  paths.insert(paths.end(), std::begin(symbol_calls), std::end(symbol_calls));
  return paths;
}

void Service::configure(std::vector<ProfilesReceiverPointer> forward_to, Duration upload_timeout) {
  fanout_.set_receivers(forward_to);
  const MutexLock lock(mutex_);
  forward_to_ = std::move(forward_to);
  upload_timeout_ = upload_timeout;
}

std::vector<ProfilesReceiverPointer> Service::receivers() const {
  const MutexLock lock(mutex_);
  return forward_to_;
}

Task<net::ServerResponse> Service::answer(std::shared_ptr<Service> self,
                                          net::ServerRequest request) {
  using Call = Task<net::ServerResponse> (*)(std::shared_ptr<Service>, net::ServerRequest);
  const std::string& path = request.path;
  Call call = nullptr;
  if (path == ingest_path) {
    call = ingest;
  } else if (path == push_path) {
    call = push;
  } else if (is_upload(path)) {
    call = pass_upload;
  } else if (std::ranges::find(symbol_calls, path) != std::end(symbol_calls)) {
    call = pass_call;
  }
  if (call == nullptr) return refuse(net::text_response(404, "404 page not found"));
  if (request.method != "POST") return refuse({.status = 405});
  return call(std::move(self), std::move(request));
}

void Service::hand_on(ProfileBatch batch, const std::shared_ptr<Receipt>& receipt) {
  batch.delivery = Receipt::expect(receipt);
  batch.refusal_status = receipt->status();
  if (const auto taken = fanout_.receive(batch); !taken) {
    if (taken.error().kind() == ErrorKind::full) receipt->set_full();
    receipt->fail(taken.error().message());
  }
}

Task<net::ServerResponse> Service::ingest(std::shared_ptr<Service> self,
                                          net::ServerRequest request) {
  IngestDetails details{.content_type = std::string(request.headers.get("Content-Type"))};
  std::string name;
  for (auto& [key, value] : net::parse_query(request.query)) {
    if (key != "name") {
      details.parameters.emplace_back(std::move(key), std::move(value));
    } else if (name.empty()) {
      name = std::move(value);
    }
  }
  const auto parsed = parse_profile_name(name);
  if (!parsed) {
    self->logger_.warn("failed to process a request", {{"err", parsed.error()}});
    co_return net::text_response(500, "Failed to process request");
  }
  const auto body = co_await request.body->read_all(body_bytes_max);
  if (!body) {
    const bool is_large = body.error().kind() == ErrorKind::full;
    co_return net::text_response(is_large ? 413 : 400, body.error().message());
  }
  const auto receipt = std::make_shared<Receipt>();
  {
    LabelBuilder labels;
    labels.reset(*parsed);
    name_service(labels);
    const RawProfile profile{.id = {}, .encoded = *body};
    self->hand_on({.labels = labels.labels(), .profiles = {&profile, 1}, .ingest = &details},
                  receipt);
  }
  co_await Receipt::wait(receipt, request.stop);
  if (receipt->error().empty()) co_return net::ServerResponse{};
  const int status = receipt->is_full() ? 503 : receipt->status()->load();
  self->logger_.warn("failed to pass on a profile", {{"err", receipt->error()}});
  if (status == 0) co_return net::text_response(500, "Failed to process request");
  co_return net::text_response(status, net::status_text(status));
}

Task<net::ServerResponse> Service::push(std::shared_ptr<Service> self, net::ServerRequest request) {
  const auto encoding = rpc_encoding_of(request.headers);
  if (!encoding) {
    net::ServerResponse response{.status = 415};
    response.headers.set("Accept-Post", "application/grpc, application/json, application/proto");
    co_return response;
  }
  if (auto refusal = refuse_call(request.headers, *encoding)) co_return *std::move(refusal);
  const auto message = co_await read_rpc_message(&request, *encoding, body_bytes_max);
  if (!message) {
    const bool is_large = message.error().kind() == ErrorKind::full;
    co_return refuse_rpc(*encoding, is_large ? rpc_resource_exhausted : rpc_invalid_argument,
                         message.error().message());
  }
  PushRequest pushed;
  const auto read =
      *encoding == RpcEncoding::json ? pushed.read_json(*message) : pushed.read_protobuf(*message);
  if (!read) co_return refuse_rpc(*encoding, rpc_invalid_argument, read.error().message());
  if (pushed.series().size() > pushed_series_max)
    co_return refuse_rpc(*encoding, rpc_resource_exhausted,
                         "a push has more than " + std::to_string(pushed_series_max) + " series");
  const auto receipt = std::make_shared<Receipt>();
  for (const PushRequest::Series& series : pushed.series()) {
    if (series.labels.empty()) {
      receipt->fail("a series has no labels");
      continue;
    }
    // The size is limited because each later component copies the labels.
    if (label_bytes(series.labels) > series_labels_bytes_max) {
      receipt->fail("the labels of a series take more than 4 MiB");
      continue;
    }
    LabelBuilder labels;
    labels.reset(series.labels);
    name_service(labels);
    self->hand_on({.labels = labels.labels(), .profiles = series.profiles}, receipt);
  }
  co_await Receipt::wait(receipt, request.stop);
  if (const std::string error = receipt->error(); !error.empty()) {
    self->logger_.warn("failed to pass on profiles", {{"err", error}});
    co_return refuse_rpc(*encoding, receipt->is_full() ? rpc_unavailable : rpc_internal, error);
  }
  co_return answer_rpc(*encoding, *encoding == RpcEncoding::json ? "{}" : "");
}

}  // namespace alloy::pyroscope::receive_http

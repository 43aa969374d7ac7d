#include "net/http/server/server_context.h"

#include <algorithm>
#include <charconv>
#include <ctime>

#include <fmt/format.h>
#include <zstd.h>

#include "base/memory/memory_limit.h"
#include "net/gzip/gzip.h"
#include "net/http/accepted_coding.h"
#include "net/http/server/kept_bytes.h"
#include "net/url.h"

namespace alloy::net {
namespace {

// Smaller bodies do not gain from compression.
constexpr size_t compress_size_min = 1024;

std::string zstd(std::string_view body) {
  std::string out;
  out.resize(ZSTD_compressBound(body.size()));
  const size_t size = ZSTD_compress(out.data(), out.size(), body.data(), body.size(), 1);
  ASSERT(!ZSTD_isError(size));
  out.resize(size);
  return out;
}

// With zstd, each chunk is a frame of its own.
class CompressingWriter final : public BodyWriter {
 public:
  CompressingWriter(std::shared_ptr<BodyWriter> out, std::string_view coding)
      : out_(std::move(out)) {
    if (coding == "gzip") gzip_.emplace();
  }
  Task<Result<>> write(std::string chunk) override {
    chunk = gzip_ ? gzip_->add(chunk) : zstd(chunk);
    if (chunk.empty()) co_return Result<>();
    co_return co_await out_->write(std::move(chunk));
  }
  void set_trailers(Headers trailers) override { out_->set_trailers(std::move(trailers)); }

  static Task<Result<>> send(std::shared_ptr<CompressingWriter> self,
                             decltype(ServerResponse::stream) stream) {
    CO_TRY(co_await stream(self));
    if (!self->gzip_) co_return Result<>();
    co_return co_await self->out_->write(self->gzip_->finish());
  }

 private:
  const std::shared_ptr<BodyWriter> out_;
  std::optional<GzipStream> gzip_;
};

void compress(ServerResponse& response, const std::string& accepted) {
  if (!response.stream && response.body.size() < compress_size_min) return;
  if (response.headers.contains("Content-Encoding")) return;
  response.headers.set("Vary", "Accept-Encoding");
  const std::string_view coding = takes_coding(accepted, "gzip") ? "gzip" : "zstd";
  if (!takes_coding(accepted, coding)) return;
  response.headers.add("Content-Encoding", std::string(coding));
  if (response.stream) {
    response.stream =
        [coding, stream = std::move(response.stream)](std::shared_ptr<BodyWriter> out) mutable {
          return CompressingWriter::send(
              std::make_shared<CompressingWriter>(std::move(out), coding), std::move(stream));
        };
    return;
  }
  response.body = coding == "gzip" ? alloy::gzip(response.body) : zstd(response.body);
  response.body.shrink_to_fit();
}

constexpr size_t answer_piece_bytes = 256 << 10;

struct ChargedAnswer {
  std::shared_ptr<ServerContext> context;  // Keeps the allowance of `share` alive.
  MemoryAllowance::Share share;
  std::string body;
  decltype(ServerResponse::stream) stream;
};

Task<Result<>> send_charged(std::shared_ptr<ChargedAnswer> answer,
                            std::shared_ptr<BodyWriter> writer) {
  if (answer->stream) co_return co_await answer->stream(writer);
  for (size_t sent = 0; sent < answer->body.size(); sent += answer_piece_bytes)
    CO_TRY(co_await writer->write(answer->body.substr(sent, answer_piece_bytes)));
  co_return Result<>();
}

}  // namespace

std::string_view rejection_name(Rejection reason) {
  switch (reason) {
    case Rejection::too_many_connections:
      return "too_many_connections";
    case Rejection::tls_handshake:
      return "tls_handshake";
    case Rejection::malformed:
      return "malformed";
    case Rejection::head_too_large:
      return "head_too_large";
    case Rejection::body_too_large:
      return "body_too_large";
    case Rejection::head_timeout:
      return "head_timeout";
    case Rejection::body_timeout:
      return "body_timeout";
    case Rejection::write_timeout:
      return "write_timeout";
    case Rejection::too_many_resets:
      return "too_many_resets";
    case Rejection::handler_failed:
      return "handler_failed";
    case Rejection::count_:
      break;
  }
  return "";
}

uint64_t ServerContext::unread_bytes_max() {
  constexpr uint64_t usual = 128 << 20;
  const uint64_t limit = program_memory_limit();
  return limit == 0 ? usual : std::clamp(limit / 2, usual / 8, usual);
}

std::optional<ServerContext::HeadRefusal> ServerContext::admit_head(size_t bytes,
                                                                    MemoryAllowance::Share& share) {
  if (bytes > options.head_bytes_max) return HeadRefusal{431, "request header too large"};
  if (bytes <= usual_head_bytes || share.resize(long_heads, bytes)) return std::nullopt;
  return HeadRefusal{503, "too many requests with long headers"};
}

void ServerContext::reject(Rejection reason, std::string_view remote_address,
                           std::string_view detail) {
  ++stats.rejected[static_cast<size_t>(reason)];
  if (options.on_rejected) options.on_rejected(reason, remote_address, detail);
}

void ServerContext::record(const RequestRecord& record) {
  if (options.on_request) options.on_request(record);
}

Task<ServerResponse> call_handler(std::shared_ptr<ServerContext> context, ServerRequest request) {
  ++context->stats.requests_total;
  ++context->stats.requests_in_flight;
  const std::string accepted(request.headers.get("Accept-Encoding"));
  const std::string remote = request.remote_address;
  ServerResponse response;
  std::string failure;
  try {
    response = co_await context->handler(std::move(request));
    if (response.compress) compress(response, accepted);
  } catch (const std::bad_alloc&) {
    response = text_response(503, "short of memory, try again later");
  } catch (const std::exception& thrown) {
    failure = thrown.what();
    if (failure.empty()) failure = "unknown exception";
  }
  --context->stats.requests_in_flight;
  if (!failure.empty()) {
    context->reject(Rejection::handler_failed, remote, failure);
    response = text_response(500, "Internal Server Error");
  }
  co_return response;
}

ServerResponse charge_answer(std::shared_ptr<ServerContext> context, ServerResponse response) {
  const bool is_open_page = response.headers.contains(kept_bytes_header);
  uint64_t size = response.body.size();
  if (response.stream) {
    const std::string_view stated =
        response.headers.get(is_open_page ? kept_bytes_header : "Content-Length");
    std::from_chars(stated.data(), stated.data() + stated.size(), size);
  }
  if (is_open_page) response.headers.remove(kept_bytes_header);
  if (size <= answer_piece_bytes) return response;
  const auto answer = std::make_shared<ChargedAnswer>();
  answer->context = std::move(context);
  // Three clients (two scrapers and a person) can be served at once, whatever the page's size.
  const uint64_t share_max = ServerContext::unread_bytes_max() / 3;
  if (!answer->share.resize(answer->context->unread, std::min(size, share_max))) {
    ServerResponse refusal = text_response(503, "too many large answers wait for their clients");
    refusal.headers.set("Retry-After", "5");
    return refusal;
  }
  answer->body = std::exchange(response.body, {});
  answer->stream = std::exchange(response.stream, [answer](std::shared_ptr<BodyWriter> writer) {
    return send_charged(answer, std::move(writer));
  });
  if (!is_open_page) response.headers.set("Content-Length", std::to_string(size));
  return response;
}

bool set_target(ServerRequest& request, std::string_view target) {
  request.target = target;
  if (target == "*") {
    request.path = "*";
    return request.method == "OPTIONS";
  }
  auto url = parse_url(target);
  // A path that starts with two slashes is a path here, not an authority.
  if (target.starts_with("//")) url = parse_url(fmt::format("http://h{}", target));
  if (!url) return false;
  if (!target.starts_with('/')) {
    if (url->host.empty()) return false;
    request.host = url->host;
    request.target = url->target();
  }
  request.path = url->path.empty() ? "/" : std::move(url->path);
  request.query = std::move(url->query);
  return true;
}

std::string_view http_date() {
  struct Cached {
    time_t second = 0;
    char text[40] = "";
  };
  thread_local Cached cached;
  const time_t now = time(nullptr);
  if (now != cached.second) {
    tm parts{};
    gmtime_r(&now, &parts);
    strftime(cached.text, sizeof cached.text, "%a, %d %b %Y %H:%M:%S GMT", &parts);
    cached.second = now;
  }
  return cached.text;
}

std::string clean_field_value(std::string_view value) {
  std::string out(value);
  for (char& c : out) {
    if (c == '\r' || c == '\n' || c == '\0') c = ' ';
  }
  return out;
}

}  // namespace alloy::net

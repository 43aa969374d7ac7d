// Fetches the page of a target, within the memory that is free.
#include "base/text.h"
#include "components/prometheus/scrape/protocols.h"
#include "components/prometheus/scrape/target_loop.h"

namespace alloy::prometheus::scrape {
namespace {

// The default limit of net::Request, which applies unless another is set.
constexpr size_t body_size_max = size_t{512} << 20;

// Returns the maximum size of a body. A growing buffer temporarily exists twice, and other buffers
// grow as well. The page of a known target adds no series, so it may be as large as its last one.
size_t room_for(const std::string& body, size_t known_bytes, MemoryBudget* memory) {
  if (memory == nullptr || memory->limit() == 0) return SIZE_MAX;
  return std::max<size_t>({memory->room() / 4, body.capacity(), known_bytes + known_bytes / 8, 1});
}

// Starts a span and sends its context to the target, if trace propagation is on.
Span trace(Tracer* tracer, net::Request& request) {
  if (tracer == nullptr || !tracer->sends_context()) return {};
  Span span = tracer->start("HTTP GET", SpanKind::client);
  request.headers.add("traceparent", format_traceparent(span.context()));
  return span;
}

}  // namespace

Task<TargetLoop::Fetched> TargetLoop::fetch(std::shared_ptr<const Current> now, std::string* body) {
  const LoopSettings& settings = *now->settings;
  body->clear();
  Fetched fetched;
  if (!settings.forced_error.empty()) {
    fetched.result = fail(settings.forced_error);
    co_return fetched;
  }
  net::Request request;
  request.url = now->target.url;
  request.headers.add("Accept", *settings.accept);
  request.headers.add("X-Prometheus-Scrape-Timeout-Seconds",
                      format_double(std::chrono::duration<double>(now->target.timeout).count()));
  request.timeout = now->target.timeout;
  request.into = body;
  // A body of exactly the limit is too large already.
  if (settings.body_size_limit > 0)
    request.body_size_max = std::max<size_t>(settings.body_size_limit - 1, 1);
  const size_t room = room_for(*body, known_body_bytes_, environment_.memory);
  const size_t allowed = request.body_size_max > 0 ? request.body_size_max : body_size_max;
  if (room < allowed) request.body_size_max = room;
  request.decoding = net::Decoding::gzip_strict;
  if (!settings.enable_compression) request.headers.add("Accept-Encoding", "identity");
  Span span = trace(environment_.tracer, request);
  auto response = co_await settings.client->fetch(std::move(request), environment_.stop);
  span.set_status(response ? SpanStatus::unset : SpanStatus::error);
  span.end();
  if (!response) {
    const bool is_short = room < allowed || response.error().is_postponed();
    std::string().swap(*body);  // A partial body is useless, and may be large.
    if (response.error().kind() == ErrorKind::full && is_short) {
      fetched.lacks_memory = true;
    } else if (response.error().kind() == ErrorKind::full) {
      environment_.metrics.count_body_limit();
      fetched.body_size = -1;
      fetched.result = fail("body size limit exceeded");
    } else {
      fetched.result = std::unexpected(std::move(response).error());
    }
    co_return fetched;
  }
  if (response->status != 200) {
    fetched.result = fail("server returned HTTP status " + response->status_line);
    co_return fetched;
  }
  fetched.body_size = static_cast<double>(body->size());
  if (body->empty()) co_return fetched;  // An empty body is valid in any format.
  auto format = body_format(response->headers.get("Content-Type"), settings.fallback_protocol);
  if (!format) {
    fetched.result = std::unexpected(std::move(format).error());
  } else {
    fetched.is_protobuf = format->is_protobuf;
    fetched.format = format->text;
    if (!format->warning.empty()) {
      environment_.logger.debug(format->warning, {{"target", now->target.url}});
    }
  }
  co_return fetched;
}

}  // namespace alloy::prometheus::scrape

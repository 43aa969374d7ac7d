#include "components/loki/shared/http_source.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/shared/cache_sweeps.h"
#include "net/http/content_decoder.h"
#include "services/http/http_router.h"
#include "signals/otlp/digest.h"

namespace alloy::loki {
namespace {

constexpr std::string_view tenant_label = "__tenant_id__";

using Memory = std::pair<std::shared_ptr<const void>, std::shared_ptr<const void>>;

Task<HttpSourceResult> only_text(std::string text) {
  co_return HttpSourceResult{.status = 200, .body = std::move(text)};
}

size_t bytes_of(std::span<const LogEntry> entries) {
  size_t bytes = entries.size_bytes();
  for (const LogEntry& entry : entries) bytes += entry.line.size();
  return bytes;
}

}  // namespace

SeriesRef finish_labels(SeriesStore& store, LabelBuilder& labels, const RelabelRulesPointer& rules,
                        std::string_view tenant) {
  labels.erase_if([](const Label& label) { return label.value.empty(); });
  if (rules && !rules->apply(labels)) return {};
  if (labels.labels().empty()) return {};
  labels.erase_if([](const Label& label) { return label.name.starts_with("__"); });
  if (!tenant.empty()) labels.set(tenant_label, tenant);
  return store.intern(labels.labels());
}

HttpSource::HttpSource(const Options& options, Counter& entries_written,
                       std::shared_ptr<Forwarder> forwarder)
    : logger_(options.logger),
      store_(options.services.get<SeriesStore>()),
      entries_written_(entries_written),
      forwarder_(std::move(forwarder)),
      sweeps_(sweep_when_tight(options, [this] { retried_.forget_abandoned(); })),
      settings_(std::make_shared<const HttpSourceSettings>()) {}

std::vector<std::string> HttpSource::paths() const {
  std::vector<std::string> paths;
  for (const Route& route : routes_) paths.push_back(route.path);
  return paths;
}

void HttpSource::configure(HttpSourceSettings settings,
                           std::vector<LogsReceiverPointer> forward_to) {
  forwarder_->route().set_receivers(std::move(forward_to), outgoing::no_targets);
  auto next = std::make_shared<const HttpSourceSettings>(std::move(settings));
  const MutexLock lock(mutex_);
  settings_ = std::move(next);
}

void HttpSource::close() {
  const MutexLock lock(mutex_);
  is_closed_ = true;
}

const HttpSource::Route* HttpSource::find(const net::ServerRequest& request,
                                          net::ServerResponse& refusal) const {
  if (std::string clean = clean_path(request.path); clean != request.path) {
    if (!request.query.empty()) clean += "?" + request.query;
    refusal = {.status = 301};
    refusal.headers.set("Location", std::move(clean));
    return nullptr;
  }
  refusal = net::text_response(404, "404 page not found");
  for (const Route& route : routes_) {
    if (route.path != request.path) continue;
    if (route.method == request.method) return &route;
    refusal = {.status = 405};
  }
  return nullptr;
}

HttpSource::Route text_route(std::string path, std::string text) {
  return {.method = "GET", .path = std::move(path), .read = [text = std::move(text)](auto, auto) {
            return only_text(text);
          }};
}

Task<net::ServerResponse> HttpSource::handle(std::shared_ptr<HttpSource> self,
                                             net::ServerRequest request) {
  net::ServerResponse refusal;
  const Route* route = self->find(request, refusal);
  if (route == nullptr) co_return refusal;
  const auto shared = std::make_shared<net::ServerRequest>(std::move(request));
  HttpSourceResult result = co_await self->read(*route, shared);
  if (route->answer) co_return route->answer(*shared, result.status, result.error);
  if (!result.error.empty()) co_return net::text_response(result.status, result.error);
  net::ServerResponse response{.status = result.status, .body = std::move(result.body)};
  if (!response.body.empty()) response.headers.set("Content-Type", "text/plain; charset=utf-8");
  co_return response;
}

// The key covers the labels, and so the tenant. It is always new if the client sent no times.
uint64_t HttpSource::key_of(const HttpSourceResult& request) const {
  otlp::Digest digest;
  const Series* labels = nullptr;
  digest.add(request.sent_times);
  for (const LogEntry& entry : request.entries->entries()) {
    if (std::exchange(labels, entry.labels) != entry.labels) digest.add(store_.describe(*labels));
    digest.add(entry.line);
    if (request.sent_times == 0) digest.add(static_cast<uint64_t>(entry.timestamp_ns));
    for (const Label& label : entry.structured_metadata) digest.add(label.name).add(label.value);
  }
  return digest.hash();
}

// Reads the request and hands on what is in it.
Task<HttpSourceResult> HttpSource::read(const Route& route,
                                        std::shared_ptr<net::ServerRequest> request) {
  HttpSourceSettingsPointer settings;
  {
    const MutexLock lock(mutex_);
    if (is_closed_) co_return HttpSourceResult{.status = 503, .error = "server shutdown"};
    settings = settings_;
  }
  HttpSourceResult result = co_await route.read(request, settings);
  if (incoming::is_told_to_retry(*request))
    co_return HttpSourceResult{.status = 503, .error = "short of memory, try again later"};
  const size_t count = result.entries ? result.entries->entries().size() : 0;
  if (!result.error.empty()) {
    logger_.warn(
        count == 0 ? "failed to parse request" : "at least one entry failed to be processed",
        {{"err", result.error}});
  }
  if (count == 0) co_return result;
  const std::span<const LogEntry> entries = result.entries->entries();
  const auto memory = std::make_shared<const Memory>(result.entries, result.memory);
  std::shared_ptr<void> kept = retried_.is_empty() ? nullptr : retried_.take(key_of(result));
  const auto delivered = co_await Forwarder::deliver(forwarder_, entries, memory, settings->timeout,
                                                     request->stop, {.kept = &kept});
  if (kept) retried_.keep(key_of(result), std::move(kept), bytes_of(entries));
  if (!delivered) {
    const bool is_permanent = delivered.error().kind() == ErrorKind::invalid;
    co_return HttpSourceResult{.status = is_permanent ? 400 : 503,
                               .error = delivered.error().message()};
  }
  entries_written_.add(static_cast<double>(count));
  co_return result;
}

Task<Result<std::string>> read_body(std::shared_ptr<net::ServerRequest> request, size_t size_max) {
  const std::string_view encoding = request->headers.get("Content-Encoding");
  if (encoding.empty() || encoding == "snappy")
    co_return co_await request->body->read_all(size_max);
  std::unique_ptr<net::ContentDecoder> decoder;
  if (encoding == "gzip") decoder = net::make_gzip_decoder();
  if (encoding == "deflate") decoder = net::make_deflate_decoder();
  if (!decoder) co_return fail(fmt::format("Content-Encoding {:?} not supported", encoding));
  CO_TRY(const std::string packed, co_await request->body->read_all(size_max));
  std::string body;
  const auto append = [&](std::string_view piece) -> Result<> {
    TRY(incoming::reserve(*request, std::max(packed.size(), body.size() + piece.size())));
    body += piece;
    return {};
  };
  net::BodySink sink(append, size_max);
  CO_TRY(decoder->decode(packed, sink));
  CO_TRY(decoder->finish());
  co_return body;
}

Task<Result<std::string>> read_text(std::shared_ptr<net::ServerRequest> request, size_t size_max) {
  CO_TRY(std::string text, co_await read_body(request, size_max));
  CO_TRY(incoming::reserve_for_values(*request, text));
  co_return text;
}

}  // namespace alloy::loki

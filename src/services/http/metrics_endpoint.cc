#include "services/http/metrics_endpoint.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text.h"
#include "net/gzip/gzip.h"
#include "net/http/accepted_coding.h"
#include "services/http/served_page.h"
#include "services/zstd.h"

namespace alloy {
namespace {

using Pieces = std::vector<std::string>;

// A larger exposition is sent piece by piece.
constexpr size_t body_size_max = 1 << 20;

constexpr std::string_view text_version = "0.0.4";

// Each component limits the metrics that senders can add. This sink limits their total.
class BoundedSink final : public MetricSink {
 public:
  // `text_bytes` is what `out` needs for each name and label besides its characters.
  BoundedSink(MetricSink& out, PageMemory& memory, size_t text_bytes)
      : out_(out), memory_(memory), text_bytes_(text_bytes) {}
  void add(const MetricView& metric) override {
    size_t bytes = metric.name.size() + text_bytes_;
    for (const auto labels : {metric.constant, metric.own})
      for (const auto& [name, value] : labels) bytes += name.size() + value.size() + text_bytes_;
    if (memory_.take(bytes)) out_.add(metric);
  }

 private:
  MetricSink& out_;
  PageMemory& memory_;
  const size_t text_bytes_;
};

size_t size_of(const Pieces& pieces) {
  size_t size = 0;
  for (const std::string& piece : pieces) size += piece.size();
  return size;
}

// Each piece is gone once it has been sent.
Task<Result<>> send(std::shared_ptr<Pieces> pieces, std::shared_ptr<net::BodyWriter> writer) {
  for (std::string& piece : *pieces) CO_TRY(co_await writer->write(std::exchange(piece, {})));
  co_return Result<>();
}

// One of the media types that a client takes.
struct MediaRange {
  std::string_view type;
  std::map<std::string_view, std::string_view> parameters;
  double quality = 1;

  std::string_view parameter(std::string_view name) const {
    const auto found = parameters.find(name);
    return found == parameters.end() ? std::string_view() : found->second;
  }
};

// Returns the accepted types, the preferred ones first.
std::vector<MediaRange> media_ranges(std::string_view accept) {
  std::vector<MediaRange> ranges;
  constexpr size_t ranges_max = 100;
  for (const std::string_view text : split(accept, ',')) {
    if (ranges.size() == ranges_max) break;
    const auto parts = split(text, ';');
    MediaRange range{.type = trim(parts.front())};
    for (const std::string_view part : std::span(parts).subspan(1)) {
      const size_t equals = part.find('=');
      if (equals == std::string_view::npos) continue;
      range.parameters[trim(part.substr(0, equals))] = trim(part.substr(equals + 1), " \t\"");
    }
    if (const std::string_view quality = range.parameter("q"); !quality.empty())
      std::from_chars(quality.data(), quality.data() + quality.size(), range.quality);
    const auto behind =
        std::ranges::upper_bound(ranges, range.quality, std::greater(), &MediaRange::quality);
    ranges.insert(behind, std::move(range));
  }
  return ranges;
}

// Returns nothing if the media range matches none of the supported formats.
std::optional<MetricsFormat> format_of(const MediaRange& range, OpenMetrics open_metrics) {
  const std::string_view version = range.parameter("version");
  if (range.type == "application/vnd.google.protobuf") {
    const bool is_ours = range.parameter("proto") == "io.prometheus.client.MetricFamily" &&
                         range.parameter("encoding") == "delimited";
    if (is_ours) return MetricsFormat::protobuf;
  }
  if (range.type == "text/plain" && (version.empty() || version == text_version))
    return MetricsFormat::text;
  const bool is_open_metrics = range.type == "application/openmetrics-text" &&
                               (version.empty() || version == "0.0.1" || version == "1.0.0");
  if (is_open_metrics && open_metrics == OpenMetrics::offered) return MetricsFormat::open_metrics;
  return std::nullopt;
}

}  // namespace

AcceptedMetricsFormat accepted_metrics_format(std::string_view accept, OpenMetrics open_metrics) {
  // This only declares the escaping. A page with special characters in names must apply it itself.
  std::string_view escaping = "underscores";
  std::string_view version = text_version;
  MetricsFormat chosen = MetricsFormat::text;
  for (const MediaRange& range : media_ranges(accept)) {
    const std::string_view wanted = range.parameter("escaping");
    for (const std::string_view known : {"allow-utf-8", "underscores", "dots", "values"})
      if (wanted == known) escaping = known;
    const auto format = format_of(range, open_metrics);
    if (!format) continue;
    chosen = *format;
    if (chosen == MetricsFormat::open_metrics)
      version = range.parameter("version") == "1.0.0" ? "1.0.0" : "0.0.1";
    break;
  }
  if (chosen == MetricsFormat::protobuf)
    return {chosen, fmt::format("application/vnd.google.protobuf; proto=io.prometheus.client."
                                "MetricFamily; encoding=delimited; escaping={}",
                                escaping)};
  return {chosen,
          fmt::format("{}; version={}; charset=utf-8; escaping={}",
                      chosen == MetricsFormat::text ? "text/plain" : "application/openmetrics-text",
                      version, escaping)};
}

net::ServerResponse metrics_response(const SelfMetrics& metrics, const net::Headers& request,
                                     MemoryBudget* memory) {
  const auto accepted = accepted_metrics_format(request.get("Accept"), OpenMetrics::not_offered);
  net::ServerResponse response;
  response.headers.set("Content-Type", accepted.content_type);
  const bool is_text = accepted.format != MetricsFormat::protobuf;
  ExpositionSink text;
  MetricFamilies families;
  MetricFamiliesSink kept(families);
  PageMemory page(memory);
  BoundedSink sink =
      is_text ? BoundedSink(text, page, 4) : BoundedSink(kept, page, sizeof(MetricLabel));
  metrics.write(sink);
  if (page.has_refused()) return page.refusal();
  Pieces pieces = text.take();
  if (!is_text) pieces.push_back(write_protobuf_exposition(std::exchange(families, {})));
  // The response is compressed here and has no Vary, as in Grafana Alloy.
  const std::string_view codings = request.get("Accept-Encoding");
  const bool takes_gzip = net::takes_coding(codings, "gzip");
  if (takes_gzip || net::takes_coding(codings, "zstd")) {
    response.headers.set("Content-Encoding", takes_gzip ? "gzip" : "zstd");
    response.body = takes_gzip ? gzip(std::move(pieces)) : zstd(std::move(pieces));
  } else if (size_of(pieces) > body_size_max) {
    response.headers.set("Content-Length", std::to_string(size_of(pieces)));
    response.stream = [held = std::make_shared<Pieces>(std::move(pieces))](
                          std::shared_ptr<net::BodyWriter> writer) {
      return send(held, std::move(writer));
    };
  } else {
    for (const std::string& piece : pieces) response.body += piece;
  }
  return response;
}

}  // namespace alloy

#include "components/prometheus/scrape/fetch_once.h"

#include <algorithm>

#include "base/memory/memory_share.h"
#include "base/text.h"
#include "components/prometheus/scrape/protocols.h"
#include "services/http/served_page.h"
#include "signals/long_targets.h"

namespace alloy::prometheus::scrape {
namespace {

constexpr size_t fetched_bytes_max = 16 << 20;
// Only this much of the body is shown; the rest is just counted.
constexpr size_t shown_body_bytes_max = 256 << 10;
constexpr size_t shown_series_max = 2000;
// Each series repeats the labels of its target.
constexpr MemoryShare shown_labels_share{.parts = 16, .bytes_max = 128 << 20};
// A line takes this much in the store, the cache and the batch, besides its text.
constexpr size_t line_bytes = 200;

// Converts a protobuf body to text, and leaves other formats as they are.
Result<wire::TextFormat> make_readable(const LoopSettings& settings, std::string_view content_type,
                                       IngestScratch& scratch, std::string& body) {
  TRY(const auto format, body_format(content_type, settings.fallback_protocol));
  if (!format.is_protobuf) {
    if (format.text == wire::TextFormat::prometheus)
      wire::ExpositionParser::with_last_newline(body);
    return format.text;
  }
  std::string text;
  const auto written = wire::write_as_text(body, settings.native_histograms, text, scratch.natives,
                                           wire::StartTimes::ignored);
  body = std::move(text);
  if (!written) scratch.body_error = written.error();
  return wire::TextFormat::protobuf;
}

void show_series(std::span<const Sample> samples, const FetchServices& services,
                 TargetAnswer& answer) {
  answer.series_total = samples.size();
  const size_t bytes_max = bytes_of_share(services.memory, shown_labels_share);
  size_t bytes = 0;
  for (const Sample& sample : samples.first(std::min(samples.size(), shown_series_max))) {
    if (bytes > bytes_max) return;
    answer.series.emplace_back(LabelSet::from_sorted(services.store.labels_of(*sample.series)),
                               sample.value);
    bytes += bytes_of_labels(answer.series.back().labels);
  }
}

// Processes the body as a scrape does.
Result<> take_in(const ScrapeTarget& target, const LoopSettings& settings,
                 const FetchServices& services, TargetAnswer& answer) {
  std::string& body = answer.body;
  if (body.empty()) return {};
  IngestScratch scratch;
  scratch.clear();
  TRY(const auto format, make_readable(settings, answer.content_type, scratch, body));
  // Scrapes are dropped once memory runs out, and previewing a target must not cause that.
  PageMemory memory(services.memory);
  const auto lines = static_cast<size_t>(std::ranges::count(body, '\n'));
  if (!memory.promise(body.size() + lines * line_bytes)) return fail(memory.reason());
  Ingest ingest(services.store, target.public_labels);
  ingest.configure(settings.ingest);
  ingest.set_memory(services.memory);
  IngestCounts counts;
  const int64_t time_ms = to_unix_milliseconds(services.clock.wall());
  const auto read = ingest.read(body, format, time_ms, scratch, counts);
  if (read) show_series(scratch.samples, services, answer);
  ingest.release();
  return read;
}

}  // namespace

Task<Result<TargetAnswer>> fetch_once(ScrapeTarget target,
                                      std::shared_ptr<const LoopSettings> settings,
                                      FetchServices services, StopToken stop) {
  if (!settings->forced_error.empty()) co_return fail(settings->forced_error);
  net::Request request;
  request.url = target.url;
  const double timeout = std::chrono::duration<double>(target.timeout).count();
  request.headers = {{"Accept", *settings->accept},
                     {"X-Prometheus-Scrape-Timeout-Seconds", format_double(timeout)}};
  request.timeout = target.timeout;
  request.body_size_max = fetched_bytes_max;
  const SteadyTime start = services.clock.steady();
  CO_TRY(net::Response response,
         co_await settings->client->fetch(std::move(request), std::move(stop)));
  TargetAnswer answer{.status_line = response.status_line,
                      .content_type = std::string(response.headers.get("Content-Type")),
                      .duration = services.clock.steady() - start,
                      .body = std::move(response.body)};
  if (response.status != 200)
    answer.error = "server returned HTTP status " + response.status_line;
  else if (const auto taken = take_in(target, *settings, services, answer); !taken)
    answer.error = taken.error().message();
  answer.body_bytes = answer.body.size();
  answer.body.resize(std::min(answer.body_bytes, shown_body_bytes_max));
  answer.body.shrink_to_fit();
  co_return answer;
}

}  // namespace alloy::prometheus::scrape

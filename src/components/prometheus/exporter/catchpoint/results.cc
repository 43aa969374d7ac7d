#include "components/prometheus/exporter/catchpoint/results.h"

#include <array>
#include <cmath>
#include <limits>

#include <fmt/format.h>

#include "base/text.h"
#include "text/json_document.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_catchpoint {
namespace {

constexpr Duration lifetime = 25h;  // Tests run at least once a day.
constexpr size_t runs_max = 100'000;

struct Field {
  std::string_view json;  // The field's name in the webhook's JSON.
  std::string_view name;  // The name of the label or, after "catchpoint_", of the metric.
  std::string_view help = {};
};

constexpr auto labels = std::to_array<Field>({
    {"Asn", "asn"},
    {"ClientId", "client_id"},
    {"DivisionId", "division_id"},
    {"MonitorTypeId", "monitor_type_id"},
    {"NodeName", "node_name"},
    {"TestId", "test_id"},
    {"TestName", "test_name"},
    {"TypeId", "type_id"},
});

constexpr auto measurements = std::to_array<Field>({
    {"TotalTime", "total_time", "Time the page took to load, in milliseconds."},
    {"Connect", "connect_time", "Time to connect, in milliseconds."},
    {"Dns", "dns_time", "Time to resolve the name, in milliseconds."},
    {"ContentLoad", "content_load_time", "Time to load the content, in milliseconds."},
    {"Load", "load_time", "Time between the first and the last byte, in milliseconds."},
    {"Redirect", "redirect_time", "Time spent on redirects, in milliseconds."},
    {"SSL", "ssl_time", "Time of the TLS handshake, in milliseconds."},
    {"Wait", "wait_time", "Time between the connection and the first byte, in milliseconds."},
    {"Client", "client_time", "Time the client computed, in milliseconds."},
    {"DocumentComplete", "document_complete_time",
     "Time until the browser had the whole page, in milliseconds."},
    {"RenderStart", "render_start_time", "Time until the page began to show, in milliseconds."},
    {"ResponseContent", "response_content_size", "Size of the answer's content in bytes."},
    {"ResponseHeaders", "response_headers_size", "Size of the answer's headers in bytes."},
    {"TotalContent", "total_content_size", "Size of the content of all answers in bytes."},
    {"TotalHeaders", "total_headers_size", "Size of the headers of all answers in bytes."},
    {"AnyError", "any_error", "Whether anything failed."},
    {"ConnectionError", "connection_error", "Whether connecting failed."},
    {"DNSError", "dns_error", "Whether resolving the name failed."},
    {"LoadError", "load_error", "Whether loading failed."},
    {"TimeoutError", "timeout_error", "Whether time ran out."},
    {"TransactionError", "transaction_error", "Whether the transaction failed."},
    {"ErrorObjectsLoaded", "error_objects_loaded", "Whether objects with errors were loaded."},
    {"ImageContentType", "image_content_type", "Size of the images in bytes."},
    {"ScriptContentType", "script_content_type", "Size of the scripts in bytes."},
    {"HTMLContentType", "html_content_type", "Size of the HTML in bytes."},
    {"CSSContentType", "css_content_type", "Size of the CSS in bytes."},
    {"FontContentType", "font_content_type", "Size of the fonts in bytes."},
    {"MediaContentType", "media_content_type", "Size of sound and film in bytes."},
    {"XMLContentType", "xml_content_type", "Size of the XML in bytes."},
    {"OtherContentType", "other_content_type", "Size of all other content in bytes."},
    {"ConnectionsCount", "connections_count", "Number of connections."},
    {"HostsCount", "hosts_count", "Number of hosts asked."},
    {"FailedRequestsCount", "failed_requests_count", "Number of requests that failed."},
    {"RequestsCount", "requests_count", "Number of requests."},
    {"RedirectionsCount", "redirections_count", "Number of redirects."},
    {"CachedCount", "cached_count", "Number of objects that came from the cache."},
    {"ImageCount", "image_count", "Number of images."},
    {"ScriptCount", "script_count", "Number of scripts."},
    {"HTMLCount", "html_count", "Number of HTML documents."},
    {"CSSCount", "css_count", "Number of style sheets."},
    {"FontCount", "font_count", "Number of fonts."},
    {"XMLCount", "xml_count", "Number of XML documents."},
    {"MediaCount", "media_count", "Number of sounds and films."},
    {"TracepointsCount", "tracepoints_count", "Number of tracepoints met."},
});

// Catchpoint fills in a template, so numbers and booleans arrive as strings.
double value_of(JsonNode node) {
  const std::string text = node.scalar_text();
  if (text == "True" || text == "true") return 1;
  if (text == "False" || text == "false") return 0;
  const auto number = parse_double(text);
  return number ? *number : std::numeric_limits<double>::quiet_NaN();
}

size_t bytes_of_run(const std::vector<std::string>& key) {
  size_t bytes = measurements.size() * sizeof(double);
  for (const std::string& text : key) bytes += sizeof text + text.size();
  return bytes;
}

}  // namespace

Result<> Results::take(std::string_view json, SteadyTime now) {
  const auto document = JsonDocument::parse(json);
  const MutexLock lock(mutex_);
  understood_last_ = document.has_value() && document->root().is_object();
  if (!document) return std::unexpected(document.error());
  if (!understood_last_) return fail("the webhook's body is no object");

  std::vector<std::string> key;
  for (const Field& label : labels)
    key.push_back(abridged(document->root()["TestDetails"][label.json].scalar_text()));
  Run run{.at = now, .values = {}};
  for (const Field& field : measurements)
    run.values.push_back(value_of(document->root()["Summary"][field.json]));
  if (!runs_.contains(key)) {
    if (runs_.size() >= runs_max || bytes_ >= bytes_max_)
      return fail(fmt::format("there are results of {} tests already", runs_.size()));
    bytes_ += bytes_of_run(key);
  }
  runs_.insert_or_assign(std::move(key), std::move(run));
  return {};
}

void Results::sweep(SteadyTime now) {
  const MutexLock lock(mutex_);
  std::erase_if(runs_, [now](const auto& run) { return now - run.second.at > lifetime; });
  bytes_ = 0;
  for (const auto& [key, run] : runs_) bytes_ += bytes_of_run(key);
}

void Results::write(Metrics& out) {
  const MutexLock lock(mutex_);
  out.gauge("catchpoint_up", "Whether the last webhook was understood.", {},
            understood_last_ ? 1 : 0);
  for (const auto& [key, run] : runs_) {
    std::vector<LabelView> pairs;
    for (size_t i = 0; i < labels.size(); ++i) pairs.emplace_back(labels[i].name, key[i]);
    for (size_t i = 0; i < measurements.size(); ++i)
      if (!std::isnan(run.values[i]))
        out.add(MetricKind::gauge, fmt::format("catchpoint_{}", measurements[i].name),
                measurements[i].help, pairs, run.values[i]);
  }
}

}  // namespace alloy::prometheus::exporter_catchpoint

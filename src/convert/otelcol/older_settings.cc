#include "convert/otelcol/older_settings.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"

namespace alloy::convert::otelcol {
namespace {

// In this table, `types` and `paths` are separated by blanks, and a path's keys by dots.
struct OlderSettings {
  Section section;
  std::string_view types;
  std::string_view paths;
  // The new path; a star stands for the old path's last key. If empty, the setting is left out.
  std::string_view place = {};
};

constexpr std::string_view server_timeouts =
    "read_timeout read_header_timeout write_timeout idle_timeout";

constexpr OlderSettings older_settings[] = {
    {Section::receiver, "otlp jaeger", "protocols.grpc.tls_settings", "protocols.grpc.tls"},
    {Section::receiver, "otlp", "protocols.http.tls_settings", "protocols.http.tls"},
    {Section::receiver, "otlp", "protocols.http.cors_allowed_origins",
     "protocols.http.cors.allowed_origins"},
    {Section::receiver, "otlp", "protocols.http.cors_allowed_headers",
     "protocols.http.cors.allowed_headers"},
    {Section::processor, "memorylimiter", "ballast_size_mib"},
    {Section::connector, "spanmetrics", "latency_histogram_buckets", "histogram.explicit.buckets"},
    {Section::exporter, "otlp otlphttp jaeger zipkin loki prometheusremotewrite",
     "insecure insecure_skip_verify ca_file cert_file key_file server_name_override", "tls.*"},
    {Section::exporter, "datadog", "metrics.histograms.send_count_sum_metrics",
     "metrics.histograms.send_aggregation_metrics"},
    {Section::exporter, "zipkin", "url", "endpoint"},
    {Section::exporter, "prometheusremotewrite", "sending_queue"},
    {Section::exporter, "googlecloud googlemanagedprometheus", "retry_on_failure"},
    {Section::exporter, "elasticsearch", "index", "logs_index"},
    {Section::exporter, "elasticsearch",
     "num_workers flush batcher discover include_source_on_error mapping.dedup mapping.dedot "
     "retry.max_requests retry.max_retries retry.retry_on_status logs_dynamic_index "
     "traces_dynamic_index metrics_index metrics_dynamic_index"},
    // These settings aren't obsolete, but only tune what works differently here.
    {Section::processor, "k8sattributes", "kube_api_qps kube_api_burst"},
    {Section::extension, "filestorage", "max_size"},
    {Section::extension, "healthcheck zpages", server_timeouts},
    {Section::exporter, "prometheus", server_timeouts},
    {Section::exporter, "prometheusremotewrite loki", "tls.reload_interval"},
};

// Returns the map in which the last key of the path stands, or null.
YamlNode* map_around(YamlNode& root, std::span<const std::string_view> path) {
  YamlNode* map = &root;
  for (const std::string_view key : path.first(path.size() - 1))
    map = map == nullptr || !map->is_map() ? nullptr : Settings(*map).find(key);
  return map;
}

std::optional<YamlMember> take_setting(YamlNode& root, std::span<const std::string_view> path) {
  YamlNode* const map = map_around(root, path);
  if (map == nullptr) return std::nullopt;
  const auto found = std::ranges::find(map->members, path.back(), &YamlMember::key);
  if (found == map->members.end()) return std::nullopt;
  YamlMember taken = std::move(*found);
  map->members.erase(found);
  return taken;
}

// Sets the setting at the path. Returns false if it exists already.
bool put_setting(YamlNode& root, std::span<const std::string_view> path, YamlMember member) {
  Settings map(root);
  for (const std::string_view key : path.first(path.size() - 1)) map = map.at(key);
  member.key = path.back();
  if (map.has(member.key)) return false;
  map.node().members.push_back(std::move(member));
  return true;
}

// The Collector verifies the server's certificate despite `insecure`. Our earlier releases didn't
// for these exporters, and configurations written for them must keep working.
void warn_of_unchecked_server(const Kind& kind, std::string_view what, const YamlNode& settings,
                              Diagnostics& diagnostics) {
  const YamlNode* tls = settings.find("tls");
  if (kind.section != Section::exporter || (kind.type != "splunkhec" && kind.type != "datadog") ||
      tls == nullptr || !tls->is_true("insecure") || tls->is_true("insecure_skip_verify") ||
      !tls->text_of("ca_file").empty() || !tls->text_of("ca_pem").empty() ||
      settings.text_of("endpoint").starts_with("http://"))
    return;
  diagnostics.add(Severity::warning,
                  fmt::format("{}: unlike in the Collector, tls.insecure leaves the server's "
                              "certificate unchecked; remove it, or write insecure_skip_verify",
                              what),
                  tls->find("insecure")->line);
}

}  // namespace

void update_older_settings(const Kind& kind, std::string_view what, YamlNode& settings,
                           Diagnostics& diagnostics) {
  warn_of_unchecked_server(kind, what, settings, diagnostics);
  for (const OlderSettings& older : older_settings) {
    if (older.section != kind.section || !contains(split(older.types, ' '), kind.type)) continue;
    for (const std::string_view path : split(older.paths, ' ')) {
      auto member = take_setting(settings, split(path, '.'));
      if (!member) continue;
      const size_t line = member->line;
      std::string place(older.place);
      if (place.ends_with('*')) place.replace(place.size() - 1, 1, member->key);
      if (place.empty()) {
        diagnostics.add_ignored(fmt::format("{}: {}", what, path), line);
        continue;
      }
      const bool is_moved = put_setting(settings, split(place, '.'), *std::move(member));
      diagnostics.add(Severity::warning,
                      fmt::format("{}: {} is the older name of {}{}", what, path, place,
                                  is_moved ? "" : ", which takes precedence"),
                      line);
    }
  }
}

}  // namespace alloy::convert::otelcol

#include "convert/otelcol/surroundings.h"

#include <algorithm>
#include <cctype>
#include <set>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/settings_reader.h"
#include "convert/otelcol/structure.h"
#include "convert/otelcol/substitutes.h"
#include "convert/otelcol/tolerated_mistakes.h"

namespace alloy::convert::otelcol {
namespace {

constexpr FeatureGate instance_gate = {
    "connector.spanmetrics.includeCollectorInstanceID", true,
    "The points of span_metrics have the attribute collector.instance.id."};
constexpr FeatureGate suffix_gate = {"exporter.prometheusexporter.DisableAddMetricSuffixes", true,
                                     "The exporter prometheus ignores add_metric_suffixes."};
constexpr FeatureGate underscore_gate = {
    "pkg.translator.prometheus.PermissiveLabelSanitization", false,
    "Labels of prometheusremotewrite keep repeated and leading underscores."};
constexpr FeatureGate flatten_gate = {
    "transform.flatten.logs", true,
    "The processor transform has flatten_data. It can't be switched off."};
constexpr FeatureGate gates[] = {instance_gate, suffix_gate, underscore_gate, flatten_gate};

std::vector<YamlMember*> all_of_type(YamlNode& root, Section section, std::string_view type) {
  std::vector<YamlMember*> found;
  if (YamlNode* components = Settings(root).find(key_of(section))) {
    for (YamlMember& each : components->members)
      if (find_kind(section, type_of(each.key)) == find_kind(section, type)) found.push_back(&each);
  }
  return found;
}

std::set<std::string_view> signals_at(const YamlNode& root, Section place, std::string_view id) {
  std::set<std::string_view> signals;
  for (const YamlMember& pipeline : root.find("service")->find("pipelines")->members)
    if (contains(member_or_null(pipeline.value, key_of(place)).items, id, &YamlNode::text))
      signals.insert(type_of(pipeline.key));
  return signals;
}

// Our exporter needs a URL for every signal, so unused signals get the URL of a used one.
void complete_endpoints(const YamlNode& root, YamlMember& exporter) {
  const auto used = signals_at(root, Section::exporter, exporter.key);
  if (used.empty() || !exporter.value.text_of("endpoint").empty()) return;
  const std::string url(exporter.value.text_of(fmt::format("{}_endpoint", *used.begin())));
  for (const std::string_view signal : signal_names)
    if (!used.contains(signal))
      Settings(exporter.value).set_default(fmt::format("{}_endpoint", signal), url);
}

// Only HTTP clients support the framed formats of lz4 and Snappy.
void rename_framed_compression(Settings client) {
  YamlNode* const name = client.find("compression");
  if (name != nullptr && name->text == "lz4") name->text = "lz4-framed";
  if (name != nullptr && name->text == "x-snappy-framed") name->text = "snappy-framed";
}

// The Collector logs multi-line text as it is, while our logfmt would escape it into one line.
void print_real_lines(const YamlNode& root, YamlNode& debug) {
  const YamlNode& logs = member_or_null(member_or_null(*root.find("service"), "telemetry"), "logs");
  const std::string level = ascii::lower(logs.text_of("level"));
  const std::string verbosity = ascii::lower(debug.text_of("verbosity"));
  const bool is_logged = level.empty() || level == "info" || level == "debug";
  const bool has_lines =
      verbosity == "normal" || verbosity == "detailed" || debug.text_of("loglevel") == "debug";
  if (!is_logged || !has_lines || logs.text_of("encoding") == "json" ||
      debug.says("use_internal_logger", false))
    return;
  YamlNode paths = member_or_null(logs, "output_paths");
  if (paths.items.empty()) paths = list_node({"stderr"}, debug.line);
  // Output to files goes through the program's log, since an unusable file would fail the exporter.
  for (const YamlNode& path : paths.items)
    if (path.text != "stderr" && path.text != "stdout") return;
  Settings(debug).set("use_internal_logger", text_node("false"));
  Settings(debug).set("output_paths", std::move(paths));
}

bool lacks_port(std::string_view endpoint) {
  if (endpoint.empty() || has_variable(endpoint) || endpoint.starts_with("unix")) return false;
  const size_t colon = endpoint.rfind(':');
  return colon == std::string_view::npos || endpoint.ends_with(']') ||
         colon + 1 == endpoint.size() || endpoint[colon + 1] == '/';
}

// The Collector refuses these mistakes, but earlier releases ran files that have them.
void report_useless(YamlNode& root, Diagnostics& diagnostics) {
  const auto report = [&](Section section, const YamlMember& each, std::string_view problem,
                          bool can_deliver) {
    std::string what = fmt::format("{}/{} {}", name_of(section), each.key, problem);
    if (!can_deliver) return add_tolerated_mistake(diagnostics, std::move(what), each.line);
    diagnostics.add(Severity::warning, std::move(what), each.line);
  };
  const auto demand = [&](Section section, std::string_view type, std::string_view key,
                          std::string_view problem) {
    for (const YamlMember* each : all_of_type(root, section, type)) {
      const YamlNode& given = member_or_null(each->value, key);
      const auto is_off = [](const YamlMember& part) { return part.value.says("enabled", false); };
      if (std::ranges::all_of(given.members, is_off) && given.items.empty())
        report(section, *each, problem, section == Section::processor);
    }
  };
  demand(Section::receiver, "otlp", "protocols", "has no protocols, so nothing listens");
  demand(Section::processor, "resource", "attributes", "has no attributes");
  demand(Section::processor, "attributes", "actions", "has no actions");
  for (const YamlMember* each : all_of_type(root, Section::exporter, "otlp"))
    if (lacks_port(each->value.text_of("endpoint")))
      report(Section::exporter, *each, "has an endpoint without a port, so it uses 443", true);
  for (const char* type : {"forward", "routing", "failover"}) {
    for (const YamlMember* each : all_of_type(root, Section::connector, type)) {
      const auto taken = signals_at(root, Section::exporter, each->key);
      const auto passed = signals_at(root, Section::receiver, each->key);
      if (taken == passed) continue;
      report(Section::connector, *each,
             "is between pipelines of different signals, and can't turn one into another",
             std::ranges::includes(passed, taken));
    }
  }
}

// Checks the form [SCHEME://][USER@]HOST[:PORT], since this layer can't use the HTTP client's
// parser.
bool is_usable_proxy(std::string_view url) {
  if (std::ranges::any_of(url, [](unsigned char c) { return c <= ' '; })) return false;
  for (size_t at = url.find('%'); at != url.npos; at = url.find('%', at + 1))
    if (url.substr(at + 1).find_first_not_of("0123456789abcdefABCDEF") < 2 || at + 2 >= url.size())
      return false;
  if (const size_t end = url.find("://"); end != url.npos) {
    const std::string scheme = ascii::lower(url.substr(0, end));
    if (scheme != "http" && scheme != "https" && !scheme.starts_with("socks")) return false;
    url.remove_prefix(end + 3);
  } else if (url.contains(':') && std::isalpha(static_cast<unsigned char>(url.front())) == 0) {
    return false;  // As in Go, the part before the colon must be able to pass for a scheme.
  }
  url = url.substr(0, url.find_first_of("/?#"));
  url.remove_prefix(url.rfind('@') + 1);
  if (url.starts_with('[') != url.contains(']')) return false;
  const size_t colon = url.ends_with(']') ? url.npos : url.rfind(':');
  return !url.empty() &&
         (colon == url.npos || url.find_first_not_of("0123456789", colon + 1) == url.npos);
}

// These values have the right type, so no schema objects. Earlier releases ran files with them.
void report_wrong_values(YamlNode& root, Diagnostics& diagnostics) {
  const auto warn = [&](Section section, const YamlMember* each, const YamlNode& value,
                        std::string_view problem) {
    diagnostics.add(Severity::warning,
                    fmt::format("{}/{}: {}", name_of(section), each->key, problem), value.line);
  };
  for (const YamlMember* each : all_of_type(root, Section::receiver, "filestats")) {
    for (const auto& [metric, known] :
         {std::pair{"file.count", "file.include"}, std::pair{"file.ctime", "file.permissions"}}) {
      const YamlNode& given = member_or_null(
          member_or_null(member_or_null(each->value, "metrics"), metric), "attributes");
      const YamlNode names = given.is_scalar() ? split_at_commas(given) : given;
      for (const YamlNode& name : names.items)
        if (name.is_scalar() && name.text != known && !has_variable(name.text))
          warn(Section::receiver, each, name,
               fmt::format("{} has no attribute {}; it is left out", metric, quote(name.text)));
    }
  }
  for (const YamlMember* each : all_of_type(root, Section::receiver, "splunkhec")) {
    const YamlNode& id = member_or_null(member_or_null(each->value, "ack"), "extension");
    if (id.is_scalar() && !id.text.empty() && !is_in_service(root, Section::extension, id.text))
      warn(Section::receiver, each, id,
           fmt::format("the extension {} is not in use; senders get acknowledgements anyway",
                       quote(id.text)));
  }
  for (YamlMember* each : all_of_type(root, Section::processor, "resourcedetection")) {
    const YamlNode& url = member_or_null(each->value, "proxy_url");
    if (!url.is_scalar() || url.text.empty() || has_variable(url.text) || is_usable_proxy(url.text))
      continue;
    warn(Section::processor, each, url, "proxy_url is not the URL of a proxy; it is left out");
    Settings(each->value).remove("proxy_url");
  }
}

}  // namespace

std::span<const FeatureGate> feature_gates() { return gates; }

void apply_feature_gates(YamlNode& root, std::span<const std::string> flags,
                         Diagnostics& diagnostics) {
  std::map<std::string_view, bool> is_on;
  for (const FeatureGate& gate : gates) is_on[gate.id] = gate.is_on;
  for (const std::string& flag : flags) {
    if (const auto gate = is_on.find(trim(flag, "+-")); gate != is_on.end()) {
      gate->second = !flag.starts_with('-');
    } else {
      diagnostics.add(Severity::warning, fmt::format("the feature gate {} has no effect", flag));
    }
  }
  for (YamlMember* each : all_of_type(root, Section::connector, "spanmetrics"))
    if (is_on[instance_gate.id])
      Settings(each->value).set_default("include_collector_instance_id", "true");
  for (YamlMember* each : all_of_type(root, Section::exporter, "prometheusremotewrite"))
    if (is_on[underscore_gate.id]) Settings(each->value).set_default("@keep_underscores", "true");
  for (YamlMember* each : all_of_type(root, Section::exporter, "prometheus")) {
    if (!is_on[suffix_gate.id] || !each->value.says("add_metric_suffixes", false)) continue;
    diagnostics.add(Severity::warning,
                    "add_metric_suffixes has no effect, as in the Collector; write "
                    "translation_strategy: UnderscoreEscapingWithoutSuffixes",
                    each->value.find("add_metric_suffixes")->line);
    Settings(each->value).remove("add_metric_suffixes");
  }
}

void fit_to_service(YamlNode& root, Diagnostics& diagnostics) {
  report_useless(root, diagnostics);
  report_wrong_values(root, diagnostics);
  for (YamlMember* each : all_of_type(root, Section::exporter, "otlphttp"))
    complete_endpoints(root, *each);
  for (const char* type : {"otlphttp", "faro", "zipkin"})
    for (YamlMember* each : all_of_type(root, Section::exporter, type))
      if (each->value.is_map()) rename_framed_compression(Settings(each->value));
  for (YamlMember* each : all_of_type(root, Section::exporter, "opensearch"))
    if (each->value.is_map()) Settings(each->value).if_given("http", rename_framed_compression);
  for (YamlMember* each : all_of_type(root, Section::receiver, "httpcheck"))
    if (each->value.is_map()) Settings(each->value).each("targets", rename_framed_compression);
  for (const char* type : {"debug", "logging"})
    for (YamlMember* each : all_of_type(root, Section::exporter, type))
      print_real_lines(root, each->value);
}

}  // namespace alloy::convert::otelcol

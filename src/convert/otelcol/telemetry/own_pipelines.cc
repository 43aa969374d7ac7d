#include "convert/otelcol/telemetry/own_pipelines.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/telemetry/metric_views.h"
#include "convert/otelcol/value_parts.h"
#include "text/number_text.h"

namespace alloy::convert::otelcol {
namespace {

// Headers and attributes are a list of names and values, or a map in older files.
std::vector<YamlMember> pairs_of(const YamlNode& node) {
  std::vector<YamlMember> pairs = node.members;
  for (const YamlNode& item : node.items)
    pairs.push_back({std::string(item.text_of("name")), item.line, member_or_null(item, "value")});
  return pairs;
}

// `otlp` has the settings of OpenTelemetry's SDKs, and the result has those of our exporter.
YamlNode own_exporter_settings(const YamlNode& sender, const YamlNode& otlp,
                               std::string_view signal, bool is_grpc) {
  YamlNode node{.line = otlp.line};
  Settings exporter(node);
  std::string endpoint(otlp.text_of("endpoint"));
  const bool is_plain = endpoint.starts_with("http://") || otlp.is_true("insecure");
  if (!is_grpc && !endpoint.empty() && !endpoint.contains("://"))
    endpoint.insert(0, is_plain ? "http://" : "https://");
  exporter.set("endpoint", text_node(endpoint));
  // A URL with a path is used as it is.
  const size_t path = endpoint.find('/', endpoint.find("://") + 3);
  if (!is_grpc && path != std::string::npos && path + 1 < endpoint.size())
    exporter.set(fmt::format("{}_endpoint", signal), text_node(endpoint));
  if (is_plain) exporter.at("tls").set("insecure", text_node("true"));
  constexpr Rename files[] = {
      {"certificate", "ca_file"}, {"client_certificate", "cert_file"}, {"client_key", "key_file"}};
  for (const auto& [theirs, ours] : files)
    if (otlp.find(theirs) != nullptr) copy_setting(otlp, theirs, exporter.at("tls"), ours);
  for (const auto& [name, value] : headers_in_list(otlp.text_of("headers_list")))
    exporter.at("headers").set(name, text_node(value));
  for (YamlMember& header : pairs_of(member_or_null(otlp, "headers")))
    exporter.at("headers").set(header.key, std::move(header.value));
  copy_setting(otlp, "compression", exporter, "compression");
  for (const YamlNode* owner : {&sender, &otlp})
    if (const std::string_view timeout = owner->text_of("timeout"); !timeout.empty())
      exporter.set("timeout", text_node(fmt::format("{}ms", timeout)));
  // Sending the program's log to itself causes more log lines. The delay slows this feedback loop.
  exporter.at("sending_queue").at("batch").set("flush_timeout", text_node("1s"));
  return node;
}

// Returns the settings of the processor that makes deltas, if the exporter prefers them.
std::optional<YamlNode> delta_settings(const YamlNode& otlp, Diagnostics& diagnostics) {
  const std::string_view preference = otlp.text_of("temporality_preference");
  if (preference != "delta" && preference != "lowmemory") {
    if (!preference.empty() && preference != "cumulative")
      diagnostics.add(
          Severity::warning,
          "temporality_preference is none of cumulative, delta, lowmemory, and is left out",
          otlp.line);
    return std::nullopt;
  }
  YamlNode node{.line = otlp.line};
  Settings processor(node);
  processor.set("initial_value", text_node("keep"));
  if (preference == "delta") return node;
  // These counters are observed values in the Collector, so they stay cumulative.
  processor.at("exclude").set("match_type", text_node("regexp"));
  processor.at("exclude").set("metrics", list_node({"^otelcol_process_"}, otlp.line));
  return node;
}

// Returns the share of traces that the sampler keeps, or nothing if no share describes it. Each of
// our traces begins here, so only the root of `parent_based` is asked.
std::optional<double> fraction_of(const YamlNode& sampler) {
  if (sampler.is_null()) return 1;
  if (sampler.members.size() != 1) return std::nullopt;
  const std::string& name = sampler.members.front().key;
  const YamlNode& settings = sampler.members.front().value;
  if (name == "always_on") return 1;
  if (name == "always_off") return 0;
  if (name == "parent_based") return fraction_of(member_or_null(settings, "root"));
  if (name != "trace_id_ratio_based") return std::nullopt;
  const YamlNode& ratio = member_or_null(settings, "ratio");
  return ratio.is_null() ? 1 : parse_double(ratio.text);
}

// Moves a supported sampler to the receiver. Any other stays in `traces` and is reported later.
void take_sampler(Settings traces, Settings receiver) {
  const auto fraction = fraction_of(member_or_null(traces.node(), "sampler"));
  if (fraction) traces.remove("sampler");
  receiver.set("fraction", text_node(fmt::format("{}", fraction.value_or(1))));
}

struct OwnSignal {
  std::string_view name;
  std::string_view list;  // The key of the list in its part of `service.telemetry`.
};

// Returns false if the entry of the list doesn't push by OTLP.
bool add_own_pipeline(Settings root, const OwnSignal& signal, const YamlNode& entry, size_t number,
                      Diagnostics& diagnostics) {
  if (entry.members.size() != 1) return false;
  // The key is "periodic", "batch" or "simple".
  const YamlNode& sender = entry.members.front().value;
  const YamlNode& otlp = member_or_null(member_or_null(sender, "exporter"), "otlp");
  const std::string_view protocol = otlp.text_of("protocol");
  const bool is_grpc = protocol.starts_with("grpc");
  if (!is_grpc && protocol != "http/protobuf") return false;
  report_others(sender, {"exporter", "interval", "timeout"}, diagnostics);
  report_others(member_or_null(sender, "exporter"), {"otlp"}, diagnostics);
  report_others(
      otlp,
      {"protocol", "endpoint", "insecure", "certificate", "client_certificate", "client_key",
       "headers", "headers_list", "compression", "timeout", "temporality_preference"},
      diagnostics);
  // The message doesn't quote the entry, because it may be a token.
  for (const std::string_view header : split(otlp.text_of("headers_list"), ','))
    if (!trim(header).empty() && !header.contains('='))
      diagnostics.add(Severity::warning, "an entry of headers_list has no `=`, and is left out",
                      otlp.line);
  const auto add = [&](Settings map, const std::string& id, YamlNode settings) {
    add_member(map, {id, entry.line, std::move(settings)});
  };
  const std::string name = fmt::format("@own_{}_{}", signal.name, number);
  const std::string exporter = fmt::format("{}/{}", is_grpc ? "otlp" : "otlp_http", name);
  add(root.at("exporters"), exporter, own_exporter_settings(sender, otlp, signal.name, is_grpc));
  // Only metrics get one receiver per reader, since each metric reader has its own interval.
  std::string receiver = fmt::format("@own_{}", signal.name);
  if (signal.name == "metrics") receiver += fmt::format("/{}", number);
  add(root.at("receivers"), receiver, sender);
  YamlNode pipeline{.line = entry.line};
  Settings(pipeline).set("receivers", list_node({receiver}, entry.line));
  if (const auto deltas = delta_settings(otlp, diagnostics); deltas && signal.name == "metrics") {
    const std::string processor = "cumulativetodelta/" + name;
    add(root.at("processors"), processor, *deltas);
    Settings(pipeline).set("processors", list_node({processor}, entry.line));
  }
  Settings(pipeline).set("exporters", list_node({exporter}, entry.line));
  add(root.at("service").at("pipelines"), fmt::format("{}/{}", signal.name, name),
      std::move(pipeline));
  return true;
}

// Returns the block of the configuration, which is there at most once.
Draft& config_block(std::vector<Component>& components, const std::string& name) {
  const auto found = std::ranges::find(components, name, &Component::name);
  return found != components.end() ? found->arguments : components.emplace_back(name).arguments;
}

}  // namespace

void report_others(const YamlNode& map, std::initializer_list<std::string_view> known,
                   Diagnostics& diagnostics) {
  for (const YamlMember& member : map.members) {
    if (!contains(known, member.key))
      diagnostics.add_ignored(fmt::format("{} in service.telemetry", member.key), member.line);
  }
}

void add_own_pipelines(YamlNode& root, Diagnostics& diagnostics) {
  YamlNode telemetry = member_or_null(*root.find("service"), "telemetry");
  if (!telemetry.is_map()) return;
  constexpr OwnSignal signals[] = {
      {"metrics", "readers"}, {"logs", "processors"}, {"traces", "processors"}};
  for (const OwnSignal& signal : signals) {
    Settings(telemetry).if_given(signal.name, [&](Settings part) {
      YamlNode* const list = part.find(signal.list);
      if (list == nullptr || ascii::lower(part.node().text_of("level")) == "none") return;
      std::vector<YamlNode> others;
      for (size_t i = 0; i < list->items.size(); ++i) {
        if (!add_own_pipeline(Settings(root), signal, list->items[i], i + 1, diagnostics))
          others.push_back(list->items[i]);
      }
      const bool is_pushed = others.size() < list->items.size();
      list->items = std::move(others);
      if (is_pushed && signal.name == "traces")
        take_sampler(part, Settings(root).at("receivers").at("@own_traces"));
    });
  }
  *Settings(root).at("service").find("telemetry") = std::move(telemetry);
}

void build_own_metrics(const Substitution& s) {
  const std::string_view interval = s.settings.text_of("interval");
  YamlNode settings{.line = s.settings.line};
  if (!interval.empty())
    Settings(settings).set("interval", text_node(fmt::format("{}ms", interval)));
  s.read(settings);
}

void identify_own_telemetry(const YamlNode& root, const Value& ids, SourceReader& reader,
                            std::vector<Component>& components, Diagnostics& diagnostics) {
  const YamlNode& telemetry = member_or_null(*root.find("service"), "telemetry");
  // The Collector's default is normal, but files without a level have always had all metrics here.
  const std::string level = ascii::lower(member_or_null(telemetry, "metrics").text_of("level"));
  const YamlNode& given = member_or_null(telemetry, "resource");
  const YamlNode* const listed = given.find("attributes");
  YamlNode resource;
  for (const YamlMember& pair : pairs_of(listed != nullptr ? *listed : given))
    Settings(resource).set(pair.key, text_node(pair.value.text));
  const std::vector<Draft> views =
      convert_views(member_or_null(member_or_null(telemetry, "metrics"), "views"), diagnostics);
  for (Component& component : components) {
    if (const std::string_view instance = resource.text_of("service.instance.id");
        component.name == "otelcol.connector.signaltometrics" && !instance.empty())
      component.arguments.set("instance_id", Value::string(std::string(instance)));
    const bool is_page = component.name == "otelcol.extension.own_metrics";
    if (!is_page && component.name != "otelcol.receiver.own_telemetry") continue;
    Draft& identity = is_page ? component.arguments.block("collector_names") : component.arguments;
    identity.set("ids", ids);
    if (level == "basic" || level == "normal") identity.set("level", Value::string(level));
    if (resource.is_map()) identity.set("resource", reader.text_map(resource));
    for (const Draft& view : views) identity.add("view", view);
  }
}

void build_own_logs(const Substitution& s) {
  config_block(s.others, "logging")
      .set("write_to", Expression{fmt::format("[{}.receiver]", s.component.id())});
}

void build_own_traces(const Substitution& s) {
  Draft& tracing = config_block(s.others, "tracing");
  const double fraction = parse_double(s.settings.text_of("fraction")).value_or(1);
  tracing.set("sampling_fraction",
              Expression{fmt::format("{:.9f}", fraction > 0 ? std::min(fraction, 1.0) : 0.0)});
  tracing.set("write_to", Expression{fmt::format("[{}.input]", s.component.id())});
}

}  // namespace alloy::convert::otelcol

// Converts the exporter `loki`, which the Collector had until Loki took OTLP.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "convert/otelcol/substitutes.h"

namespace alloy::convert::otelcol {
namespace {

constexpr Outline loki_outlines[] = {
    {"", "lokiexporter.Config",
     "endpoint headers timeout tls proxy_url auth tenant_id default_labels_enabled "
     "retry_on_failure",
     "sending_queue compression read_buffer_size write_buffer_size max_idle_conns "
     "max_idle_conns_per_host max_conns_per_host idle_conn_timeout disable_keep_alives "
     "http2_read_idle_timeout http2_ping_timeout"},
    {"default_labels_enabled", "map[string]bool", "exporter job instance level"},
    retry_outline,
};

}  // namespace

void build_loki_exporter(const Substitution& s) {
  s.check(loki_outlines);
  YamlNode endpoint = writer_endpoint(s);
  copy_setting(s.settings, "tenant_id", Settings(endpoint), "tenant_id");
  const YamlNode& retry = member_or_null(s.settings, "retry_on_failure");
  copy_setting(retry, "initial_interval", Settings(endpoint), "min_backoff_period");
  copy_setting(retry, "max_interval", Settings(endpoint), "max_backoff_period");
  YamlNode settings;
  Settings(settings).set("endpoint",
                         {.kind = YamlNode::Kind::list, .items = {std::move(endpoint)}});
  Component writer{"loki.write", {}};
  writer.arguments.label = s.component.arguments.label;
  read_into(s, settings, writer);
  std::string receiver = writer.id();
  s.others.push_back(std::move(writer));

  std::vector<std::string_view> unwanted;
  for (const YamlMember& label : s.use(s.settings, "default_labels_enabled").members) {
    const auto is_enabled = label.value.boolean();
    if (!is_enabled) s.reader.mistake(label.line, s.what + ": expected true or false");
    if (is_enabled == false) unwanted.push_back(label.key);
  }
  if (!unwanted.empty()) {
    Component relabel{"loki.relabel", {}};
    relabel.arguments.label = s.component.arguments.label;
    relabel.arguments.set("forward_to", Expression{fmt::format("[{}.receiver]", receiver)});
    Draft& rule = relabel.arguments.add("rule");
    rule.set("action", Value::string("labeldrop"));
    rule.set("regex", Value::string(fmt::format("{}", fmt::join(unwanted, "|"))));
    receiver = relabel.id();
    s.others.push_back(std::move(relabel));
  }
  s.component.arguments.set("forward_to", Expression{fmt::format("[{}.receiver]", receiver)});
}

}  // namespace alloy::convert::otelcol

#include "convert/converter_quirks.h"

#include <algorithm>

namespace alloy::convert {
namespace {

struct Rule {
  std::string_view prefix;  // The prefix that a block's path must have.
  std::string_view suffix;  // The path's suffix; empty matches all blocks.
  Quirk quirk = Quirk::usual;

  bool matches(std::string_view path) const {
    return path.starts_with(prefix) && path.contains('/') && path.ends_with(suffix);
  }
};

constexpr Rule quirks[] = {
    {"prometheus.exporter.unix/", "", Quirk::all_values},
    {"prometheus.exporter.mysql/", "", Quirk::all_values},
    {"prometheus.exporter.snmp/", "/walk_param", Quirk::given_values},
    {"prometheus.exporter.cloudwatch/", "", Quirk::given_values},
    {"otelcol.receiver.awss3/", "/s3downloader", Quirk::all_values},
    {"otelcol.receiver.googlecloudpubsub/", "/flow_control", Quirk::all_values},
    {"otelcol.receiver.solace/", "/delayed_retry", Quirk::all_values},
    {"otelcol.exporter.kafka/", "/producer", Quirk::all_but_zero},
    {"otelcol.exporter.kafka/metadata/", "/retry", Quirk::all_values},
    {"otelcol.connector.spanmetrics/", "/exemplars", Quirk::given_values},
    {"otelcol.processor.redaction/", "", Quirk::given_values},
    {"otelcol.processor.k8sattributes/extract/", "", Quirk::given_values},
    {"otelcol.processor.k8sattributes/filter/", "", Quirk::given_values},
};

constexpr Rule left_out[] = {
    {"otelcol.exporter.loadbalancing/protocol/", ""},
    {"otelcol.exporter.", "/retry_on_failure"},
    {"otelcol.exporter.", "/sending_queue"},
    {"otelcol.exporter.", "/client/tls"},
    {"otelcol.exporter.kafka/", "/producer"},
    {"otelcol.exporter.kafka/", "/metadata"},
    {"otelcol.exporter.kafka/", "/retry"},
    {"otelcol.exporter.googlecloudpubsub/", ""},
    {"otelcol.exporter.splunkhec/", ""},
    {"otelcol.exporter.syslog/", "/tls"},
    {"otelcol.auth.", ""},
    {"otelcol.processor.", ""},
};

struct Order {
  std::string_view path;
  std::span<const std::string_view> names;
};

constexpr std::string_view cloudflare[] = {"endpoint",         "secret",    "timestamp_field",
                                           "timestamp_format", "separator", "attributes"};
constexpr std::string_view cloudwatch_discovery[] = {"regions",
                                                     "role",
                                                     "custom_tags",
                                                     "search_tags",
                                                     "type",
                                                     "dimension_name_requirements",
                                                     "recently_active_only",
                                                     "metric",
                                                     "period",
                                                     "length",
                                                     "delay",
                                                     "add_cloudwatch_timestamp"};
constexpr std::string_view cloudwatch_static[] = {"regions", "role", "custom_tags"};
constexpr std::string_view cloudwatch_custom[] = {"regions",
                                                  "role",
                                                  "custom_tags",
                                                  "dimension_name_requirements",
                                                  "namespace",
                                                  "recently_active_only",
                                                  "metric",
                                                  "delay",
                                                  "period",
                                                  "length",
                                                  "add_cloudwatch_timestamp"};
constexpr std::string_view windows[] = {"enabled_list", "blacklist", "whitelist", "exclude",
                                        "include"};
constexpr std::string_view windows_disks[] = {"enabled_list", "blacklist", "whitelist", "include",
                                              "exclude"};

constexpr Order orders[] = {
    {"otelcol.receiver.cloudflare", cloudflare},
    {"prometheus.exporter.cloudwatch/discovery", cloudwatch_discovery},
    {"prometheus.exporter.cloudwatch/static", cloudwatch_static},
    {"prometheus.exporter.cloudwatch/custom_namespace", cloudwatch_custom},
    {"prometheus.exporter.windows/logical_disk", windows_disks},
    {"prometheus.exporter.windows/physical_disk", windows_disks},
    {"prometheus.exporter.windows/network", windows},
    {"prometheus.exporter.windows/net", windows},
    {"prometheus.exporter.windows/printer", windows},
    {"prometheus.exporter.windows/process", windows},
    {"prometheus.exporter.windows/scheduled_task", windows},
    {"prometheus.exporter.windows/smtp", windows},
};

}  // namespace

std::span<const std::string_view> first_in(std::string_view path) {
  const auto order = std::ranges::find(orders, path, &Order::path);
  return order == std::end(orders) ? std::span<const std::string_view>() : order->names;
}

Quirk quirk_of(std::string_view path) {
  const auto rule =
      std::ranges::find_if(quirks, [&](const Rule& one) { return one.matches(path); });
  return rule == std::end(quirks) ? Quirk::usual : rule->quirk;
}

bool has_no_default(std::string_view path) {
  return path == "otelcol.processor.k8sattributes/auth_type";
}

bool is_left_out_when_usual(std::string_view path) {
  // In this component alone, omitting the block sending_queue disables the queue.
  if (path == "otelcol.exporter.loadbalancing/sending_queue") return false;
  return std::ranges::any_of(left_out, [&](const Rule& one) { return one.matches(path); });
}

}  // namespace alloy::convert

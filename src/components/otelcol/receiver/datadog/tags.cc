#include "components/otelcol/receiver/datadog/tags.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/ascii.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::receiver_datadog {
namespace {

using otlp::AnyValue;

struct Translation {
  std::string_view datadog;
  std::string_view name;
  bool operator<(const Translation& other) const { return datadog < other.datadog; }
};

constexpr auto translations = [] {
  std::array list = std::to_array<Translation>({
      {"env", "deployment.environment.name"},
      {"service", "service.name"},
      {"version", "service.version"},
      {"container_id", "container.id"},
      {"container_name", "container.name"},
      {"image_name", "container.image.name"},
      {"image_tag", "container.image.tags"},
      {"runtime", "container.runtime.name"},
      {"cloud_provider", "cloud.provider"},
      {"region", "cloud.region"},
      {"zone", "cloud.availability_zone"},
      {"task_family", "aws.ecs.task.family"},
      {"task_arn", "aws.ecs.task.arn"},
      {"ecs_cluster_name", "aws.ecs.cluster.arn"},
      {"task_version", "aws.ecs.task.revision"},
      {"ecs_container_name", "aws.ecs.container.arn"},
      {"kube_container_name", "k8s.container.name"},
      {"kube_cluster_name", "k8s.cluster.name"},
      {"kube_deployment", "k8s.deployment.name"},
      {"kube_replica_set", "k8s.replicaset.name"},
      {"kube_stateful_set", "k8s.statefulset.name"},
      {"kube_daemon_set", "k8s.daemonset.name"},
      {"kube_job", "k8s.job.name"},
      {"kube_cronjob", "k8s.cronjob.name"},
      {"kube_namespace", "k8s.namespace.name"},
      {"pod_name", "k8s.pod.name"},
      {"kube_app_name", "app.kubernetes.io/name"},
      {"kube_app_instance", "app.kubernetes.io/instance"},
      {"kube_app_version", "app.kubernetes.io/version"},
      {"kube_app_component", "app.kubernetes.io/component"},
      {"kube_app_part_of", "app.kubernetes.io/part-of"},
      {"kube_app_managed_by", "app.kubernetes.io/managed-by"},
      {"http.client_ip", "client.address"},
      {"http.response.content_length", "http.response.body.size"},
      {"http.status_code", "http.response.status_code"},
      {"http.request.content_length", "http.request.body.size"},
      {"http.referer", "http.request.header.referer"},
      {"http.method", "http.request.method"},
      {"http.route", "http.route"},
      {"http.version", "network.protocol.version"},
      {"http.server_name", "server.address"},
      {"http.url", "url.full"},
      {"http.useragent", "user_agent.original"},
      {"aws.s3.bucket_name", "aws.s3.bucket"},
      {"aws.response.request_id", "aws.request_id"},
      {"aws.service", "rpc.service"},
      {"aws.operation", "rpc.method"},
      {"db.type", "db.system.name"},
      {"db.operation", "db.operation.name"},
      {"db.instance", "db.namespace"},
      {"db.sql.table", "db.collection.name"},
      {"db.pool.name", "db.client.connection.pool.name"},
      {"db.statement", "db.query.text"},
      {"process_id", "process.pid"},
      {"error.stacktrace", "exception.stacktrace"},
      {"error.msg", "exception.message"},
  });
  std::ranges::sort(list, {}, &Translation::datadog);
  return list;
}();

constexpr std::string_view image_tags = "container.image.tags";
constexpr std::string_view referer = "http.request.header.referer";

}  // namespace

std::string_view known_name(std::string_view name) {
  const auto found = std::ranges::lower_bound(translations, name, {}, &Translation::datadog);
  return found != translations.end() && found->datadog == name ? found->name : std::string_view();
}

std::string_view translate_name(std::string_view name, Scratch& scratch) {
  const std::string lowered = ascii::lower(name);
  if (const std::string_view known = known_name(lowered); !known.empty()) return known;
  for (const std::string_view side : {"request", "response"}) {
    const std::string prefix = fmt::format("http.{}.headers.", side);
    if (name.starts_with(prefix)) {
      return scratch.keep(
          std::string_view(fmt::format("http.{}.header.{}", side, name.substr(prefix.size()))));
    }
  }
  return name;
}

void TagAttributes::set_host(std::string_view host, Scratch& scratch) {
  if (!host.empty()) put(scratch, resource, "host.name", AnyValue::text(host));
}

void TagAttributes::add(std::string_view tag, Scratch& scratch) {
  if (tag.empty()) return;
  const size_t colon = tag.find(':');
  if (colon == std::string_view::npos) {
    // OpenTelemetry has no values without a name.
    put(scratch, item, scratch.keep(std::string_view(fmt::format("unnamed_{}", tag))),
        AnyValue::text(tag));
    return;
  }
  const std::string_view name = tag.substr(0, colon);
  const std::string_view value = tag.substr(colon + 1);
  const std::string_view known = known_name(name);
  const std::string_view translated = known.empty() ? translate_name(name, scratch) : known;
  if (translated == image_tags || translated.starts_with("http.request.header.") ||
      translated.starts_with("http.response.header.")) {
    const AnyValue list = AnyValue::array(scratch);
    list.as_array().push_back(scratch, AnyValue::text(value));
    // Headers become lists, except Referer, which has an attribute name of its own.
    put(scratch, resource, translated, known == referer ? AnyValue::text(value) : list);
  } else {
    put(scratch, known.empty() ? item : resource, translated, AnyValue::text(value));
  }
}

void append_key(const otlp::Attributes& attributes, std::string& key) {
  for (const otlp::KeyValue& each : attributes) {
    (key += each.key) += '\0';
    each.value.append_text(key);
    key += '\0';
  }
  key += '\1';
}

}  // namespace alloy::otelcol::receiver_datadog

#include "components/otelcol/receiver/awsecscontainermetrics/task_stats.h"

#include <algorithm>
#include <array>
#include <vector>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_awsecs {
namespace {

using otlp::AnyValue;
using otlp::NumberValue;

constexpr double units_of_processor = 1024;
constexpr uint64_t mebibyte = 1024 * 1024;

struct Usage {
  uint64_t memory = 0;
  uint64_t memory_max = 0;
  uint64_t memory_limit = 0;
  uint64_t memory_reserved = 0;  // The reserved memory in MiB.
  uint64_t memory_utilized = 0;  // The used memory in MiB.
  uint64_t processor_total = 0;  // CPU time in nanoseconds.
  uint64_t processor_kernel = 0;
  uint64_t processor_user = 0;
  uint64_t processor_system = 0;
  uint64_t cores = 0;
  uint64_t cores_online = 0;
  double processor_reserved = 0;
  double processor_utilized = 0;  // CPU use in percent.
  double processors_used = 0;
  double received_rate = 0;  // Network rates are in bytes per second.
  double sent_rate = 0;
  std::array<uint64_t, 8> network = {};  // In the order of network_names.
  uint64_t read_bytes = 0;
  uint64_t written_bytes = 0;

  void add(const Usage& other);
};

constexpr std::array<const char*, 8> network_names = {"rx_bytes",   "rx_packets", "rx_errors",
                                                      "rx_dropped", "tx_bytes",   "tx_packets",
                                                      "tx_errors",  "tx_dropped"};

void Usage::add(const Usage& other) {
  memory += other.memory;
  memory_max += other.memory_max;
  memory_limit += other.memory_limit;
  memory_reserved += other.memory_reserved;
  memory_utilized += other.memory_utilized;
  processor_total += other.processor_total;
  processor_kernel += other.processor_kernel;
  processor_user += other.processor_user;
  processor_system += other.processor_system;
  cores += other.cores;
  cores_online += other.cores_online;
  processor_reserved += other.processor_reserved;
  processors_used += other.processors_used;
  received_rate += other.received_rate;
  sent_rate += other.sent_rate;
  for (size_t i = 0; i < network.size(); ++i) network[i] += other.network[i];
  read_bytes += other.read_bytes;
  written_bytes += other.written_bytes;
}

// Counts come without a fraction, but may be written with one.
uint64_t count_of(const JsonNode& node) {
  const double number = node ? node.number() : 0;
  return number > 0 ? static_cast<uint64_t>(number) : 0;
}

// Returns nothing if the text isn't a valid time.
std::optional<double> seconds_of(std::string_view text) {
  static const TimeLayout layout("2006-01-02T15:04:05.999999999Z07:00");
  const auto time = layout.parse(text);
  if (!time) return std::nullopt;
  return static_cast<double>(time->seconds) + time->nanoseconds / 1e9;
}

// A container that has just begun has no numbers to compare with, and gets none.
void read_processors(const JsonNode& stats, Usage& usage) {
  const JsonNode processor = stats["cpu_stats"];
  const JsonNode used = processor["cpu_usage"];
  const JsonNode used_earlier = stats["precpu_stats"]["cpu_usage"];
  if (!used || !used_earlier) return;
  usage.processor_total = count_of(used["total_usage"]);
  usage.processor_kernel = count_of(used["usage_in_kernelmode"]);
  usage.processor_user = count_of(used["usage_in_usermode"]);
  usage.processor_system = count_of(processor["system_cpu_usage"]);
  usage.cores = used["percpu_usage"].elements().size();
  usage.cores_online = count_of(processor["online_cpus"]);
  const auto now = seconds_of(stats["read"].text());
  const auto before = seconds_of(stats["preread"].text());
  const uint64_t used_before = count_of(used_earlier["total_usage"]);
  if (now && before && *now > *before && usage.processor_total >= used_before) {
    usage.processors_used =
        static_cast<double>(usage.processor_total - used_before) / 1e9 / (*now - *before);
  }
  usage.processor_utilized = usage.processors_used * 100;
}

Usage usage_of(const JsonNode& stats, const JsonNode& limits) {
  Usage usage;
  const JsonNode memory = stats["memory_stats"];
  usage.memory = count_of(memory["usage"]);
  usage.memory_max = count_of(memory["max_usage"]);
  usage.memory_limit = count_of(memory["limit"]);
  if (memory["stats"]) {
    const uint64_t cache = count_of(memory["stats"]["cache"]);
    usage.memory_utilized = (usage.memory - std::min(cache, usage.memory)) / mebibyte;
  }
  read_processors(stats, usage);

  const JsonNode rates = stats["network_rate_stats"];
  usage.received_rate = rates["rx_bytes_per_sec"] ? rates["rx_bytes_per_sec"].number() : 0;
  usage.sent_rate = rates["tx_bytes_per_sec"] ? rates["tx_bytes_per_sec"].number() : 0;
  for (const auto& [name, network] : stats["networks"].members()) {
    for (size_t i = 0; i < network_names.size(); ++i) {
      usage.network[i] += count_of(network[network_names[i]]);
    }
  }
  for (const JsonNode each : stats["blkio_stats"]["io_service_bytes_recursive"].elements()) {
    const std::string_view operation = each["op"].text();
    // Newer kernels write the operations in lower case.
    if (operation == "Read" || operation == "read") usage.read_bytes += count_of(each["value"]);
    if (operation == "Write" || operation == "write")
      usage.written_bytes += count_of(each["value"]);
  }

  usage.memory_reserved = count_of(limits["Memory"]);
  usage.processor_reserved = limits["CPU"] ? limits["CPU"].number() : 0;
  if (usage.processor_reserved > 0) usage.processor_utilized /= usage.processor_reserved;
  return usage;
}
class MetricList {
 public:
  MetricList(TelemetryBuilder<otlp::Metric>& metrics, otlp::ResourceItems<otlp::Metric>& resource,
             std::string_view prefix, uint64_t time)
      : metrics_(metrics), resource_(resource), prefix_(prefix), time_(time) {}

  void gauge(std::string_view name, const char* unit, const NumberValue& value) {
    auto& gauge = add(name, unit).gauge.edit();
    set(metrics_.append(gauge.points), value);
  }
  void sum(std::string_view name, const char* unit, uint64_t value) {
    auto& sum = add(name, unit).sum.edit();
    sum.temporality = otlp::Temporality::cumulative;
    set(metrics_.append(sum.points), NumberValue::of(static_cast<int64_t>(value)));
  }
  void add_usage(const Usage& usage);

 private:
  otlp::Metric& add(std::string_view name, const char* unit) {
    // Each metric has a scope of its own, as in Grafana Alloy.
    otlp::Metric& metric = metrics_.add(metrics_.add_scope(resource_));
    metric.name = metrics_.scratch().keep(fmt::format("{}{}", prefix_, name));
    metric.unit = unit;
    return metric;
  }
  void set(otlp::NumberDataPoint& point, const NumberValue& value) const {
    point.time_unix_nano = time_;
    point.value = value;
  }

  TelemetryBuilder<otlp::Metric>& metrics_;
  otlp::ResourceItems<otlp::Metric>& resource_;
  const std::string_view prefix_;
  const uint64_t time_;
};

void MetricList::add_usage(const Usage& usage) {
  resource_.schema_url = "https://opentelemetry.io/schemas/1.42.0";
  const auto whole = [](uint64_t value) { return NumberValue::of(static_cast<int64_t>(value)); };
  gauge("memory.usage", "Bytes", whole(usage.memory));
  gauge("memory.usage.max", "Bytes", whole(usage.memory_max));
  gauge("memory.usage.limit", "Bytes", whole(usage.memory_limit));
  gauge("memory.utilized", "MiB", whole(usage.memory_utilized));
  gauge("memory.reserved", "MiB", whole(usage.memory_reserved));
  sum("cpu.usage.total", "Nanoseconds", usage.processor_total);
  sum("cpu.usage.kernelmode", "Nanoseconds", usage.processor_kernel);
  sum("cpu.usage.usermode", "Nanoseconds", usage.processor_user);
  gauge("cpu.cores", "Count", whole(usage.cores));
  gauge("cpu.onlines", "Count", whole(usage.cores_online));
  sum("cpu.usage.system", "Nanoseconds", usage.processor_system);
  gauge("cpu.utilized", "None", NumberValue::of(usage.processor_utilized));
  gauge("cpu.reserved", "None", NumberValue::of(usage.processor_reserved));
  gauge("cpu.usage.vcpu", "vCPU", NumberValue::of(usage.processors_used));
  gauge("network.rate.rx", "Bytes/Second", NumberValue::of(usage.received_rate));
  gauge("network.rate.tx", "Bytes/Second", NumberValue::of(usage.sent_rate));
  for (size_t i = 0; i < network_names.size(); ++i) {
    const std::string_view name = network_names[i];
    sum(fmt::format("network.io.usage.{}", name), name.ends_with("bytes") ? "Bytes" : "Count",
        usage.network[i]);
  }
  sum("storage.read_bytes", "Bytes", usage.read_bytes);
  sum("storage.write_bytes", "Bytes", usage.written_bytes);
}

// An attribute and the member that it comes from.
struct Source {
  const char* attribute;
  const char* member;
};

constexpr Source task_sources[] = {{"aws.ecs.task.arn", "TaskARN"},
                                   {"aws.ecs.task.family", "Family"},
                                   {"aws.ecs.task.version", "Revision"},
                                   {"aws.ecs.task.revision", "Revision"},
                                   {"cloud.availability_zone", "AvailabilityZone"},
                                   {"aws.ecs.task.pull_started_at", "PullStartedAt"},
                                   {"aws.ecs.task.pull_stopped_at", "PullStoppedAt"},
                                   {"aws.ecs.task.known_status", "KnownStatus"},
                                   {"aws.ecs.task.launch_type", "LaunchType"}};

constexpr Source container_sources[] = {{"container.name", "Name"},
                                        {"container.id", "DockerId"},
                                        {"aws.ecs.docker.name", "DockerName"},
                                        {"aws.ecs.container.image.id", "ImageID"},
                                        {"aws.ecs.container.created_at", "CreatedAt"},
                                        {"aws.ecs.container.started_at", "StartedAt"},
                                        {"aws.ecs.container.know_status", "KnownStatus"}};

class ResourceWriter {
 public:
  ResourceWriter(Scratch& scratch, otlp::Attributes& attributes)
      : scratch_(scratch), attributes_(attributes) {}

  void add(std::string_view name, std::string_view value) {
    put(scratch_, attributes_, name, AnyValue::text(scratch_.keep(value)));
  }
  void add_task(const JsonNode& task);
  void add_container(const JsonNode& container);

 private:
  Scratch& scratch_;
  otlp::Attributes& attributes_;
};

void ResourceWriter::add_task(const JsonNode& task) {
  for (const Source& source : task_sources) add(source.attribute, task[source.member].text());
  const std::string_view cluster = task["Cluster"].text();
  add("aws.ecs.cluster.name",
      cluster.starts_with("arn:aws") ? cluster.substr(cluster.rfind('/') + 1) : cluster);
  add("aws.ecs.service.name", task["ServiceName"].text());
  const std::string_view type = task["LaunchType"].text();
  if (type == "EC2") add("aws.ecs.launchtype", "ec2");
  if (type == "FARGATE") add("aws.ecs.launchtype", "fargate");
  // A task's ARN has the form arn:aws:ecs:region:account:task/cluster/id.
  const std::string_view name = task["TaskARN"].text();
  const std::vector<std::string_view> parts = split(name.substr(0, name.find('/')), ':');
  const bool is_known = name.starts_with("arn:aws") && parts.size() > 4;
  add("aws.ecs.task.id", is_known ? name.substr(name.rfind('/') + 1) : "");
  add("cloud.region", is_known ? parts[3] : "");
  add("cloud.account.id", is_known ? parts[4] : "");
}

void ResourceWriter::add_container(const JsonNode& container) {
  for (const Source& source : container_sources) {
    add(source.attribute, container[source.member].text());
  }
  // An image has the form registry:5000/name:tag@sha256:….
  std::string_view image = container["Image"].text();
  image = image.substr(0, image.find('@'));
  const size_t slash = image.rfind('/');
  const size_t colon = image.find(':', slash == std::string_view::npos ? 0 : slash);
  add("container.image.name", image.substr(0, colon));
  add("container.image.tag",
      colon == std::string_view::npos ? std::string_view("latest") : image.substr(colon + 1));
  if (const std::string_view finished = container["FinishedAt"].text(); !finished.empty()) {
    add("aws.ecs.container.finished_at", finished);
  }
  if (const JsonNode code = container["ExitCode"]; code) {
    put(scratch_, attributes_, "aws.ecs.container.exit_code", AnyValue::integer(code.integer()));
  }
}

}  // namespace

Result<otlp::Part> task_metrics(std::string_view metadata, std::string_view stats, WallTime now) {
  TRY(const auto task_document, JsonDocument::parse(metadata));
  TRY(const auto stats_document, JsonDocument::parse(stats));
  const JsonNode task = task_document.root();
  const auto time = static_cast<uint64_t>(now.time_since_epoch() / 1ns);
  TelemetryBuilder<otlp::Metric> metrics;
  Usage total;
  // Each container repeats the texts of the task. ECS allows ten containers.
  constexpr size_t repeated_bytes_max = 64 << 20;
  size_t repeated_bytes = 0;
  for (const JsonNode container : task["Containers"].elements()) {
    if ((repeated_bytes += metadata.size() + stats.size()) > repeated_bytes_max)
      return fail("the task's containers times the size of its answers exceed 64 MiB",
                  ErrorKind::full);
    const JsonNode own = stats_document.root()[container["DockerId"].text()];
    const auto started = seconds_of(container["StartedAt"].text());
    const auto finished = seconds_of(container["FinishedAt"].text());
    const bool is_running = own && !own["id"].text().empty();
    if (!is_running && !(started && finished)) continue;
    auto& resource = metrics.add_resource();
    ResourceWriter writer(metrics.scratch(), resource.resource.edit().attributes);
    writer.add_container(container);
    writer.add_task(task);
    MetricList list(metrics, resource, "container.", time);
    if (is_running) {
      const Usage usage = usage_of(own, container["Limits"]);
      list.add_usage(usage);
      total.add(usage);
    } else {
      list.gauge("duration", "Seconds", NumberValue::of(*finished - *started));
    }
  }
  const JsonNode limits = task["Limits"];
  if (limits["Memory"]) total.memory_reserved = count_of(limits["Memory"]);
  if (limits["CPU"]) total.processor_reserved = limits["CPU"].number() * units_of_processor;
  if (total.processor_reserved > 0) {
    total.processor_utilized = total.processors_used * units_of_processor;
  }
  auto& resource = metrics.add_resource();
  ResourceWriter(metrics.scratch(), resource.resource.edit().attributes).add_task(task);
  MetricList list(metrics, resource, "ecs.task.", time);
  list.add_usage(total);
  const JsonNode storage = task["EphemeralStorageMetrics"];
  for (const auto& [name, member] : {std::pair("utilized", "Utilized"), {"reserved", "Reserved"}}) {
    list.gauge(fmt::format("ephemeral_storage.{}", name), "MiB",
               NumberValue::of(static_cast<int64_t>(count_of(storage[member]))));
  }
  TRY(task_document.check());
  TRY(stats_document.check());
  return metrics.build();
}

}  // namespace alloy::otelcol::receiver_awsecs

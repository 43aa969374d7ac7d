#include "components/otelcol/receiver/vcenter/readings.h"

#include <algorithm>
#include <array>
#include <functional>

namespace alloy::otelcol::receiver_vcenter {
namespace {

using otlp::AnyValue;

constexpr double packets_interval = 20;  // The seconds covered by each packet count.

AnyValue label(const char* text) { return AnyValue::text(text); }

// This decides how the value of a counter becomes that of a metric.
enum class Scale : uint8_t {
  whole,       // The value is used unchanged.
  per_second,  // The value is divided by its interval's seconds.
  per_20,      // A total that is divided by the sample interval of 20 seconds.
  share,       // Milliseconds of the interval as a percentage.
};

struct CounterMetric {
  const char* counter;
  Metric metric;
  Scale scale = Scale::whole;
  const char* attribute = nullptr;  // The name of an extra attribute of the metric, or null.
  const char* value = nullptr;
  bool has_instance = true;
};

constexpr const char* direction = "direction";

constexpr CounterMetric host_metrics[] = {
    {"net.bytesTx.average", "vcenter.host.network.throughput", Scale::whole, direction,
     "transmitted"},
    {"net.bytesRx.average", "vcenter.host.network.throughput", Scale::whole, direction, "received"},
    {"net.packetsTx.summation", "vcenter.host.network.packet.rate", Scale::per_20, direction,
     "transmitted"},
    {"net.packetsRx.summation", "vcenter.host.network.packet.rate", Scale::per_20, direction,
     "received"},
    {"net.usage.average", "vcenter.host.network.usage"},
    {"net.errorsRx.summation", "vcenter.host.network.packet.error.rate", Scale::per_20, direction,
     "received"},
    {"net.errorsTx.summation", "vcenter.host.network.packet.error.rate", Scale::per_20, direction,
     "transmitted"},
    {"net.droppedTx.summation", "vcenter.host.network.packet.drop.rate", Scale::per_20, direction,
     "transmitted"},
    {"net.droppedRx.summation", "vcenter.host.network.packet.drop.rate", Scale::per_20, direction,
     "received"},
    {"disk.totalReadLatency.average", "vcenter.host.disk.latency.avg", Scale::whole, direction,
     "read"},
    {"disk.totalWriteLatency.average", "vcenter.host.disk.latency.avg", Scale::whole, direction,
     "write"},
    {"disk.maxTotalLatency.latest", "vcenter.host.disk.latency.max"},
    {"disk.read.average", "vcenter.host.disk.throughput", Scale::whole, direction, "read"},
    {"disk.write.average", "vcenter.host.disk.throughput", Scale::whole, direction, "write"},
    {"cpu.reservedCapacity.average", "vcenter.host.cpu.reserved", Scale::whole,
     "cpu_reservation_type", "used", false},
    {"cpu.totalCapacity.average", "vcenter.host.cpu.reserved", Scale::whole, "cpu_reservation_type",
     "total", false}};

constexpr CounterMetric machine_metrics[] = {
    {"net.packetsTx.summation", "vcenter.vm.network.packet.rate", Scale::per_20, direction,
     "transmitted"},
    {"net.packetsRx.summation", "vcenter.vm.network.packet.rate", Scale::per_20, direction,
     "received"},
    {"net.droppedTx.summation", "vcenter.vm.network.packet.drop.rate", Scale::per_20, direction,
     "transmitted"},
    {"net.droppedRx.summation", "vcenter.vm.network.packet.drop.rate", Scale::per_20, direction,
     "received"},
    {"net.bytesRx.average", "vcenter.vm.network.throughput", Scale::whole, direction, "received"},
    {"net.bytesTx.average", "vcenter.vm.network.throughput", Scale::whole, direction,
     "transmitted"},
    {"net.usage.average", "vcenter.vm.network.usage"},
    {"net.broadcastRx.summation", "vcenter.vm.network.broadcast.packet.rate", Scale::per_20,
     direction, "received"},
    {"net.broadcastTx.summation", "vcenter.vm.network.broadcast.packet.rate", Scale::per_20,
     direction, "transmitted"},
    {"net.multicastRx.summation", "vcenter.vm.network.multicast.packet.rate", Scale::per_20,
     direction, "received"},
    {"net.multicastTx.summation", "vcenter.vm.network.multicast.packet.rate", Scale::per_20,
     direction, "transmitted"},
    {"disk.maxTotalLatency.latest", "vcenter.vm.disk.latency.max"},
    {"virtualDisk.totalReadLatency.average", "vcenter.vm.disk.latency.avg", Scale::whole, direction,
     "read"},
    {"virtualDisk.totalWriteLatency.average", "vcenter.vm.disk.latency.avg", Scale::whole,
     direction, "write"},
    {"virtualDisk.read.average", "vcenter.vm.disk.throughput", Scale::whole, direction, "read"},
    {"virtualDisk.write.average", "vcenter.vm.disk.throughput", Scale::whole, direction, "write"},
    {"cpu.idle.summation", "vcenter.vm.cpu.time", Scale::share, "cpu_state", "idle"},
    {"cpu.wait.summation", "vcenter.vm.cpu.time", Scale::share, "cpu_state", "wait"},
    {"cpu.ready.summation", "vcenter.vm.cpu.time", Scale::share, "cpu_state", "ready"}};

// A vSAN metric, with its names for clusters, hosts and machines.
struct VsanMetric {
  const char* counter;
  std::array<Metric, 3> metrics;
  Scale scale = Scale::whole;
  const char* attribute = nullptr;
  const char* value = nullptr;
};

constexpr std::array<Metric, 3> operations = {"vcenter.cluster.vsan.operations",
                                              "vcenter.host.vsan.operations",
                                              "vcenter.vm.vsan.operations"};
constexpr std::array<Metric, 3> throughput = {"vcenter.cluster.vsan.throughput",
                                              "vcenter.host.vsan.throughput",
                                              "vcenter.vm.vsan.throughput"};
constexpr std::array<Metric, 3> latency = {"vcenter.cluster.vsan.latency.avg",
                                           "vcenter.host.vsan.latency.avg",
                                           "vcenter.vm.vsan.latency.avg"};
constexpr std::array<Metric, 3> congestions = {"vcenter.cluster.vsan.congestions",
                                               "vcenter.host.vsan.congestions",
                                               "vcenter.host.vsan.congestions"};
constexpr std::array<Metric, 3> hit_rate = {"vcenter.host.vsan.cache.hit_rate",
                                            "vcenter.host.vsan.cache.hit_rate",
                                            "vcenter.host.vsan.cache.hit_rate"};

constexpr VsanMetric vsan_metrics[] = {
    {"iopsRead", operations, Scale::whole, "type", "read"},
    {"iopsWrite", operations, Scale::whole, "type", "write"},
    {"throughputRead", throughput, Scale::per_second, direction, "read"},
    {"throughputWrite", throughput, Scale::per_second, direction, "write"},
    {"latencyAvgRead", latency, Scale::whole, "type", "read"},
    {"latencyAvgWrite", latency, Scale::whole, "type", "write"},
    {"latencyRead", latency, Scale::whole, "type", "read"},
    {"latencyWrite", latency, Scale::whole, "type", "write"},
    {"congestion", congestions, Scale::per_second},
    {"clientCacheHitRate", hit_rate}};

const char* power_name(std::string_view state) {
  if (state == "poweredOn") return "on";
  if (state == "poweredOff") return "off";
  if (state == "standBy" || state == "standby") return "standby";
  return state == "suspended" ? "suspended" : "unknown";
}

const char* status_name(std::string_view status) {
  for (const char* known : {"red", "yellow", "green"}) {
    if (status == known) return known;
  }
  return "gray";
}

class Reader {
 public:
  Reader(const Inventory& inventory, const Measured& measured, Recorder& recorder)
      : inventory_(inventory), measured_(measured), out_(recorder) {}

  void read_datacenter(const ManagedObject& datacenter);
  void read_datastore(const ManagedObject& datastore);
  void read_cluster(const ManagedObject& cluster);
  void read_host(const ManagedObject& host);
  void read_pool(const ManagedObject& pool);
  void read_machine(const ManagedObject& machine);

 private:
  // Begins a resource with the attributes that locate the object.
  void begin(const ManagedObject& object);
  void add_samples(const Samples& samples, const std::string& id,
                   std::span<const CounterMetric> metrics);
  void add_vsan(const Samples& samples, const std::string& id, size_t kind);
  void add_scaled(Metric metric, const Sample& sample, Scale scale,
                  Recorder::Attributes attributes);

  const Inventory& inventory_;
  const Measured& measured_;
  Recorder& out_;
};

void Reader::begin(const ManagedObject& object) {
  out_.begin_resource();
  if (const ManagedObject* datacenter = inventory_.around(object, "Datacenter")) {
    out_.attribute("vcenter.datacenter.name", datacenter->text("name"));
  }
  if (const ManagedObject* cluster = inventory_.around(object, "ClusterComputeResource")) {
    out_.attribute("vcenter.cluster.name", cluster->text("name"));
  }
}

void Reader::add_scaled(Metric metric, const Sample& sample, Scale scale,
                        Recorder::Attributes attributes) {
  const auto value = static_cast<double>(sample.value);
  const auto interval = static_cast<double>(std::max<int64_t>(1, sample.interval));
  switch (scale) {
    case Scale::whole:
      return out_.add(metric, sample.value, attributes, sample.time);
    case Scale::per_second:
      return out_.add_real(metric, value / interval, attributes, sample.time);
    case Scale::per_20:
      return out_.add_real(metric, value / packets_interval, attributes, sample.time);
    case Scale::share:
      return out_.add_real(metric, value / interval / 10, attributes, sample.time);
  }
}

void Reader::add_samples(const Samples& samples, const std::string& id,
                         std::span<const CounterMetric> metrics) {
  const auto own = samples.find(id);
  if (own == samples.end()) return;
  for (const Sample& sample : own->second) {
    const auto found =
        std::ranges::find(metrics, std::string_view(sample.counter),
                          [](const CounterMetric& each) { return std::string_view(each.counter); });
    if (found == metrics.end()) continue;
    const AnyValue instance = AnyValue::text(sample.instance);
    const bool is_latency = found->metric == "vcenter.vm.disk.latency.avg";
    if (is_latency) {
      add_scaled(found->metric, sample, found->scale,
                 {{found->attribute, label(found->value)},
                  {"disk_type", label("virtual")},
                  {"object", instance}});
    } else if (found->attribute == nullptr) {
      add_scaled(found->metric, sample, found->scale, {{"object", instance}});
    } else if (found->has_instance) {
      add_scaled(found->metric, sample, found->scale,
                 {{found->attribute, label(found->value)}, {"object", instance}});
    } else {
      add_scaled(found->metric, sample, found->scale, {{found->attribute, label(found->value)}});
    }
  }
}

void Reader::add_vsan(const Samples& samples, const std::string& id, size_t kind) {
  const auto own = samples.find(id);
  if (own == samples.end()) return;
  for (const Sample& sample : own->second) {
    for (const VsanMetric& each : vsan_metrics) {
      if (sample.counter != each.counter) continue;
      if (each.attribute == nullptr) {
        add_scaled(each.metrics[kind], sample, each.scale, {});
      } else {
        add_scaled(each.metrics[kind], sample, each.scale, {{each.attribute, label(each.value)}});
      }
    }
  }
}

void Reader::read_datacenter(const ManagedObject& datacenter) {
  begin(datacenter);
  const auto own = [&](std::initializer_list<std::string_view> types) {
    std::vector<const ManagedObject*> found = inventory_.all(types);
    std::erase_if(found, [&](const ManagedObject* each) {
      return inventory_.around(*each, "Datacenter") != &datacenter;
    });
    return found;
  };
  std::map<std::string_view, int64_t> clusters = {
      {"red", 0}, {"yellow", 0}, {"green", 0}, {"gray", 0}};
  int64_t processor_limit = 0;
  int64_t memory_limit = 0;
  for (const ManagedObject* each : own({"ClusterComputeResource", "ComputeResource"})) {
    if (each->reference.type == "ClusterComputeResource") {
      ++clusters[status_name(each->text("overallStatus"))];
    }
    processor_limit += each->number("summary.totalCpu");
    memory_limit += each->number("summary.totalMemory");
  }
  for (const auto& [status, count] : clusters) {
    out_.add("vcenter.datacenter.cluster.count", count, {{"status", AnyValue::text(status)}});
  }
  for (const auto& [type, metric] :
       {std::pair<std::string_view, Metric>("HostSystem", Metric("vcenter.datacenter.host.count")),
        std::pair<std::string_view, Metric>("VirtualMachine",
                                            Metric("vcenter.datacenter.vm.count"))}) {
    std::map<std::pair<std::string_view, std::string_view>, int64_t> counts;
    for (const ManagedObject* each : own({type})) {
      if (each->text("config.template") == "true") continue;
      ++counts[{status_name(each->text("overallStatus")),
                power_name(each->text("runtime.powerState"))}];
    }
    for (const auto& [state, count] : counts) {
      out_.add(
          metric, count,
          {{"status", AnyValue::text(state.first)}, {"power_state", AnyValue::text(state.second)}});
    }
  }
  int64_t capacity = 0;
  int64_t free = 0;
  const auto datastores = own({"Datastore"});
  for (const ManagedObject* each : datastores) {
    capacity += each->number("summary.capacity");
    free += each->number("summary.freeSpace");
  }
  out_.add("vcenter.datacenter.datastore.count", std::ssize(datastores));
  out_.add("vcenter.datacenter.disk.space", capacity - free, {{"disk_state", label("used")}});
  out_.add("vcenter.datacenter.disk.space", free, {{"disk_state", label("available")}});
  out_.add("vcenter.datacenter.cpu.limit", processor_limit);
  out_.add("vcenter.datacenter.memory.limit", memory_limit);
}

void Reader::read_datastore(const ManagedObject& datastore) {
  begin(datastore);
  out_.attribute("vcenter.datastore.name", datastore.text("name"));
  const int64_t capacity = datastore.number("summary.capacity");
  const int64_t free = datastore.number("summary.freeSpace");
  out_.add("vcenter.datastore.disk.usage", capacity - free, {{"disk_state", label("used")}});
  out_.add("vcenter.datastore.disk.usage", free, {{"disk_state", label("available")}});
  if (capacity == 0) return;
  out_.add_real("vcenter.datastore.disk.utilization",
                100 * static_cast<double>(capacity - free) / static_cast<double>(capacity));
}

void Reader::read_cluster(const ManagedObject& cluster) {
  begin(cluster);
  std::map<std::string_view, int64_t> machines = {{"on", 0}, {"off", 0}, {"suspended", 0}};
  int64_t templates = 0;
  for (const ManagedObject* each : inventory_.all({"VirtualMachine"})) {
    if (inventory_.around(*each, "ClusterComputeResource") != &cluster) continue;
    const bool is_template = each->text("config.template") == "true";
    ++(is_template ? templates : machines[power_name(each->text("runtime.powerState"))]);
  }
  for (const auto& [state, count] : machines) {
    out_.add("vcenter.cluster.vm.count", count, {{"power_state", AnyValue::text(state)}});
  }
  out_.add("vcenter.cluster.vm_template.count", templates);
  out_.add("vcenter.cluster.cpu.limit", cluster.number("summary.totalCpu"));
  out_.add("vcenter.cluster.cpu.effective", cluster.number("summary.effectiveCpu"));
  out_.add("vcenter.cluster.memory.limit", cluster.number("summary.totalMemory"));
  out_.add("vcenter.cluster.memory.effective", cluster.number("summary.effectiveMemory") << 20);
  const int64_t working = cluster.number("summary.numEffectiveHosts");
  out_.add("vcenter.cluster.host.count", cluster.number("summary.numHosts") - working,
           {{"effective", AnyValue::boolean(false)}});
  out_.add("vcenter.cluster.host.count", working, {{"effective", AnyValue::boolean(true)}});
  // The cluster's own vSAN samples are those whose instance is the cluster's id.
  for (const auto& [id, samples] : measured_.vsan_clusters) {
    if (samples.front().instance == cluster.reference.id) add_vsan(measured_.vsan_clusters, id, 0);
  }
}

void Reader::read_host(const ManagedObject& host) {
  begin(host);
  out_.attribute("vcenter.host.name", host.text("name"));
  const int64_t memory = host.number("summary.hardware.memorySize") >> 20;
  const int64_t memory_used = host.number("summary.quickStats.overallMemoryUsage");
  const int64_t capacity =
      host.number("summary.hardware.numCpuCores") * host.number("summary.hardware.cpuMhz");
  const int64_t used = host.number("summary.quickStats.overallCpuUsage");
  const auto percent = [](int64_t part, int64_t whole) {
    return 100 * static_cast<double>(part) / static_cast<double>(whole);
  };
  out_.add("vcenter.host.memory.usage", memory_used);
  out_.add_real("vcenter.host.memory.capacity", static_cast<double>(memory));
  if (memory > 0) out_.add_real("vcenter.host.memory.utilization", percent(memory_used, memory));
  out_.add("vcenter.host.cpu.usage", used);
  out_.add("vcenter.host.cpu.capacity", capacity);
  if (capacity > 0) out_.add_real("vcenter.host.cpu.utilization", percent(used, capacity));
  add_samples(measured_.hosts, host.reference.id, host_metrics);
  add_vsan(measured_.vsan_hosts, host.text("config.vsanHostConfig.clusterInfo.nodeUuid"), 1);
}

void Reader::read_pool(const ManagedObject& pool) {
  begin(pool);
  out_.attribute("vcenter.resource_pool.name", pool.text("name"));
  out_.attribute("vcenter.resource_pool.inventory_path", inventory_.path_of(pool));
  const auto usage = [&](const char* name) {
    return pool.number(std::string("summary.quickStats.") + name);
  };
  out_.add("vcenter.resource_pool.cpu.usage", usage("overallCpuUsage"));
  out_.add("vcenter.resource_pool.cpu.shares", pool.number("config.cpuAllocation.shares.shares"));
  out_.add("vcenter.resource_pool.memory.shares",
           pool.number("config.memoryAllocation.shares.shares"));
  out_.add("vcenter.resource_pool.memory.usage", usage("guestMemoryUsage"),
           {{"type", label("guest")}});
  out_.add("vcenter.resource_pool.memory.usage", usage("hostMemoryUsage"),
           {{"type", label("host")}});
  out_.add("vcenter.resource_pool.memory.usage", usage("overheadMemory"),
           {{"type", label("overhead")}});
  out_.add("vcenter.resource_pool.memory.swapped", usage("swappedMemory"));
  out_.add("vcenter.resource_pool.memory.ballooned", usage("balloonedMemory"));
  out_.add("vcenter.resource_pool.memory.granted", usage("privateMemory"),
           {{"type", label("private")}});
  out_.add("vcenter.resource_pool.memory.granted", usage("sharedMemory"),
           {{"type", label("shared")}});
}

void Reader::read_machine(const ManagedObject& machine) {
  begin(machine);
  const ManagedObject* host = inventory_.find(machine.text("runtime.host"));
  if (host != nullptr) {
    out_.attribute("vcenter.host.name", host->text("name"));
  }
  const ManagedObject* app = inventory_.find(machine.text("parentVApp"));
  const ManagedObject* pool = inventory_.find(machine.text("resourcePool"));
  if (app == nullptr && pool != nullptr && pool->reference.type == "VirtualApp") app = pool;
  if (app != nullptr) {
    out_.attribute("vcenter.virtual_app.name", app->text("name"));
    out_.attribute("vcenter.virtual_app.inventory_path", inventory_.path_of(*app));
  } else if (pool != nullptr) {
    out_.attribute("vcenter.resource_pool.name", pool->text("name"));
    out_.attribute("vcenter.resource_pool.inventory_path", inventory_.path_of(*pool));
  }
  const std::string id = machine.text("config.instanceUuid");
  const bool is_template = machine.text("config.template") == "true";
  if (is_template) {
    out_.attribute("vcenter.vm_template.name", machine.text("name"));
    out_.attribute("vcenter.vm_template.id", id);
  } else {
    out_.attribute("vcenter.vm.name", machine.text("name"));
    out_.attribute("vcenter.vm.id", id);
  }
  const int64_t disk_used = machine.number("summary.storage.committed");
  const int64_t disk_free = machine.number("summary.storage.uncommitted");
  out_.add("vcenter.vm.disk.usage", disk_used, {{"disk_state", label("used")}});
  out_.add("vcenter.vm.disk.usage", disk_free, {{"disk_state", label("available")}});
  if (is_template) return;
  const auto percent = [](int64_t part, int64_t whole) {
    return 100 * static_cast<double>(part) / static_cast<double>(whole);
  };
  const auto usage = [&](const char* name) {
    return machine.number(std::string("summary.quickStats.") + name);
  };
  if (disk_free != 0) {
    out_.add_real("vcenter.vm.disk.utilization", percent(disk_used, disk_used + disk_free));
  }
  const int64_t memory = machine.number("summary.config.memorySizeMB");
  const int64_t memory_used = usage("guestMemoryUsage");
  if (memory > 0 && memory_used > 0) {
    out_.add_real("vcenter.vm.memory.utilization", percent(memory_used, memory));
  }
  out_.add("vcenter.vm.memory.usage", memory_used);
  out_.add("vcenter.vm.memory.ballooned", usage("balloonedMemory"));
  out_.add("vcenter.vm.memory.swapped", usage("swappedMemory"));
  out_.add("vcenter.vm.memory.swapped_ssd", usage("ssdSwappedMemory"));
  out_.add("vcenter.vm.memory.granted", usage("grantedMemory"));
  if (const int64_t used = usage("overallCpuUsage"); used > 0) {
    out_.add("vcenter.vm.cpu.usage", used);
    // Without a limit a machine may use its processors whole.
    int64_t limit = machine.number("runtime.maxCpuUsage");
    if (limit == 0 && host != nullptr) {
      limit = machine.number("config.hardware.numCPU") * host->number("summary.hardware.cpuMhz");
    }
    if (limit > 0) {
      out_.add_real("vcenter.vm.cpu.utilization", percent(used, limit));
      out_.add("vcenter.vm.cpu.readiness", usage("overallCpuReadiness"));
    }
  }
  add_samples(measured_.machines, machine.reference.id, machine_metrics);
  add_vsan(measured_.vsan_machines, id, 2);
}

std::vector<std::string> counters_of(std::span<const CounterMetric> metrics) {
  std::vector<std::string> names;
  for (const CounterMetric& each : metrics) names.emplace_back(each.counter);
  return names;
}

}  // namespace

const std::vector<std::string>& host_counters() {
  static const std::vector<std::string> names = counters_of(host_metrics);
  return names;
}

const std::vector<std::string>& machine_counters() {
  static const std::vector<std::string> names = counters_of(machine_metrics);
  return names;
}

const std::vector<std::string>& vsan_labels(std::string_view kind) {
  static const std::vector<std::string> common = {
      "iopsRead",       "iopsWrite",       "throughputRead", "throughputWrite",
      "latencyAvgRead", "latencyAvgWrite", "congestion",     "clientCacheHitRate"};
  static const std::vector<std::string> of_clusters(common.begin(), common.end() - 1);
  static const std::vector<std::string> of_machines = {
      "iopsRead", "iopsWrite", "throughputRead", "throughputWrite", "latencyRead", "latencyWrite"};
  if (kind == "virtual-machine") return of_machines;
  return kind == "cluster-domclient" ? of_clusters : common;
}

void record(const Inventory& inventory, const Measured& measured, Recorder& recorder) {
  Reader reader(inventory, measured, recorder);
  for (const auto* each : inventory.all({"Datacenter"})) reader.read_datacenter(*each);
  for (const auto* each : inventory.all({"Datastore"})) reader.read_datastore(*each);
  for (const auto* each : inventory.all({"ClusterComputeResource"})) reader.read_cluster(*each);
  for (const auto* each : inventory.all({"HostSystem"})) reader.read_host(*each);
  for (const auto* each : inventory.all({"ResourcePool"})) reader.read_pool(*each);
  for (const auto* each : inventory.all({"VirtualMachine"})) reader.read_machine(*each);
}

}  // namespace alloy::otelcol::receiver_vcenter

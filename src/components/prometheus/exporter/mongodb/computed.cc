// Computes the MongoDB metrics that combine several fields of the server's status.
#include <array>

#include <fmt/format.h>

#include "components/prometheus/exporter/mongodb/naming.h"

namespace alloy::prometheus::exporter_mongodb {
namespace {

using enum MetricKind;

// Values that the exporter's first version put into one metric family, with a label for the type.
struct OlderSum {
  std::string_view name;
  std::string_view path;
  std::string_view type;
};

constexpr std::string_view prefix = "mongodb_mongod_";

constexpr auto older_types = std::to_array<OlderSum>({
    {"global_lock_client", "globalLock.activeClients.readers", "reader"},
    {"global_lock_client", "globalLock.activeClients.writers", "writer"},
    {"global_lock_client", "globalLock.activeClients.total", "total"},
    {"wiredtiger_blockmanager_bytes_total", "wiredTiger.block-manager.bytes read", "read"},
    {"wiredtiger_blockmanager_bytes_total", "wiredTiger.block-manager.mapped bytes read",
     "read_mapped"},
    {"wiredtiger_blockmanager_bytes_total", "wiredTiger.block-manager.bytes written", "written"},
    {"wiredtiger_cache_bytes", "wiredTiger.cache.bytes currently in the cache", "total"},
    {"wiredtiger_cache_bytes_total", "wiredTiger.cache.bytes read into cache", "read"},
    {"wiredtiger_cache_bytes_total", "wiredTiger.cache.bytes written from cache", "written"},
    {"wiredtiger_cache_pages", "wiredTiger.cache.pages currently held in the cache", "total"},
    {"wiredtiger_cache_pages", "wiredTiger.cache.tracked dirty pages in the cache", "dirty"},
    {"wiredtiger_cache_pages_total", "wiredTiger.cache.pages read into cache", "read"},
    {"wiredtiger_cache_pages_total", "wiredTiger.cache.pages written from cache", "written"},
    {"wiredtiger_log_bytes_total", "wiredTiger.log.log bytes of payload data", "payload"},
    {"wiredtiger_log_bytes_total", "wiredTiger.log.log bytes written", "unwritten"},
    {"wiredtiger_log_operations_total", "wiredTiger.log.log write operations", "write"},
    {"wiredtiger_log_operations_total", "wiredTiger.log.log scan operations", "scan"},
    {"wiredtiger_log_operations_total", "wiredTiger.log.log scan records requiring two reads",
     "scan_double"},
    {"wiredtiger_log_operations_total", "wiredTiger.log.log sync operations", "sync"},
    {"wiredtiger_log_operations_total", "wiredTiger.log.log sync_dir operations", "sync_dir"},
    {"wiredtiger_log_operations_total", "wiredTiger.log.log flush operations", "flush"},
    {"wiredtiger_log_records_total", "wiredTiger.log.log records compressed", "compressed"},
    {"wiredtiger_log_records_total", "wiredTiger.log.log records not compressed", "uncompressed"},
    {"wiredtiger_transactions_checkpoint_milliseconds",
     "wiredTiger.transaction.transaction checkpoint min time (msecs)", "min"},
    {"wiredtiger_transactions_checkpoint_milliseconds",
     "wiredTiger.transaction.transaction checkpoint max time (msecs)", "max"},
    {"wiredtiger_transactions_total", "wiredTiger.transaction.transactions committed", "committed"},
    {"wiredtiger_transactions_total", "wiredTiger.transaction.transactions rolled back",
     "rolled_back"},
});

constexpr auto older_states = std::to_array<OlderSum>({
    {"metrics_operation_total", "metrics.operation.scanAndOrder", "scanAndOrder"},
    {"metrics_operation_total", "metrics.operation.writeConflicts", "writeConflicts"},
    {"metrics_query_executor_total", "metrics.queryExecutor.scanned", "scanned"},
    {"metrics_query_executor_total", "metrics.queryExecutor.scannedObjects", "scanned_objects"},
});

void add_locks(const Document& status, Naming& naming) {
  struct Lock {
    std::string_view name, resource, kind, mode;
  };
  // Grafana Alloy exposes one count of locks as a count of waits, and dashboards use its name.
  constexpr std::array<Lock, 7> locks = {
      {{"acquireCount", "ParallelBatchWriterMode", "acquireCount", "r"},
       {"acquireCount", "ReplicationStateTransition", "acquireCount", "w"},
       {"acquireWaitCount", "ReplicationStateTransition", "acquireCount", "W"},
       {"timeAcquiringMicros", "ReplicationStateTransition", "timeAcquiringMicros", "w"},
       {"acquireCount", "Global", "acquireCount", "r"},
       {"acquireCount", "Global", "acquireCount", "w"},
       {"acquireCount", "Global", "acquireCount", "W"}}};
  for (const Lock& lock : locks) {
    const Document& value = status["locks"][lock.resource][lock.kind][lock.mode];
    if (!value) continue;
    const std::string name = fmt::format("mongodb_ss_locks_{}", lock.name);
    naming.add_own(untyped, name, name, {{"resource", lock.resource}, {"lock_mode", lock.mode}},
                   value.number);
  }
  if (!naming.with_older_names()) return;
  const Document& acquiring = status["locks"]["Global"]["timeAcquiringMicros"];
  naming.add_own(gauge, "mongodb_mongod_locks_time_acquiring_global_microseconds_total",
                 "sum of serverStatus.locks.Global.timeAcquiringMicros.[r|w]", {},
                 acquiring["r"].number + acquiring["w"].number);
}

void add_latencies(const Document& status, Naming& naming) {
  for (const auto& [operation, latency] : status["opLatencies"].members) {
    for (const std::string_view key : {"latency", "ops"}) {
      const std::string name = fmt::format("mongodb_ss_opLatencies_{}", key);
      const double value = latency[key].number;
      naming.add_own(untyped, name, name, {{"op_type", operation}}, value);
      if (!naming.with_older_names()) continue;
      // The older metrics use the singular, such as "command" for "commands".
      std::string_view type = operation;
      if (type == "commands" || type == "reads" || type == "writes") type.remove_suffix(1);
      naming.add_own(untyped, fmt::format("{}op_latencies_{}_total", prefix, key), name,
                     {{"type", type}}, value);
    }
  }
}

void add_transactions(const Document& status, Naming& naming) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> tickets = {
      {{"available", "available"}, {"out", "out"}, {"totalTickets", "total"}}};
  const Document& queue = status.at("queues.execution");  // This path exists since MongoDB 8.0.
  const Document& transactions = queue ? queue : status.at("wiredTiger.concurrentTransactions");
  for (const std::string_view kind : {"read", "write"}) {
    for (const auto& [key, older] : tickets) {
      const Document& value = transactions[kind][key];
      if (!value) continue;
      const std::string name = fmt::format("mongodb_ss_wt_concurrentTransactions_{}", key);
      naming.add_own(untyped, name, name, {{"txn_rw", kind}}, value.number);
      if (naming.with_older_names())
        naming.add_own(
            untyped, fmt::format("{}wiredtiger_concurrent_transactions_{}_tickets", prefix, older),
            name, {{"txn_rw", kind}}, value.number);
    }
  }
}

void add_older(const Document& status, Naming& naming) {
  const auto add = [&](const OlderSum& sum, std::string_view label) {
    const Document& value = status.at(sum.path);
    if (!value) return;
    const std::string name = fmt::format("{}{}", prefix, sum.name);
    naming.add_own(untyped, name, name, {{label, sum.type}}, value.number);
  };
  for (const OlderSum& sum : older_types) add(sum, "type");
  for (const OlderSum& sum : older_states) add(sum, "state");
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> memory = {
      {{"mem.resident", "resident"},
       {"mem.virtual", "virtual"},
       {"mem.mapped", "mapped"},
       {"mem.mappedWithJournal", "mapped_with_journal"}}};
  for (const auto& [path, type] : memory)
    if (const Document& value = status.at(path))
      naming.add_own(untyped, "mongodb_memory", "mongodb_memory", {{"type", type}}, value.number);
  const Document& cache = status.at("wiredTiger.cache");
  if (cache)
    naming.add_own(
        gauge, "mongodb_mongod_wiredtiger_cache_evicted_total", "wiredtiger cache evicted total",
        {}, cache["modified pages evicted"].number + cache["unmodified pages evicted"].number);
  if (const Document& engine = status.at("storageEngine.name"))
    naming.add_own(gauge, "mongodb_mongod_storage_engine",
                   "The storage engine used by the MongoDB instance", {{"engine", engine.text}}, 1);
}

}  // namespace

void add_computed(const Document& status, Naming& naming) {
  add_locks(status, naming);
  add_latencies(status, naming);
  add_transactions(status, naming);
  if (naming.with_older_names()) add_older(status, naming);
}

}  // namespace alloy::prometheus::exporter_mongodb

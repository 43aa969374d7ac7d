#include "components/prometheus/exporter/mongodb/naming.h"

#include <algorithm>
#include <array>
#include <cctype>

#include <fmt/format.h>

namespace alloy::prometheus::exporter_mongodb {
namespace {

using Pair = std::pair<std::string_view, std::string_view>;

// Short forms for the beginnings of paths. The first match counts.
constexpr auto short_starts = std::to_array<Pair>({
    {"serverStatus.wiredTiger.transaction", "ss_wt_txn"},
    {"serverStatus.wiredTiger", "ss_wt"},
    // Until MongoDB 7.0, this section was called concurrentTransactions.
    {"serverStatus.queues.execution", "ss_wt_concurrentTransactions"},
    {"serverStatus", "ss"},
    {"replSetGetStatus", "rs"},
    {"systemMetrics", "sys"},
    {"local.oplog.rs.stats.storageStats.wiredTiger", "oplog_stats_wt"},
    {"local.oplog.rs.stats.wiredTiger", "oplog_stats_wt"},
    {"local.oplog.rs.stats", "oplog_stats"},
});

// The numbers directly below each of these paths form one metric, with their names as a label.
constexpr auto label_paths = std::to_array<Pair>({
    {"collstats.storageStats.indexSizes", "index_name"},
    {"globalLock.activeQueue", "count_type"},
    {"globalLock.locks", "lock_type"},
    {"serverStatus.asserts", "assert_type"},
    {"serverStatus.connections", "conn_type"},
    {"serverStatus.globalLock.currentQueue", "count_type"},
    {"serverStatus.metrics.commands", "cmd_name"},
    {"serverStatus.metrics.cursor.open", "csr_type"},
    {"serverStatus.metrics.document", "doc_op_type"},
    {"serverStatus.opReadConcernCounters", "concern_type"},
    {"serverStatus.opcounters", "legacy_op_type"},
    {"serverStatus.opcountersRepl", "legacy_op_type"},
    {"serverStatus.queues.execution", "txn_rw_type"},
    {"serverStatus.transactions.commitTypes", "commit_type"},
    {"serverStatus.wiredTiger.perf", "perf_bucket"},
    {"systemMetrics.disks", "device_name"},
});

// A further name for a value, which an older version of the exporter used.
struct OlderName {
  std::string_view path;
  std::string_view name;
  std::string_view label;  // Replaces the label from `label_paths`.
};

constexpr auto older_names = std::to_array<OlderName>({
    {"dbstats.collections", "mongodb_mongod_db_collections_total", ""},
    {"dbstats.dataSize", "mongodb_mongod_db_data_size_bytes", ""},
    {"dbstats.indexSize", "mongodb_mongod_db_index_size_bytes", ""},
    {"dbstats.indexes", "mongodb_mongod_db_indexes_total", ""},
    {"dbstats.objects", "mongodb_mongod_db_objects_total", ""},
    {"serverStatus.asserts", "mongodb_asserts_total", "type"},
    {"serverStatus.connections", "mongodb_connections", "state"},
    {"serverStatus.extra_info.page_faults", "mongodb_extra_info_page_faults_total", ""},
    {"serverStatus.globalLock.currentQueue", "mongodb_mongod_global_lock_current_queue", "type"},
    {"serverStatus.metrics.cursor.open", "mongodb_mongod_metrics_cursor_open", "state"},
    {"serverStatus.metrics.cursor.timedOut", "mongodb_mongod_metrics_cursor_timed_out_total", ""},
    {"serverStatus.metrics.document", "mongodb_mongod_metrics_document_total", "state"},
    {"serverStatus.metrics.getLastError.wtime.num",
     "mongodb_mongod_metrics_get_last_error_wtime_num_total", ""},
    {"serverStatus.metrics.getLastError.wtime.totalMillis",
     "mongodb_mongod_metrics_get_last_error_wtime_total_milliseconds", ""},
    {"serverStatus.metrics.getLastError.wtimeouts",
     "mongodb_mongod_metrics_get_last_error_wtimeouts_total", ""},
    {"serverStatus.metrics.repl.apply.batches.num",
     "mongodb_mongod_metrics_repl_apply_batches_num_total", ""},
    {"serverStatus.metrics.repl.apply.batches.totalMillis",
     "mongodb_mongod_metrics_repl_apply_batches_total_milliseconds", ""},
    {"serverStatus.metrics.repl.apply.ops", "mongodb_mongod_metrics_repl_apply_ops_total", ""},
    {"serverStatus.metrics.repl.buffer.count", "mongodb_mongod_metrics_repl_buffer_count", ""},
    {"serverStatus.metrics.repl.buffer.maxSizeBytes",
     "mongodb_mongod_metrics_repl_buffer_max_size_bytes", ""},
    {"serverStatus.metrics.repl.buffer.sizeBytes", "mongodb_mongod_metrics_repl_buffer_size_bytes",
     ""},
    {"serverStatus.metrics.repl.executor.unsignaledEvents",
     "mongodb_mongod_metrics_repl_executor_unsignaled_events", ""},
    {"serverStatus.metrics.repl.network.bytes", "mongodb_mongod_metrics_repl_network_bytes_total",
     ""},
    {"serverStatus.metrics.repl.network.getmores.num",
     "mongodb_mongod_metrics_repl_network_getmores_num_total", ""},
    {"serverStatus.metrics.repl.network.getmores.totalMillis",
     "mongodb_mongod_metrics_repl_network_getmores_total_milliseconds", ""},
    {"serverStatus.metrics.repl.network.ops", "mongodb_mongod_metrics_repl_network_ops_total", ""},
    {"serverStatus.metrics.repl.network.readersCreated",
     "mongodb_mongod_metrics_repl_network_readers_created_total", ""},
    {"serverStatus.metrics.ttl.deletedDocuments",
     "mongodb_mongod_metrics_ttl_deleted_documents_total", ""},
    {"serverStatus.metrics.ttl.passes", "mongodb_mongod_metrics_ttl_passes_total", ""},
    {"serverStatus.network.numRequests", "mongodb_network_metrics_num_requests_total", ""},
    {"serverStatus.opcounters", "mongodb_op_counters_total", "type"},
    {"serverStatus.opcountersRepl", "mongodb_mongod_op_counters_repl_total", "type"},
    {"serverStatus.uptime", "mongodb_instance_uptime_seconds", ""},
    {"serverStatus.uptime", "mongodb_mongod_instance_uptime_seconds", ""},
    {"serverStatus.wiredTiger.cache.maximum bytes configured",
     "mongodb_mongod_wiredtiger_cache_max_bytes", ""},
    {"serverStatus.wiredTiger.cache.percentage overhead",
     "mongodb_mongod_wiredtiger_cache_overhead_percent", ""},
    {"serverStatus.wiredTiger.log.records processed by log scan",
     "mongodb_mongod_wiredtiger_log_records_scanned_total", ""},
    {"serverStatus.wiredTiger.session.open session count",
     "mongodb_mongod_wiredtiger_session_open_sessions_total", ""},
    {"serverStatus.wiredTiger.transaction.transaction checkpoint currently running",
     "mongodb_mongod_wiredtiger_transactions_running_checkpoints", ""},
    {"serverStatus.wiredTiger.transaction.transaction checkpoint total time (msecs)",
     "mongodb_mongod_wiredtiger_transactions_checkpoint_milliseconds_total", ""},
    {"start", "mongodb_instance_local_time", ""},
});

std::string_view label_of(std::string_view path) {
  const auto found = std::ranges::find(label_paths, path, &Pair::first);
  return found == label_paths.end() ? std::string_view() : found->second;
}

// The older metrics use the singular, such as "reader" for "readers".
std::string_view older_value(std::string_view value) {
  return value == "readers" || value == "writers" ? value.substr(0, value.size() - 1) : value;
}

MetricKind kind_of(std::string_view key) {
  constexpr std::string_view count = "count";
  if (key.size() < count.size()) return MetricKind::untyped;
  const std::string_view end = key.substr(key.size() - count.size());
  const bool counts = std::ranges::equal(
      end, count, [](char a, char b) { return std::tolower(static_cast<unsigned char>(a)) == b; });
  return counts ? MetricKind::counter : MetricKind::untyped;
}

// Tells whether computed.cc exports the value, with the second-to-last part of its path as a label.
bool is_computed(std::string_view parent, std::string_view key) {
  if (parent.starts_with("serverStatus.opLatencies.")) return key == "latency" || key == "ops";
  return (parent.starts_with("serverStatus.wiredTiger.concurrentTransactions.") ||
          parent == "serverStatus.queues.execution.read" ||
          parent == "serverStatus.queues.execution.write") &&
         (key == "available" || key == "out" || key == "totalTickets");
}

std::string join(const std::string& path, std::string_view key) {
  return path.empty() ? std::string(key) : fmt::format("{}.{}", path, key);
}

}  // namespace

std::string name_of_path(std::string_view path) {
  std::string name = "mongodb";
  std::string_view rest = path;
  for (const auto& [start, shorter] : short_starts) {
    if (!path.starts_with(start) || (path.size() > start.size() && path[start.size()] != '.'))
      continue;
    name += '_';
    name += shorter;
    rest.remove_prefix(start.size());
    break;
  }
  bool is_new_word = true;
  for (const char c : rest) {
    if (std::isalnum(static_cast<unsigned char>(c)) == 0) {
      is_new_word = true;
      continue;
    }
    if (std::exchange(is_new_word, false)) name += '_';
    name += c;
  }
  return name;
}

void Naming::write(std::string_view name, const std::string& path, MetricKind kind,
                   const OwnedLabels& more, LabelView own, double value) {
  std::vector<LabelView> labels(labels_.begin(), labels_.end());
  labels.insert(labels.end(), more.begin(), more.end());
  if (!own.first.empty()) labels.push_back(own);
  out_.add(kind, name, path, labels, value);
}

void Naming::add_number(const std::string& parent, std::string_view key, double value,
                        const OwnedLabels& more) {
  if (is_computed(parent, key)) return;
  const std::string_view label = label_of(parent);
  const std::string path = label.empty() ? join(parent, key) : parent;
  const MetricKind kind = label.empty() ? kind_of(key) : MetricKind::untyped;
  write(name_of_path(path), path, kind, more, {label, key}, value);
  if (!with_older_names_) return;
  for (const OlderName& older : older_names)
    if (older.path == path)
      write(older.name, path, kind, more, {older.label, older_value(key)}, value);
}

// Items with a name are told apart by it, as the members of a replica set are. Of the others only
// the first one counts, since their series would be the same.
void Naming::add_items(const Document& array, const std::string& path, const OwnedLabels& more) {
  bool has_nameless = false;
  for (const auto& [index, item] : array.members) {
    if (item.kind != Document::Kind::object) continue;
    OwnedLabels labels = more;
    for (const std::string_view key : {"host", "name"}) {
      if (item[key].kind != Document::Kind::text) continue;
      labels.emplace_back("member_idx", item[key].text);
      break;
    }
    if (labels.size() == more.size() && std::exchange(has_nameless, true)) continue;
    if (item["stateStr"]) labels.emplace_back("member_state", item["stateStr"].text);
    add(item, path, labels);
  }
}

void Naming::add(const Document& document, const std::string& path, const OwnedLabels& more) {
  for (const auto& [key, value] : document.members) {
    // Lists of buckets, which have no names.
    if (key == "histograms") continue;
    if (value.kind == Document::Kind::number) {
      add_number(path, key, value.number, more);
    } else if (value.kind == Document::Kind::object) {
      // A folder that has several mounts is listed once for each, with the same numbers.
      if (&document[key] == &value) add(value, join(path, key), more);
    } else if (value.kind == Document::Kind::array) {
      add_items(value, join(path, key), more);
    }
  }
}

}  // namespace alloy::prometheus::exporter_mongodb

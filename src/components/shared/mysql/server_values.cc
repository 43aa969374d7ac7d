#include "components/shared/mysql/server_values.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"
#include "text/go_strings.h"
#include "text/number_text.h"

namespace alloy::mysql {
namespace {

using enum MetricKind;

// Replaces characters that a metric's name can't contain with underscores.
std::string name_of(std::string_view text) {
  std::string result = to_lower(text);
  for (char& c : result)
    if (std::isalnum(static_cast<unsigned char>(c)) == 0) c = '_';
  return result;
}

// Status variables with a common prefix form one metric family, with the rest of the name as a
// label.
struct Group {
  std::string_view prefix;
  std::string_view family;
  std::string_view label;
  std::string_view help;
};

constexpr auto groups = std::to_array<Group>({
    {"com_", "commands_total", "command", "Total number of executed MySQL commands."},
    {"handler_", "handlers_total", "handler", "Total number of executed MySQL handlers."},
    {"connection_errors_", "connection_errors_total", "error",
     "Total number of MySQL connection errors."},
    {"innodb_rows_", "innodb_row_ops_total", "operation",
     "Total number of MySQL InnoDB row operations."},
    {"performance_schema_", "performance_schema_lost_total", "instrumentation",
     "Total number of MySQL instrumentations that could not be loaded or created due to memory "
     "constraints."},
});

constexpr std::string_view pages_prefix = "innodb_buffer_pool_pages_";

void add_buffer_pool(std::string_view state, double value, Metrics& out) {
  if (state == "total") return;  // The total is the sum of the other states.
  if (state == "data" || state == "free" || state == "misc" || state == "old") {
    out.gauge("mysql_global_status_buffer_pool_pages", "Innodb buffer pool pages by state.",
              {{"state", state}}, value);
  } else if (state == "dirty") {
    out.gauge("mysql_global_status_buffer_pool_dirty_pages", "Innodb buffer pool dirty pages.", {},
              value);
  } else {
    out.counter("mysql_global_status_buffer_pool_page_changes_total",
                "Innodb buffer pool page state changes.", {{"operation", state}}, value);
  }
}

// Adds Galera's replication latencies from a text such as "0.1/0.2/0.3/0.1/5".
void add_latencies(std::string_view text, Metrics& out) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 5> parts = {
      {{"min_seconds", "PXC/Galera group communication latency. Min value."},
       {"avg_seconds", "PXC/Galera group communication latency. Avg value."},
       {"max_seconds", "PXC/Galera group communication latency. Max value."},
       {"stdev", "PXC/Galera group communication latency. Standard Deviation."},
       {"sample_size", "PXC/Galera group communication latency. Sample Size."}}};
  const auto values = split(text, '/');
  if (values.size() != parts.size()) return;
  for (size_t i = 0; i < parts.size(); ++i)
    if (const auto value = parse_double(values[i]))
      out.gauge(fmt::format("mysql_galera_evs_repl_latency_{}", parts[i].first), parts[i].second,
                {}, *value);
}

// Returns the size in bytes from Galera options such as "…; gcache.size = 128M; …".
std::optional<double> find_cache_size(std::string_view options) {
  constexpr std::string_view name = "gcache.size = ";
  const size_t start = options.find(name);
  if (start == options.npos) return std::nullopt;
  std::string_view text = options.substr(start + name.size());
  text = text.substr(0, text.find(';'));
  double factor = 1;
  if (text.ends_with('M')) factor = 1024.0 * 1024;
  if (text.ends_with('G')) factor = 1024.0 * 1024 * 1024;
  const auto number = parse_double(trim(text, " MG"));
  return number ? std::optional<double>(*number * factor) : std::nullopt;
}

using Texts = std::map<std::string, std::string_view, std::less<>>;

// Tells whether a status or variable is also needed as text.
bool is_text(std::string_view name) {
  return name.starts_with("wsrep_") || name.starts_with("version") || name == "innodb_version" ||
         name == "tx_isolation" || name == "transaction_isolation";
}

std::string_view get(const Texts& texts, std::string_view name) {
  const auto found = texts.find(name);
  return found == texts.end() ? std::string_view() : found->second;
}

// Adds the last transaction of each domain and server from a GTID list such as "0-1-23,1-2-5".
void add_positions(std::string_view column, std::string_view text, LabelViews labels,
                   Metrics& out) {
  for (const std::string_view position : split(text, ',')) {
    const auto parts = split(trim(position), '-');
    const auto number = parts.size() == 3 ? parse_double(parts[2]) : std::nullopt;
    if (!number) continue;
    std::vector<LabelView> all(labels.begin(), labels.end());
    all.emplace_back("domain_id", parts[0]);
    all.emplace_back("server_id", parts[1]);
    out.add(gauge, fmt::format("mysql_slave_status_{}", to_lower(column)),
            fmt::format("{} metric from SHOW SLAVE STATUS.", column), all, *number);
  }
}

}  // namespace

std::optional<double> read_status(std::string_view text) {
  if (const auto number = parse_double(text)) return number;
  const std::string word = to_lower(text);
  for (const std::string_view yes : {"yes", "on", "primary"})
    if (word == yes) return 1;
  for (const std::string_view no :
       {"no", "off", "disabled", "connecting", "non-primary", "disconnected"})
    if (word == no) return 0;
  static const TimeLayout layouts[] = {TimeLayout("Jan _2 15:04:05 2006 MST"),
                                       TimeLayout("2006-01-02 15:04:05")};
  for (const TimeLayout& layout : layouts)
    if (const auto time = layout.parse(text)) return static_cast<double>(time->seconds);
  return std::nullopt;
}

void add_status(const sql::Rows& rows, Metrics& out) {
  Texts texts;
  for (size_t row = 0; row < rows.size(); ++row) {
    const std::string name = name_of(rows.text(row, 0));
    const std::string_view text = rows.text(row, 1);
    if (is_text(name)) texts.emplace(name, text);
    const auto value = read_status(text);
    if (!value) continue;
    if (name.starts_with(pages_prefix)) {
      add_buffer_pool(std::string_view(name).substr(pages_prefix.size()), *value, out);
      continue;
    }
    const auto group =
        std::ranges::find_if(groups, [&](const Group& g) { return name.starts_with(g.prefix); });
    if (group == groups.end()) {
      out.untyped("mysql_global_status_" + name, "Generic metric from SHOW GLOBAL STATUS.", {},
                  *value);
    } else {
      out.counter(fmt::format("mysql_global_status_{}", group->family), group->help,
                  {{group->label, std::string_view(name).substr(group->prefix.size())}}, *value);
    }
  }
  if (!get(texts, "wsrep_local_state_uuid").empty())
    out.gauge("mysql_galera_status_info", "PXC/Galera status information.",
              {{"wsrep_local_state_uuid", get(texts, "wsrep_local_state_uuid")},
               {"wsrep_cluster_state_uuid", get(texts, "wsrep_cluster_state_uuid")},
               {"wsrep_provider_version", get(texts, "wsrep_provider_version")}},
              1);
  add_latencies(get(texts, "wsrep_evs_repl_latency"), out);
}

void add_variables(const sql::Rows& rows, Metrics& out) {
  Texts texts;
  for (size_t row = 0; row < rows.size(); ++row) {
    const std::string name = name_of(rows.text(row, 0));
    const std::string_view text = rows.text(row, 1);
    if (is_text(name)) texts.emplace(name, text);
    if (const auto value = read_status(text))
      out.gauge("mysql_global_variables_" + name,
                "Generic gauge metric from SHOW GLOBAL VARIABLES.", {}, *value);
  }
  out.gauge("mysql_version_info", "MySQL version and distribution.",
            {{"innodb_version", get(texts, "innodb_version")},
             {"version", get(texts, "version")},
             {"version_comment", get(texts, "version_comment")}},
            1);
  std::string_view level = get(texts, "transaction_isolation");
  if (level.empty()) level = get(texts, "tx_isolation");
  if (!level.empty())
    out.gauge("mysql_transaction_isolation", "MySQL transaction isolation.", {{"level", level}}, 1);
  if (!get(texts, "wsrep_cluster_name").empty())
    out.gauge("mysql_galera_variables_info", "PXC/Galera variables information.",
              {{"wsrep_cluster_name", get(texts, "wsrep_cluster_name")}}, 1);
  if (const std::string_view options = get(texts, "wsrep_provider_options"); !options.empty())
    out.gauge("mysql_galera_gcache_size_bytes", "PXC/Galera gcache size.", {},
              find_cache_size(options).value_or(0));
}

void add_replica_status(const sql::Rows& rows, Metrics& out) {
  for (size_t row = 0; row < rows.size(); ++row) {
    const auto either = [&](std::string_view now, std::string_view before) {
      const std::string_view text = rows.text(row, now);
      return text.empty() ? rows.text(row, before) : text;
    };
    const LabelView labels[] = {{"channel_name", rows.text(row, "Channel_Name")},
                                {"connection_name", rows.text(row, "Connection_name")},
                                {"master_host", either("Source_Host", "Master_Host")},
                                {"master_uuid", either("Source_UUID", "Master_UUID")}};
    for (size_t i = 0; i < rows.columns().size(); ++i) {
      const std::string& column = rows.columns()[i];
      if (column == "Gtid_IO_Pos" || column == "Gtid_Slave_Pos") {
        add_positions(column, rows.text(row, i), labels, out);
      } else if (const auto value = read_status(rows.text(row, i))) {
        out.add(untyped, "mysql_slave_status_" + to_lower(column),
                "Generic metric from SHOW SLAVE STATUS.", labels, *value);
      }
    }
  }
}

void add_innodb_metrics(const sql::Rows& rows, Metrics& out) {
  constexpr std::string_view prefix = "mysql_info_schema_innodb_metrics_";
  for (size_t row = 0; row < rows.size(); ++row) {
    const std::string_view subsystem = rows.text(row, "subsystem");
    const std::string_view name = rows.text(row, "name");
    const std::string_view type = rows.text(row, "type");
    const auto value = rows.number(row, "count");
    if (!value) continue;
    const auto family = [&](std::string_view rest) { return fmt::format("{}{}", prefix, rest); };
    const auto rest_of = [&](std::string_view start) { return name.substr(start.size()); };
    if (subsystem == "buffer_page_io" && name.starts_with("buffer_page_read_")) {
      out.counter(family("buffer_page_read_total"), "Total number of buffer pages read total.",
                  {{"type", rest_of("buffer_page_read_")}}, *value);
    } else if (subsystem == "buffer_page_io" && name.starts_with("buffer_page_written_")) {
      out.counter(family("buffer_page_written_total"),
                  "Total number of buffer pages written total.",
                  {{"type", rest_of("buffer_page_written_")}}, *value);
    } else if (subsystem == "buffer" && name == "buffer_pool_pages_dirty") {
      out.gauge(family("buffer_pool_dirty_pages"),
                "Total number of dirty pages in the buffer pool.", {}, *value);
    } else if (subsystem == "buffer" && name.starts_with("buffer_pool_pages_")) {
      if (name == "buffer_pool_pages_total") continue;  // The total is the sum of the other states.
      out.gauge(family("buffer_pool_pages"), "Total number of buffer pool pages by state.",
                {{"state", rest_of("buffer_pool_pages_")}}, *value);
    } else {
      const bool counts = (type == "counter" || type == "status_counter") && *value >= 0;
      out.add(counts ? counter : gauge,
              family(fmt::format("{}_{}{}", subsystem, name, counts ? "_total" : "")),
              rows.text(row, "comment"), {}, *value);
    }
  }
}

}  // namespace alloy::mysql

// Reports statements that have run, their waits, and which statements block others.
#include <algorithm>
#include <array>
#include <charconv>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "components/database_observability/mysql/collectors.h"
#include "components/database_observability/shared/statement_text.h"
#include "components/shared/counted_names.h"

namespace alloy::database_observability::mysql {
namespace {

double picoseconds_of(Duration duration) {
  return std::chrono::duration<double, std::pico>(duration).count();
}

// A value of the server's timer, which counts picoseconds in 64 bits and begins anew every 213
// days. A double would round it, so that the last statement would seem new again and again.
std::optional<uint64_t> timer_value(const sql::Rows& rows, size_t row, std::string_view column) {
  const std::string_view text = rows.text(row, column);
  uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || text.empty()) return std::nullopt;
  return value;
}

// Tells how much later one value of the timer is than another, in picoseconds.
int64_t later_by(uint64_t value, uint64_t than) { return static_cast<int64_t>(value - than); }

// The condition for statements that ended after `since` and, as the timer counts, up to `until`.
std::string ended_between(std::optional<uint64_t> since, uint64_t until) {
  if (!since) return fmt::format("s.timer_end <= {}", until);
  return fmt::format("(s.timer_end > {} {} s.timer_end <= {})", *since,
                     *since <= until ? "AND" : "OR", until);
}

// Maps a wait event to a class that means the same for all databases.
std::string_view class_of(std::string_view name) {
  constexpr std::array<std::string_view, 7> replication = {
      "Slave_",         "Replica_",        "Master_info", "Source_info",
      "Relay_log_info", "MYSQL_RELAY_LOG", "Mts_"};
  if (name.starts_with("wait/io/file/sql/relaylog")) return "Replication Wait";
  // For example, the event wait/synch/mutex/sql/Slave_jobs_lock.
  if (name.starts_with("wait/synch/")) {
    const auto parts = split(name, '/');
    const bool is_replication = parts.size() > 4 && parts[3] == "sql" &&
                                std::ranges::any_of(replication, [&](std::string_view start) {
                                  return std::string_view(parts[4]).starts_with(start);
                                });
    return is_replication ? "Replication Wait" : "Engine Wait";
  }
  if (name.starts_with("wait/io/file/") || name.starts_with("wait/io/table/")) return "IO Wait";
  if (name.starts_with("wait/io/socket/")) return "Network Wait";
  if (name.starts_with("wait/io/lock/") || name.starts_with("wait/lock/")) return "Lock Wait";
  return "Other Wait";
}

class QuerySamples final : public Collector {
 public:
  explicit QuerySamples(const Arguments& arguments) : arguments_(arguments) {}

  Result<> collect(Round& round) override;
  void add_metrics(Metrics& out) const override {
    for (const auto& [key, seconds] : waited_)
      out.counter("database_observability_wait_event_seconds_total",
                  "Total duration of wait events in seconds.",
                  {{"digest", key.first}, {"schema", key.second}}, seconds);
  }

 private:
  void add_sample(const sql::Rows& rows, size_t row, std::vector<Entry>& out) const;
  Result<> add_waits(Round& round, std::optional<uint64_t> since);
  // Returns the time at which the server's timer showed this value.
  WallTime time_of(std::optional<uint64_t> timer) const {
    return now_ + std::chrono::nanoseconds(later_by(timer.value_or(timer_now_), timer_now_) / 1000);
  }

  const Arguments arguments_;
  WallTime now_{};                // The server's time at the last collection.
  uint64_t timer_now_ = 0;        // The server's timer at the last collection.
  bool is_first_ = true;          // Statements from before the first collection are ignored.
  std::optional<uint64_t> last_;  // The end of the last statement, on the server's timer.
  using DigestAndSchema = std::pair<std::string, std::string>;
  // Statements with generated names bring ever new digests.
  CountedNames<DigestAndSchema> counted_{{"(others)", "(others)"}, 10'000};
  std::map<DigestAndSchema, double> waited_;
};

Result<> QuerySamples::collect(Round& round) {
  TRY(const sql::Rows clock,
      round.connection.query("SELECT UNIX_TIMESTAMP(NOW(6)) AS now, variable_value AS uptime FROM "
                             "performance_schema.global_status WHERE variable_name = 'Uptime'"));
  if (clock.empty()) return fail("the server doesn't tell how long it has run");
  now_ = WallTime(std::chrono::duration_cast<std::chrono::nanoseconds>(
      std::chrono::duration<double>(clock.number(0, "now").value_or(0))));
  timer_now_ = timer_value(clock, 0, "uptime").value_or(0) * 1'000'000'000'000;
  // The timer wraps around, so statements count as new within half its range after the last one.
  const std::string is_new =
      last_ ? "AND " + ended_between(last_, *last_ + std::numeric_limits<int64_t>::max()) : "";
  TRY(const sql::Rows rows,
      round.connection.query(fmt::format(
          "SELECT s.*, t.processlist_user AS client_user, t.processlist_host AS client_host FROM "
          "performance_schema.events_statements_history s JOIN performance_schema.threads t ON "
          "t.thread_id = s.thread_id WHERE s.digest IS NOT NULL AND s.end_event_id IS NOT NULL AND "
          "s.current_schema NOT IN ({}) {} AND t.processlist_id <> CONNECTION_ID() "
          "ORDER BY s.timer_end",
          excluded_schemas(arguments_), is_new)));
  const bool is_first = std::exchange(is_first_, false);
  const std::optional<uint64_t> since = last_;
  for (size_t row = 0; row < rows.size(); ++row) {
    const auto end = timer_value(rows, row, "TIMER_END");
    if (end && (!last_ || later_by(*end, *last_) > 0)) last_ = end;
    const double took = rows.number(row, "TIMER_WAIT").value_or(0);
    if (is_first || took < picoseconds_of(arguments_.query_samples.sample_min_duration)) continue;
    add_sample(rows, row, round.out);
  }
  return is_first || last_ == since ? Result<>() : add_waits(round, since);
}

void QuerySamples::add_sample(const sql::Rows& rows, size_t row, std::vector<Entry>& out) const {
  const auto count = [&](std::string_view column) {
    const std::string_view text = rows.text(row, column);
    return text.empty() ? std::string("0") : std::string(text);
  };
  const std::string_view statement = rows.text(row, "SQL_TEXT");
  const std::string took = milliseconds_text(rows.number(row, "TIMER_WAIT").value_or(0));
  Entry entry("query_sample");
  entry.add("schema", rows.text(row, "CURRENT_SCHEMA"))
      .add("user", rows.text(row, "client_user"))
      .add("client_host", rows.text(row, "client_host"))
      .add("thread_id", rows.text(row, "THREAD_ID"))
      .add("event_id", rows.text(row, "EVENT_ID"))
      .add("end_event_id", rows.text(row, "END_EVENT_ID"))
      .add("digest", rows.text(row, "DIGEST"))
      .add("rows_examined", count("ROWS_EXAMINED"))
      .add("rows_sent", count("ROWS_SENT"))
      .add("rows_affected", count("ROWS_AFFECTED"))
      .add("errors", count("ERRORS"))
      .add("mysql_errno", count("MYSQL_ERRNO"))
      .add("returned_sqlstate", rows.text(row, "RETURNED_SQLSTATE"))
      .add("max_controlled_memory", count("MAX_CONTROLLED_MEMORY") + "b")
      .add("max_total_memory", count("MAX_TOTAL_MEMORY") + "b")
      .add("cpu_time", milliseconds_text(rows.number(row, "CPU_TIME").value_or(0)))
      .add("elapsed_time", took)
      .add("elapsed_time_ms", took);
  if (const auto trace = traceparent_of(statement)) entry.add("traceparent", *trace);
  if (arguments_.query_samples.disable_query_redaction) {
    entry.add("sql_text", statement);
    if (const std::string_view text = rows.text(row, "MESSAGE_TEXT"); !text.empty())
      entry.add("message_text", text);
  }
  out.push_back(entry.at(time_of(timer_value(rows, row, "TIMER_START"))));
}

Result<> QuerySamples::add_waits(Round& round, std::optional<uint64_t> since) {
  const bool is_classified = arguments_.query_samples.enable_pre_classified_wait_events;
  TRY(const sql::Rows rows,
      round.connection.query(fmt::format(
          "SELECT s.current_schema AS s_schema, s.digest AS s_digest, s.timer_start AS s_start, "
          "t.processlist_user AS client_user, t.processlist_host AS client_host, w.thread_id AS "
          "w_thread, s.event_id AS s_event, w.event_id AS w_event, w.end_event_id AS w_end, "
          "w.event_name AS w_name, w.object_name AS w_object, w.object_type AS w_type, "
          "w.timer_wait AS w_wait FROM performance_schema.events_waits_history w JOIN "
          "performance_schema.events_statements_history s ON s.thread_id = w.thread_id AND "
          "w.event_id > s.event_id AND w.event_id <= s.end_event_id JOIN "
          "performance_schema.threads t ON t.thread_id = w.thread_id WHERE s.digest IS NOT NULL "
          "AND {} AND s.current_schema NOT IN ({}) AND "
          "t.processlist_id <> CONNECTION_ID() AND w.timer_wait >= {:.0f}",
          ended_between(since, *last_), excluded_schemas(arguments_),
          picoseconds_of(arguments_.query_samples.wait_event_min_duration))));
  for (size_t row = 0; row < rows.size(); ++row) {
    const auto text = [&](std::string_view column) { return rows.text(row, column); };
    const double took = rows.number(row, "w_wait").value_or(0);
    Entry entry(is_classified ? "wait_event_v2" : "wait_event");
    entry.add("schema", text("s_schema"))
        .add("user", text("client_user"))
        .add("client_host", text("client_host"))
        .add("thread_id", text("w_thread"))
        .add("digest", text("s_digest"))
        .add("event_id", text("s_event"))
        .add("wait_event_id", text("w_event"))
        .add("wait_end_event_id", text("w_end"))
        .add("wait_event_name", text("w_name"));
    if (is_classified) {
      entry.add("wait_event_type", class_of(text("w_name")));
      waited_[counted_.of(DigestAndSchema(text("s_digest"), text("s_schema")))] += took / 1e12;
    }
    entry.add("wait_object_name", text("w_object"))
        .add("wait_object_type", text("w_type"))
        .add("wait_time", milliseconds_text(took));
    round.out.push_back(entry.at(time_of(timer_value(rows, row, "s_start"))));
  }
  return {};
}

class Locks final : public Collector {
 public:
  explicit Locks(const Arguments& arguments) : threshold_(arguments.locks.threshold) {}

  Result<> collect(Round& round) override {
    // A blocked statement's run time approximates its wait, since it did little before it blocked.
    TRY(const sql::Rows rows,
        round.connection.query(fmt::format(
            "SELECT w.digest AS waiting_digest, w.digest_text AS waiting_digest_text, b.digest AS "
            "blocking_digest, b.digest_text AS blocking_digest_text, w.timer_wait AS waiting_timer,"
            " w.lock_time AS waiting_lock, b.timer_wait AS blocking_timer, b.lock_time AS "
            "blocking_lock FROM performance_schema.data_lock_waits l JOIN "
            "performance_schema.events_statements_current w ON w.thread_id = "
            "l.requesting_thread_id JOIN performance_schema.events_statements_current b ON "
            "b.thread_id = l.blocking_thread_id WHERE w.end_event_id IS NULL AND b.end_event_id IS "
            "NULL AND w.timer_wait >= {:.0f}",
            picoseconds_of(threshold_))));
    for (size_t row = 0; row < rows.size(); ++row) {
      Entry entry("query_data_locks");
      for (const char* column :
           {"waiting_digest", "waiting_digest_text", "blocking_digest", "blocking_digest_text"})
        entry.add(column, rows.text(row, column));
      const auto time = [&](std::string_view name, std::string_view column) {
        entry.add(name, milliseconds_text(rows.number(row, column).value_or(0)));
      };
      time("waiting_timer_wait", "waiting_timer");
      time("waiting_lock_time", "waiting_lock");
      time("blocking_timer_wait", "blocking_timer");
      time("blocking_lock_time", "blocking_lock");
      round.out.push_back(std::move(entry));
    }
    return {};
  }

 private:
  const Duration threshold_;
};

}  // namespace

std::unique_ptr<Collector> make_query_samples(const Arguments& arguments) {
  return std::make_unique<QuerySamples>(arguments);
}
std::unique_ptr<Collector> make_locks(const Arguments& arguments) {
  return std::make_unique<Locks>(arguments);
}

}  // namespace alloy::database_observability::mysql

// Samples the statements that are running, and the events that they wait for.
#include <algorithm>
#include <array>
#include <cmath>

#include <fmt/format.h>

#include "components/database_observability/postgres/collectors.h"
#include "components/database_observability/shared/statement_text.h"

namespace alloy::database_observability::postgres {
namespace {

// The state of a session at one moment.
struct Sight {
  std::string database, process, leader, user, application, client, kind, state, xid, xmin;
  std::string wait_type, wait, blockers, query_id, query;
  double now = 0, transaction = 0, started = 0, changed = 0;  // Unix seconds, or 0 if unset.

  bool is_running() const { return state != "idle" && state != "idle in transaction (aborted)"; }
  std::string statement() const { return fmt::format("{} {}", process, started); }
};

struct Wait {
  std::string type, event, blockers, state;
  double started = 0, seen = 0;
};

struct Running {
  Sight sight;       // The last sample taken while the statement ran.
  double ended = 0;  // The end time, or 0 if it is unknown.
  std::vector<Wait> waits;
  bool is_waiting = false;  // The last of the waits is still going on.
  std::string working_time;
};

std::string duration_text(double seconds) {
  return format_duration(std::chrono::duration_cast<Duration>(
      std::chrono::microseconds(std::llround(std::max(seconds, 0.0) * 1e6))));
}

WallTime time_of(double seconds) {
  return WallTime(
      std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::duration<double>(seconds)));
}

// Maps a wait event to a class that means the same for all databases.
std::string_view class_of(std::string_view type, std::string_view event) {
  constexpr std::array<std::string_view, 11> replication = {
      "SyncRep",      "WalSender",       "WalReceiver",      "Recovery",
      "LogicalApply", "LogicalLauncher", "LogicalSync",      "LogicalParallelApply",
      "LogicalRep",   "ReplicationSlot", "ReplicationOrigin"};
  if (std::ranges::any_of(replication,
                          [&](std::string_view start) { return event.starts_with(start); }))
    return "Replication Wait";
  if (type == "IO") return "IO Wait";
  if (type == "Lock") return "Lock Wait";
  if (type == "LWLock" || type == "BufferPin" || type == "IPC") return "Engine Wait";
  if (type == "Client") return "Network Wait";
  return "Other Wait";
}

class QuerySamples final : public Collector {
 public:
  explicit QuerySamples(const Arguments& arguments) : arguments_(arguments) {
    if (const auto own = arguments.query_samples.exclude_current_user)
      arguments_.exclude_current_user = *own;
  }

  Result<> collect(Round& round) override;

 private:
  Result<std::vector<Sight>> look(sql::Connection& connection) const;
  void finish(const Running& running, std::vector<Entry>& out) const;

  Arguments arguments_;
  std::map<std::string, Running> running_;  // The key is the process and its start time.
  double last_look_ = 0;
};

Result<std::vector<Sight>> QuerySamples::look(sql::Connection& connection) const {
  TRY(const sql::Rows rows,
      connection.query(fmt::format(
          "SELECT d.datname, s.pid, s.leader_pid, s.usename, s.application_name, "
          "coalesce(host(s.client_addr) || ':' || s.client_port, '') AS client, s.backend_type, "
          "s.state, coalesce(s.backend_xid::text, '0') AS xid, "
          "coalesce(s.backend_xmin::text, '0') AS xmin, s.wait_event_type, s.wait_event, "
          "pg_blocking_pids(s.pid) AS blockers, s.query_id, s.query, "
          "extract(epoch FROM clock_timestamp()) AS now, "
          "extract(epoch FROM s.xact_start) AS transaction, "
          "extract(epoch FROM s.query_start) AS started, "
          "extract(epoch FROM s.state_change) AS changed "
          "FROM pg_stat_activity s JOIN pg_database d ON d.oid = s.datid "
          "WHERE s.pid <> pg_backend_pid() AND (s.backend_type <> 'client backend' OR "
          "(trim(s.query) <> '' AND s.query_id <> 0)) AND "
          "coalesce(s.query, '') <> '<insufficient privilege>' {}",
          exclusions(arguments_, "d.datname", "s.usename"))));
  std::vector<Sight> sights;
  for (size_t row = 0; row < rows.size(); ++row) {
    const auto text = [&](std::string_view column) { return std::string(rows.text(row, column)); };
    const auto number = [&](std::string_view column) {
      return rows.number(row, column).value_or(0);
    };
    sights.push_back({.database = text("datname"),
                      .process = text("pid"),
                      .leader = text("leader_pid"),
                      .user = text("usename"),
                      .application = text("application_name"),
                      .client = text("client"),
                      .kind = text("backend_type"),
                      .state = text("state"),
                      .xid = text("xid"),
                      .xmin = text("xmin"),
                      .wait_type = text("wait_event_type"),
                      .wait = text("wait_event"),
                      .blockers = text("blockers"),
                      .query_id = text("query_id"),
                      .query = text("query"),
                      .now = number("now"),
                      .transaction = number("transaction"),
                      .started = number("started"),
                      .changed = number("changed")});
  }
  return sights;
}

void QuerySamples::finish(const Running& running, std::vector<Entry>& out) const {
  const Sight& sight = running.sight;
  const double end = running.ended != 0 ? running.ended : sight.now;
  const auto since = [&](double start) { return start == 0 ? "" : duration_text(end - start); };
  const WallTime time = time_of(sight.started != 0 ? sight.started : end);
  Entry sample("query_sample");
  sample.add("datname", sight.database)
      .add("pid", sight.process)
      .add("leader_pid", sight.leader)
      .add("user", sight.user)
      .add("app", sight.application)
      .add("client", sight.client)
      .add("backend_type", sight.kind)
      .add("state", sight.state)
      .add("xid", sight.xid)
      .add("xmin", sight.xmin)
      .add("xact_time", since(sight.transaction))
      .add("query_time", since(sight.started))
      .add("queryid", sight.query_id);
  if (!running.working_time.empty()) sample.add("cpu_time", running.working_time);
  if (arguments_.query_samples.disable_query_redaction) sample.add("query", sight.query);
  if (const auto trace = traceparent_of(sight.query)) sample.add_escaped("traceparent", *trace);
  out.push_back(sample.at(time));

  const bool is_classified = arguments_.query_samples.enable_pre_classified_wait_events;
  for (const Wait& wait : running.waits) {
    std::string blockers = "[";
    for (const char c : wait.blockers)
      if (c != '{' && c != '}') blockers += c == ',' ? ' ' : c;
    Entry entry(is_classified ? "wait_event_v2" : "wait_event");
    entry.add("datname", sight.database)
        .add("pid", sight.process)
        .add("leader_pid", sight.leader)
        .add("user", sight.user)
        .add("backend_type", sight.kind)
        .add("state", wait.state)
        .add("xid", sight.xid)
        .add("xmin", sight.xmin)
        .add("wait_time", duration_text(wait.seen - wait.started))
        .add("wait_event_type", is_classified ? class_of(wait.type, wait.event) : wait.type)
        .add("wait_event", wait.event)
        .add("wait_event_name", fmt::format("{}:{}", wait.type, wait.event))
        .add("blocked_by_pids", blockers + "]")
        .add("queryid", sight.query_id);
    out.push_back(entry.at(time));
  }
}

// Updates a statement's time of active work and its current wait from a new sample.
void follow(Running& running, const Sight& sight) {
  const double before = running.sight.now;  // The previous sample's time; 0 for a new statement.
  running.sight = sight;
  if (sight.wait.empty() || sight.wait_type.empty()) {
    running.is_waiting = false;
    if (sight.state == "active") running.working_time = duration_text(sight.now - sight.changed);
    return;
  }
  const bool goes_on = running.is_waiting && running.waits.back().event == sight.wait &&
                       running.waits.back().type == sight.wait_type &&
                       running.waits.back().blockers == sight.blockers;
  if (!goes_on)
    running.waits.push_back({.type = sight.wait_type,
                             .event = sight.wait,
                             .blockers = sight.blockers,
                             .started = std::max(sight.changed, before)});
  running.is_waiting = true;
  running.waits.back().state = sight.state;
  running.waits.back().seen = sight.now;
}

// A statement is reported once it has ended: its session is idle, runs another statement, or is
// gone.
Result<> QuerySamples::collect(Round& round) {
  TRY(const std::vector<Sight> sights, look(round.connection));
  std::map<std::string, Running> before = std::move(running_);
  running_.clear();
  double now = last_look_;
  for (const Sight& sight : sights) {
    now = sight.now;
    const std::string key = sight.statement();
    Running running;
    const auto known = before.find(key);
    const bool is_known = known != before.end();
    if (is_known) {
      running = std::move(known->second);
      before.erase(known);
    }
    if (sight.is_running()) {
      follow(running, sight);
      running_.emplace(key, std::move(running));
    } else if (is_known || sight.changed > last_look_) {  // Older statements were reported.
      if (!is_known) running.sight = sight;
      running.sight.state = sight.state;
      running.ended = sight.changed;
      finish(running, round.out);
    }
  }
  for (const auto& [key, running] : before) finish(running, round.out);
  last_look_ = now;
  return {};
}

}  // namespace

std::unique_ptr<Collector> make_query_samples(const Arguments& arguments) {
  return std::make_unique<QuerySamples>(arguments);
}

}  // namespace alloy::database_observability::postgres

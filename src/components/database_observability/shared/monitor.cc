#include "components/database_observability/shared/monitor.h"

#include <algorithm>
#include <atomic>

#include <fmt/format.h>

#include "base/executor.h"
#include "signals/log_batch_builder.h"

namespace alloy::database_observability {
namespace {

constexpr Duration reconnect_interval = 30s;
constexpr Duration ownership_interval = 5s;
constexpr Duration round_time_max = 30s;    // All collectors of a round share this time.
constexpr Duration delivery_timeout = 30s;  // The longest wait for receivers that take nothing.
constexpr Duration pause = 1s;
constexpr Duration shortest_interval = 100ms;  // A collect_interval of 0 would load the database.

std::string or_unknown(const std::string& text) { return text.empty() ? "unknown" : text; }

// An error that repeats means that the connection is gone.
bool is_alive(sql::Connection& connection) { return connection.query("SELECT 1").has_value(); }

}  // namespace

Task<> Monitor::run(std::shared_ptr<Monitor> self, OnServer on_server, StopToken stop) {
  while (!stop.stop_requested()) {
    if (!self->is_ours()) {
      co_await sleep_for(ownership_interval, stop);
      continue;
    }
    co_await self->watch(on_server, stop);
    {
      const MutexLock lock(self->mutex_);
      self->metrics_.reset();
    }
    co_await sleep_for(reconnect_interval, stop);
  }
}

Monitor::Findings Monitor::run_due(sql::Connection& connection, const Server& server,
                                   std::vector<PlannedCollector>& collectors,
                                   const sql::Limits& limits) {
  Findings findings;
  connection.set_limits(limits);
  Round round{
      .connection = connection,
      .server = server,
      .connect = [&](const std::string& database) { return engine_.connect(database, limits); },
      .out = findings.entries};
  bool all_worked = true;
  for (PlannedCollector& planned : collectors) {
    if (planned.next > real_clock().steady()) continue;
    const auto done = planned.collector->collect(round);
    problems_.note("collector " + planned.name, done);
    all_worked &= done.has_value();
    planned.next = real_clock().steady() + std::max(planned.interval, shortest_interval);
  }
  dropped_.add(static_cast<double>(round.dropped_entries));
  for (const PlannedCollector& planned : collectors)
    planned.collector->add_metrics(findings.metrics);
  findings.metrics.gauge("database_observability_connection_info",
                         "Information about the connection",
                         {{"db_instance_identifier", or_unknown(place_.instance)},
                          {"engine", engine_.name},
                          {"engine_version", server.version},
                          {"provider_account", or_unknown(place_.account)},
                          {"provider_name", or_unknown(place_.provider)},
                          {"provider_region", or_unknown(place_.region)}},
                         1);
  if (!all_worked && !is_alive(connection)) findings.connection = fail("the connection is lost");
  return findings;
}

Task<> Monitor::watch(OnServer on_server, StopToken stop) {
  const auto limits = [&] {
    return sql::Limits{.deadline = real_clock().steady() + round_time_max, .stop = stop};
  };
  Server server;
  auto connected = co_await run_on_own_thread([&]() -> Result<std::unique_ptr<sql::Connection>> {
    TRY(auto connection, engine_.connect("", limits()));
    TRY(server, engine_.identify(*connection));
    return connection;
  });
  if (!connected) {
    const std::string problem = "failed to connect: " + connected.error().message();
    problems_.note("connection", fail(problem));
    on_server(nullptr, problem);
    co_return;
  }
  problems_.note("connection", {});
  on_server(&server, "");
  std::vector<PlannedCollector> collectors = engine_.plan();
  while (!stop.stop_requested()) {
    auto found = co_await run_on_own_thread(
        [&]() -> Result<Findings> { return run_due(**connected, server, collectors, limits()); });
    if (!found) {
      on_server(nullptr, found.error().message());
      co_return;
    }
    Findings findings = *std::move(found);
    {
      const MutexLock lock(mutex_);
      metrics_ = std::move(findings.metrics);
    }
    co_await hand_on(std::move(findings.entries), &server, stop);
    if (!findings.connection || !is_ours()) {
      on_server(nullptr, findings.connection ? "another node watches it"
                                             : findings.connection.error().message());
      co_return;
    }
    const auto next = std::ranges::min_element(collectors, {}, &PlannedCollector::next)->next;
    co_await real_clock().sleep_until(next, stop);
  }
}

Task<> Monitor::hand_on(std::vector<Entry> entries, const Server* server, StopToken stop) {
  if (entries.empty()) co_return;
  const auto now = real_clock().wall();
  LogBatchBuilder builder;
  for (const Entry& entry : entries) {
    const Label labels[] = {{"instance", engine_.instance},
                            {"job", "integrations/db-o11y"},
                            {"op", entry.op()},
                            {"server_id", server->id}};
    builder.entries().push_back(
        {.labels = builder.hold(store_.intern(labels)),
         .timestamp_ns = entry.time().value_or(now).time_since_epoch().count(),
         .line = entry.line()});
  }
  // Entries that are lost later aren't sent again. They count as dropped once, whatever the cause.
  const auto count_as_dropped = [monitor = weak_from_this(), count = entries.size(),
                                 is_counted = std::make_shared<std::atomic<bool>>(false)] {
    const auto self = monitor.lock();
    if (self && !is_counted->exchange(true)) self->dropped_.add(static_cast<double>(count));
  };
  // With a delivery, a retry skips the receivers that have already taken the batch.
  const LogBatch batch =
      builder.batch(Delivery::create([count_as_dropped](Delivery::Outcome outcome) {
        if (outcome == Delivery::Outcome::failed) count_as_dropped();
      }));
  const SteadyTime end = real_clock().steady() + delivery_timeout;
  while (true) {
    const auto taken = receivers_->receive(batch);
    if (taken) co_return;
    if (real_clock().steady() >= end || stop.stop_requested()) {
      count_as_dropped();
      logger_.warn("dropped entries that nobody took",
                   {{"entries", entries.size()}, {"err", taken.error()}});
      co_return;
    }
    co_await sleep_for(pause, stop);
  }
}

Task<Result<>> Monitor::collect(Scrape scrape, Metrics* out) {
  {
    const MutexLock lock(mutex_);
    if (!metrics_) co_return Result<>();
    out->add(*metrics_);
  }
  if (exporter_) co_return co_await exporter_->collect(std::move(scrape), out);
  co_return Result<>();
}

}  // namespace alloy::database_observability

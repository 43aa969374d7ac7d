// otelcol.receiver.hostmetrics measures the machine, with OpenTelemetry's names.
#include <algorithm>
#include <cstdlib>

#include "components/otelcol/receiver/hostmetrics/catalogs.h"
#include "components/otelcol/receiver/hostmetrics/host.h"

namespace alloy::otelcol::receiver_hostmetrics {
namespace {

// Before the Collector had root_path, containers named the host's /proc in a variable.
kernel::Paths paths_of(const Arguments& arguments) {
  const char* named = std::getenv("HOST_PROC");
  const bool is_named = named != nullptr && *named != '\0';
  return {.proc = is_named ? named : kernel::Paths::join(arguments.root_path, "proc"),
          .root = arguments.root_path};
}

class HostScraper {
 public:
  using Arguments = receiver_hostmetrics::Arguments;
  static constexpr std::string_view type = "host_metrics";
  static constexpr bool has_shares = true;  // Points and failures are counted per scraper.

  static Result<> check(const Arguments& arguments) {
    const std::string proc = paths_of(arguments).proc;
    if (kernel::is_directory(proc)) return {};
    return fail("invalid root_path or HOST_PROC: there is no folder " + proc, ErrorKind::invalid);
  }

  HostScraper(const Options& options, const Arguments& arguments)
      : options_(options),
        scrapers_(arguments.scrapers),
        paths_(paths_of(arguments)),
        identity_(identity_of(options)) {}

  Task<Scraped> scrape(StopToken stop) {
    const WallTime now = options_.clock.wall();
    co_return co_await run_blocking(options_.executor.blocking(),
                                    [this, stop, now] { return measure(stop, now); });
  }

 private:
  // A scraper that fails doesn't keep the others from reporting.
  Scraped measure(const StopToken& stop, WallTime now) {
    const auto stat = NamedNumbers::read(paths_.in_proc("stat"));
    if (!stat) return {.problem = stat.error().message(), .failures = 1};
    const WallTime boot(
        std::chrono::seconds(static_cast<int64_t>(std::clamp(stat->at("btime"), 0.0, 4e9))));
    if (!first_boot_) first_boot_ = boot;
    const Host host{paths_, *stat, {identity_.version, *first_boot_, now}, now - boot};
    Scraped scraped;
    using Builder = SwitchedMetricsBuilder;
    const auto run = [&](const MetricCatalog& catalog, const Switches& switches,
                         const std::function<Result<>(Builder&)>& scraper) {
      Builder builder(catalog, switches, host.origin);
      const Result<> outcome =
          stop.stop_requested() ? fail("context deadline exceeded") : scraper(builder);
      scraped.note(catalog.owner(), outcome);
      const otlp::Part part = builder.build();
      const std::string_view name = catalog.owner().substr(0, catalog.owner().rfind("scraper"));
      scraped.shares.push_back({name, part.items, outcome ? 0U : 1U});
      scraped.metrics.encoded += part.encoded;
      scraped.metrics.items += part.items;
    };
    const Scrapers& s = scrapers_;
    if (s.cpu)
      run(cpu_catalog, *s.cpu, [&](Builder& out) { return scrape_cpu(host, cpu_times_, out); });
    if (s.load) run(load_catalog, s.load->switches, std::bind_front(scrape_load, host, *s.load));
    if (s.memory) run(memory_catalog, *s.memory, std::bind_front(scrape_memory, host));
    if (s.paging) run(paging_catalog, *s.paging, std::bind_front(scrape_paging, host));
    if (s.disk) run(disk_catalog, s.disk->switches, std::bind_front(scrape_disks, host, *s.disk));
    if (s.network)
      run(network_catalog, s.network->switches, std::bind_front(scrape_network, host, *s.network));
    if (s.nfs) run(nfs_catalog, *s.nfs, std::bind_front(scrape_nfs, host));
    if (s.processes)
      run(processes_catalog, *s.processes, std::bind_front(scrape_process_counts, host));
    if (s.system) {
      run(system_catalog, *s.system, [&](Builder& out) -> Result<> {
        out.add("system.uptime", std::chrono::duration<double>(host.uptime).count());
        return {};
      });
    }
    if (s.filesystem) {
      run(filesystem_catalog, s.filesystem->switches, [&](Builder& out) {
        return scrape_filesystems(host, *s.filesystem, usage_reader_, out);
      });
    }
    if (s.process) {
      run(process_catalog, s.process->choice.switches,
          [&](Builder& out) { return scrape_each_process(host, *s.process, process_times_, out); });
    }
    return scraped;
  }

  const Options& options_;
  const Scrapers scrapers_;
  const kernel::Paths paths_;
  const Identity identity_;
  std::optional<WallTime> first_boot_;
  kernel::UsageReader usage_reader_{5s, kernel::UsageReader::ask_system};
  CpuTimes cpu_times_;
  ProcessTimes process_times_;
};

// As in the Collector, the event has neither an id nor attributes.
otlp::Part entity_event(WallTime now, Duration interval) {
  using otlp::AnyValue;
  TelemetryBuilder<otlp::LogRecord> builder;
  Scratch& scratch = builder.scratch();
  auto& scope = builder.add_scope(builder.add_resource());
  put(scratch, scope.scope.edit().attributes, "otel.entity.event_as_log", AnyValue::boolean(true));
  otlp::LogRecord& record = builder.add(scope);
  record.time_unix_nano = static_cast<uint64_t>(now.time_since_epoch().count());
  put(scratch, record.attributes, "otel.entity.event.type", AnyValue::text("entity_state"));
  put(scratch, record.attributes, "otel.entity.type", AnyValue::text("host"));
  if (interval > 0s)
    put(scratch, record.attributes, "otel.entity.interval", AnyValue::integer(interval / 1ms));
  return builder.build();
}

class HostReceiver final : public ScrapingReceiver<HostScraper> {
 public:
  using ScrapingReceiver::ScrapingReceiver;

 private:
  Task<> receive(const receiver_hostmetrics::Arguments* arguments, StopToken stop) override {
    const bool has_logs = forwarder().has(otlp::Signal::logs);
    TaskGroup events(options().strand, TaskGroup::Strands::shared);
    if (has_logs) events.spawn(send_events(arguments->metadata_collection_interval, stop));
    if (!has_logs || forwarder().has(otlp::Signal::metrics))
      co_await ScrapingReceiver::receive(arguments, stop);
    co_await events.join();
  }

  Task<> send_events(Duration interval, StopToken stop) {
    do {
      const otlp::Part event = entity_event(clock().wall(), interval);
      co_await pass_on(otlp::Signal::logs, event.encoded, event.items, "", stop);
    } while (interval > 0s && co_await clock().sleep(interval, stop) == Wake::elapsed);
  }
};

}  // namespace

Result<> Scrapers::validate() const {
  if (*this == Scrapers()) return fail("must specify at least one scraper", ErrorKind::invalid);
  if (cpu) TRY(cpu->check(cpu_catalog));
  if (disk) TRY(disk->switches.check(disk_catalog));
  if (filesystem) TRY(filesystem->switches.check(filesystem_catalog));
  if (load) TRY(load->switches.check(load_catalog));
  if (memory) TRY(memory->check(memory_catalog));
  if (network) TRY(network->switches.check(network_catalog));
  if (nfs) TRY(nfs->check(nfs_catalog));
  if (paging) TRY(paging->check(paging_catalog));
  if (process) TRY(process->choice.switches.check(process_catalog));
  if (processes) TRY(processes->check(processes_catalog));
  if (system) TRY(system->check(system_catalog));
  return {};
}

}  // namespace alloy::otelcol::receiver_hostmetrics

namespace alloy {

extern constexpr ComponentType otelcol_receiver_hostmetrics = {
    .name = "otelcol.receiver.hostmetrics",
    .doc = "Measures CPUs, memory, disks, networks and processes of the machine.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_hostmetrics::Arguments>,
    .create = create<otelcol::receiver_hostmetrics::HostReceiver>,
};

}  // namespace alloy

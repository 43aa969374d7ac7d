// otelcol.receiver.hostmetrics measures the machine, with OpenTelemetry's names.
#include <algorithm>

#include "components/otelcol/receiver/hostmetrics/host.h"
#include "services/identity.h"

namespace alloy::otelcol::receiver_hostmetrics {
namespace {

class HostScraper {
 public:
  using Arguments = receiver_hostmetrics::Arguments;
  static constexpr std::string_view type = "host_metrics";

  static Result<> check(const Arguments& arguments) {
    if (kernel::is_directory(kernel::Paths::join(arguments.root_path, "proc"))) return {};
    return fail("invalid root_path: there is no folder proc in " + arguments.root_path,
                ErrorKind::invalid);
  }

  HostScraper(const Options& options, Arguments arguments)
      : options_(options),
        scrapers_(std::move(arguments.scrapers)),
        paths_{.proc = kernel::Paths::join(arguments.root_path, "proc"),
               .root = arguments.root_path} {
    if (const auto* identity = options.services.find<Identity>()) version_ = identity->version;
  }

  Task<Scraped> scrape(StopToken stop) {
    const WallTime now = options_.clock.wall();
    co_return co_await run_blocking(options_.executor.blocking(),
                                    [this, stop, now] { return measure(stop, now); });
  }

 private:
  static void append(const otlp::Part& part, Scraped& scraped) {
    scraped.metrics.encoded += part.encoded;
    scraped.metrics.items += part.items;
  }

  // A scraper that fails doesn't keep the others from reporting.
  Scraped measure(const StopToken& stop, WallTime now) {
    const auto stat = NamedNumbers::read(paths_.in_proc("stat"));
    if (!stat) return {.problem = stat.error().message(), .failures = 1};
    const WallTime boot(
        std::chrono::seconds(static_cast<int64_t>(std::clamp(stat->at("btime"), 0.0, 4e9))));
    const Host host{paths_, *stat, {.version = version_, .start = boot, .now = now}};
    Scraped scraped;
    const auto run = [&](std::string_view name, const ScraperArguments& arguments,
                         const std::function<Result<>(HostSheet&)>& scraper) {
      HostSheet sheet({name, version_, boot, now}, arguments.metrics);
      const Result<> done =
          stop.stop_requested() ? fail("context deadline exceeded") : scraper(sheet);
      append(sheet.sheet().build(), scraped);
      if (done) return;
      scraped.problem = std::string(name) + ": " + done.error().message();
      ++scraped.failures;
    };
    const Scrapers& s = scrapers_;
    if (s.cpu)
      run("cpu", *s.cpu, [&](HostSheet& out) { return scrape_cpu(host, cpu_times_, out); });
    if (s.load)
      run("load", s.load->common, [&](HostSheet& out) { return scrape_load(host, *s.load, out); });
    if (s.memory) run("memory", *s.memory, std::bind_front(scrape_memory, host));
    if (s.paging) run("paging", *s.paging, std::bind_front(scrape_paging, host));
    if (s.disk)
      run("disk", s.disk->common, [&](HostSheet& out) { return scrape_disks(host, *s.disk, out); });
    if (s.network)
      run("network", s.network->common,
          [&](HostSheet& out) { return scrape_network(host, *s.network, out); });
    if (s.processes) run("processes", *s.processes, std::bind_front(scrape_process_counts, host));
    if (s.system) {
      run("system", *s.system, [&](HostSheet& out) -> Result<> {
        out.add("system.uptime", std::chrono::duration<double>(now - boot).count());
        return {};
      });
    }
    if (s.filesystem) {
      run("filesystem", s.filesystem->common, [&](HostSheet& out) {
        return scrape_filesystems(host, *s.filesystem, usage_reader_, out);
      });
    }
    if (s.process) {
      run("process", s.process->choice.common, [&](HostSheet&) -> Result<> {
        for (const otlp::Part& part : scrape_each_process(host, *s.process, process_times_))
          append(part, scraped);
        return {};
      });
    }
    return scraped;
  }

  const Options& options_;
  const Scrapers scrapers_;
  const kernel::Paths paths_;
  std::string version_;
  kernel::UsageReader usage_reader_{5s, kernel::UsageReader::ask_system};
  CpuTimes cpu_times_;
  ProcessTimes process_times_;
};

}  // namespace

Result<> Scrapers::validate() const {
  if (*this == Scrapers()) return fail("must specify at least one scraper", ErrorKind::invalid);
  if (cpu) TRY(check_switches("cpu", cpu->metrics));
  if (disk) TRY(check_switches("disk", disk->common.metrics));
  if (filesystem) TRY(check_switches("filesystem", filesystem->common.metrics));
  if (load) TRY(check_switches("load", load->common.metrics));
  if (memory) TRY(check_switches("memory", memory->metrics));
  if (network) TRY(check_switches("network", network->common.metrics));
  if (paging) TRY(check_switches("paging", paging->metrics));
  if (processes) TRY(check_switches("processes", processes->metrics));
  if (system) TRY(check_switches("system", system->metrics));
  if (!process) return {};
  TRY(check_switches("process", process->choice.common.metrics));
  return check_process_attributes(process->resource_attributes);
}

}  // namespace alloy::otelcol::receiver_hostmetrics

namespace alloy {

extern constexpr ComponentType otelcol_receiver_hostmetrics = {
    .name = "otelcol.receiver.hostmetrics",
    .doc = "Measures CPUs, memory, disks, networks and processes of the machine.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_hostmetrics::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_hostmetrics::HostScraper>>,
};

}  // namespace alloy

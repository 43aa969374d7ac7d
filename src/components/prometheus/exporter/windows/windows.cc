// prometheus.exporter.windows exposes nothing here: what it asks only Windows has. It takes its
// arguments and exports its target all the same, so that one configuration serves all machines.
#include "components/shared/exporter/exporter.h"

namespace alloy::prometheus::exporter_windows {
namespace {

struct EnabledList {
  std::vector<std::string> enabled_list;

  static constexpr auto schema() {
    return fields(optional<&EnabledList::enabled_list>("enabled_list", "Collectors to run."));
  }
};

struct Selection {
  std::string include;
  std::string exclude;

  static constexpr auto schema() {
    return fields(
        optional<&Selection::include>("include", "Regular expression for names to include."),
        optional<&Selection::exclude>("exclude", "Regular expression for names to exclude."));
  }
};

struct OlderSelection {
  Selection selection;
  std::string blacklist;
  std::string whitelist;

  static constexpr auto schema() {
    return fields(inlined<&OlderSelection::selection>(),
                  optional<&OlderSelection::blacklist>("blacklist", "Deprecated: use exclude."),
                  optional<&OlderSelection::whitelist>("whitelist", "Deprecated: use include."));
  }
};

struct Dfsr {
  std::vector<std::string> sources_enabled;

  static constexpr auto schema() {
    return fields(optional<&Dfsr::sources_enabled>("sources_enabled", "Sources to export."));
  }
};

struct Iis {
  std::string app_blacklist;
  std::string app_whitelist;
  std::string site_blacklist;
  std::string site_whitelist;
  std::string app_exclude;
  std::string app_include;
  std::string site_exclude;
  std::string site_include;

  static constexpr auto schema() {
    using T = Iis;
    return fields(
        optional<&T::app_blacklist>("app_blacklist", "Deprecated: use app_exclude."),
        optional<&T::app_whitelist>("app_whitelist", "Deprecated: use app_include."),
        optional<&T::site_blacklist>("site_blacklist", "Deprecated: use site_exclude."),
        optional<&T::site_whitelist>("site_whitelist", "Deprecated: use site_include."),
        optional<&T::app_exclude>("app_exclude", "Regular expression for applications to exclude."),
        optional<&T::app_include>("app_include", "Regular expression for applications to include."),
        optional<&T::site_exclude>("site_exclude", "Regular expression for sites to exclude."),
        optional<&T::site_include>("site_include", "Regular expression for sites to include."));
  }
};

struct LogicalDisk {
  OlderSelection selection;
  EnabledList enabled;

  static constexpr auto schema() {
    return fields(inlined<&LogicalDisk::enabled>(), inlined<&LogicalDisk::selection>());
  }
};

struct Msmq {
  std::string where_clause;

  static constexpr auto schema() {
    return fields(optional<&Msmq::where_clause>("where_clause", "Condition that selects queues."));
  }
};

struct Mssql {
  std::vector<std::string> enabled_classes;

  static constexpr auto schema() {
    return fields(optional<&Mssql::enabled_classes>("enabled_classes", "Classes to export."));
  }
};

struct Process {
  OlderSelection selection;
  bool enable_iis_worker_process = false;
  uint8_t counter_version = 0;

  static constexpr auto schema() {
    using T = Process;
    return fields(
        inlined<&T::selection>(),
        optional<&T::enable_iis_worker_process>("enable_iis_worker_process",
                                                "Whether to export the worker processes of IIS."),
        optional<&T::counter_version>("counter_version", "Version of the counters."));
  }
};

struct Service {
  Selection selection;
  std::string use_api;
  std::string where_clause;
  std::string enable_v2_collector;

  static constexpr auto schema() {
    using T = Service;
    return fields(
        inlined<&T::selection>(),
        optional<&T::use_api>("use_api", "Whether to use the service manager."),
        optional<&T::where_clause>("where_clause", "Condition that selects services."),
        optional<&T::enable_v2_collector>("enable_v2_collector",
                                          "Whether to use the second version of the collector."));
  }
};

struct TextFile {
  std::string text_file_directory;
  std::vector<std::string> directories;

  static constexpr auto schema() {
    using T = TextFile;
    return fields(
        optional<&T::text_file_directory>("text_file_directory", "Folder with files of metrics."),
        optional<&T::directories>("directories", "Folders with files of metrics."));
  }
};

struct Update {
  bool online = false;
  Duration scrape_interval = 6h;

  static constexpr auto schema() {
    return fields(
        optional<&Update::online>("online", "Whether to search for updates online."),
        optional<&Update::scrape_interval>("scrape_interval", "How often to search for updates."));
  }
};

struct FileTime {
  std::vector<std::string> file_patterns;

  static constexpr auto schema() {
    return fields(
        optional<&FileTime::file_patterns>("file_patterns", "Patterns for the files to export."));
  }
};

struct PerformanceCounter {
  std::string objects;

  static constexpr auto schema() {
    return fields(optional<&PerformanceCounter::objects>(
        "objects", "Performance counters to export, as YAML."));
  }
};

struct Net {
  Selection selection;
  EnabledList enabled;

  static constexpr auto schema() {
    return fields(inlined<&Net::selection>(), inlined<&Net::enabled>());
  }
};

struct Arguments {
  std::vector<std::string> enabled_collectors;
  Dfsr dfsr;
  EnabledList exchange;
  Iis iis;
  LogicalDisk logical_disk;
  Msmq msmq;
  Mssql mssql;
  OlderSelection network;
  Selection physical_disk;
  Selection printer;
  Process process;
  Selection scheduled_task;
  Service service;
  EnabledList smb;
  EnabledList smb_client;
  OlderSelection smtp;
  TextFile text_file;
  TextFile textfile;
  EnabledList tcp;
  Update update;
  FileTime filetime;
  PerformanceCounter performancecounter;
  EnabledList mscluster;
  EnabledList netframework;
  EnabledList dns;
  Net net;
  EnabledList time;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::enabled_collectors>("enabled_collectors", "Collectors to run."),
        block<&T::dfsr>("dfsr", "Settings for the replication of files."),
        block<&T::exchange>("exchange", "Settings for Exchange."),
        block<&T::iis>("iis", "Settings for the web server IIS."),
        block<&T::logical_disk>("logical_disk", "Settings for volumes."),
        block<&T::msmq>("msmq", "Settings for message queues."),
        block<&T::mssql>("mssql", "Settings for SQL Server."),
        block<&T::network>("network", "Settings for network interfaces."),
        block<&T::physical_disk>("physical_disk", "Settings for disks."),
        block<&T::printer>("printer", "Settings for printers."),
        block<&T::process>("process", "Settings for processes."),
        block<&T::scheduled_task>("scheduled_task", "Settings for scheduled tasks."),
        block<&T::service>("service", "Settings for services."),
        block<&T::smb>("smb", "Settings for file shares."),
        block<&T::smb_client>("smb_client", "Settings for file shares on other machines."),
        block<&T::smtp>("smtp", "Settings for the mail server."),
        block<&T::text_file>("text_file", "Settings for metrics in files."),
        block<&T::textfile>("textfile", "Deprecated: use text_file."),
        block<&T::tcp>("tcp", "Settings for TCP connections."),
        block<&T::update>("update", "Settings for updates."),
        block<&T::filetime>("filetime", "Settings for the times of files."),
        block<&T::performancecounter>("performancecounter",
                                      "Settings for other performance counters."),
        block<&T::mscluster>("mscluster", "Settings for failover clusters."),
        block<&T::netframework>("netframework", "Settings for .NET."),
        block<&T::dns>("dns", "Settings for the DNS server."),
        block<&T::net>("net", "Settings for network interfaces."),
        block<&T::time>("time", "Settings for the clock."));
  }
};

// There is no page, because there are no metrics.
class NoPage final : public MetricsHandler {
 public:
  Task<net::ServerResponse> answer(net::ServerRequest) override {
    co_return net::text_response(404, "404 page not found");
  }
};

Result<Exporter> make(Arguments, const Options& options) {
  options.logger.warn(
      "the windows_exporter only works on Windows; enabling it otherwise will do nothing");
  return Exporter{
      .instance = host_name(), .source = std::make_shared<NoPage>(), .is_of_host = true};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_windows

namespace alloy {

extern constexpr ComponentType prometheus_exporter_windows =
    exporter_type<prometheus::exporter_windows::Arguments, prometheus::exporter_windows::make>(
        "prometheus.exporter.windows",
        "Exports metrics of a Windows machine; has no effect on other systems.");

}  // namespace alloy

// otelcol.receiver.file_stats tells sizes and times of files as metrics.
#include <algorithm>
#include <cstring>
#include <optional>
#include <sys/stat.h>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/otelcol/shared/receiving/metrics_builder.h"
#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "components/otelcol/shared/receiving/switches.h"
#include "services/identity.h"
#include "text/patterns/glob.h"

namespace alloy::otelcol::receiver_file_stats {
namespace {

// An empty block changes nothing, so the default is part of the type.
template <bool is_default>
struct MetricSwitch {
  bool enabled = is_default;

  static constexpr auto schema() {
    return fields(optional<&MetricSwitch::enabled>("enabled", "Whether to create the metric."));
  }
  bool operator==(const MetricSwitch&) const = default;
};

struct SwitchWithAttribute {
  bool enabled = false;
  std::vector<std::string> attributes = {};

  static constexpr auto schema() {
    using T = SwitchWithAttribute;
    return fields(optional<&T::enabled>("enabled", "Whether to create the metric."),
                  optional<&T::attributes>("attributes", "Attributes to add.").ours());
  }
  bool operator==(const SwitchWithAttribute&) const = default;
};

struct MetricSwitches {
  MetricSwitch<false> atime;
  SwitchWithAttribute count;
  SwitchWithAttribute ctime;
  MetricSwitch<true> mtime;
  MetricSwitch<true> size;

  static constexpr auto schema() {
    using T = MetricSwitches;
    return fields(block<&T::atime>("file.atime", "Time of the last access to each file."),
                  block<&T::count>("file.count", "Number of matching files."),
                  block<&T::ctime>("file.ctime",
                                   "Time of the last change of each file's content or metadata."),
                  block<&T::mtime>("file.mtime", "Time of the last change of each file's content."),
                  block<&T::size>("file.size", "Size of each file."));
  }
  bool operator==(const MetricSwitches&) const = default;
};

template <bool is_default>
struct ResourceAttribute {
  bool enabled = is_default;
  std::vector<ValueFilter> metrics_include;
  std::vector<ValueFilter> metrics_exclude;

  static constexpr auto schema() {
    using T = ResourceAttribute;
    return fields(optional<&T::enabled>("enabled", "Whether metrics have the attribute."),
                  blocks<&T::metrics_include>("metrics_include",
                                              "Includes only files with a matching attribute."),
                  blocks<&T::metrics_exclude>("metrics_exclude",
                                              "Excludes files with a matching attribute."));
  }
  bool operator==(const ResourceAttribute&) const = default;

  // Tells whether the filters allow metrics for a file with this value of the attribute.
  bool admits(std::string_view text) const {
    const auto matches = [&](const ValueFilter& filter) { return filter.matches(text); };
    return !enabled ||
           ((metrics_include.empty() || std::ranges::any_of(metrics_include, matches)) &&
            std::ranges::none_of(metrics_exclude, matches));
  }
};

struct ResourceAttributes {
  ResourceAttribute<true> name;
  ResourceAttribute<false> path;

  static constexpr auto schema() {
    using T = ResourceAttributes;
    return fields(block<&T::name>("file.name", "Name of the file without its folder."),
                  block<&T::path>("file.path", "Complete path of the file."));
  }
  bool operator==(const ResourceAttributes&) const = default;
};

struct Arguments {
  std::string include;
  Duration collection_interval = 1min;
  Duration initial_delay = 1s;
  Duration timeout = 0s;
  MetricSwitches metrics;
  ResourceAttributes resource_attributes;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::include>("include",
                              "Pattern for the files; `**` matches any number of folders."),
        optional<&T::collection_interval>("collection_interval", "How often to check the files."),
        optional<&T::initial_delay>("initial_delay", "Delay before the first check."),
        optional<&T::timeout>("timeout", "Timeout for a check; 0 means none."),
        block<&T::metrics>("metrics", "Metrics to create."),
        block<&T::resource_attributes>("resource_attributes", "Attributes that describe the file."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return {collection_interval, initial_delay, timeout}; }
};

constexpr MetricKind file_atime = {
    "file.atime", "Elapsed time since last access of the file or folder, in seconds since Epoch.",
    "s", MetricKind::Type::sum};
constexpr MetricKind file_ctime = {
    "file.ctime",
    "Elapsed time since the last change of the file or folder, in seconds since Epoch. In addition "
    "to `file.mtime`, this metric tracks metadata changes such as permissions or renaming the "
    "file.",
    "s", MetricKind::Type::sum};
constexpr MetricKind file_mtime = {
    "file.mtime",
    "Elapsed time since the last modification of the file or folder, in seconds since Epoch.", "s",
    MetricKind::Type::sum};
constexpr MetricKind file_size = {"file.size", "The size of the file or folder, in bytes.", "b",
                                  MetricKind::Type::gauge};
constexpr MetricKind file_count = {"file.count", "The number of files matched", "{file}",
                                   MetricKind::Type::gauge};

// Returns a text such as "-rw-r--r--". As in the Collector, a folder has no "d".
std::string permissions_text(mode_t mode) {
  std::string text = "-rwxrwxrwx";
  for (size_t i = 1; i < text.size(); ++i)
    if ((mode & (01000U >> i)) == 0) text[i] = '-';
  return text;
}

class FileStats {
 public:
  using Arguments = receiver_file_stats::Arguments;
  static constexpr std::string_view type = "file_stats";

  static Result<> check(const Arguments& arguments) {
    if (arguments.include.empty()) return fail("include must not be empty", ErrorKind::invalid);
    TRY(Glob::parse(arguments.include));
    return {};
  }

  FileStats(const Options& options, Arguments arguments)
      : options_(options), arguments_(std::move(arguments)), start_(options.clock.wall()) {
    if (const auto* identity = options.services.find<Identity>()) version_ = identity->version;
  }

  Task<Scraped> scrape(StopToken stop) {
    const WallTime now = options_.clock.wall();
    co_return co_await run_blocking(options_.executor.blocking(),
                                    [this, stop, now] { return look(stop, now); });
  }

 private:
  Scraped look(const StopToken& stop, WallTime now) const {
    MetricsBuilder builder({.scope = "github.com/open-telemetry/opentelemetry-collector-contrib/"
                                     "receiver/filestatsreceiver",
                            .version = version_,
                            .start = start_},
                           now);
    const auto paths = Glob::parse(arguments_.include)->find();
    if (!paths) return {.problem = std::string(paths.error().message()), .failures = 1};
    Scraped scraped;
    for (const std::string& path : *paths) {
      if (stop.stop_requested()) {
        scraped.problem = "context deadline exceeded";
        break;
      }
      struct stat status = {};
      if (::stat(path.c_str(), &status) != 0) {
        scraped.problem = fmt::format("stat {}: {}", path, std::strerror(errno));
        ++scraped.failures;
      } else {
        tell(path, status, builder);
      }
    }
    if (arguments_.metrics.count.enabled) {
      builder.begin_resource({});
      std::vector<MetricsBuilder::Pair> attributes;
      if (contains(arguments_.metrics.count.attributes, "file.include"))
        attributes.emplace_back("file.include", arguments_.include);
      builder.add_point(file_count, otlp::NumberValue::of(static_cast<int64_t>(paths->size())),
                        attributes);
    }
    scraped.metrics = builder.build();
    return scraped;
  }

  void tell(const std::string& path, const struct stat& status, MetricsBuilder& builder) const {
    const ResourceAttributes& attributes = arguments_.resource_attributes;
    const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
    if (!attributes.name.admits(name) || !attributes.path.admits(path)) return;
    builder.begin_resource({});
    if (attributes.name.enabled) builder.add_to_resource("file.name", name);
    if (attributes.path.enabled) builder.add_to_resource("file.path", path);
    const MetricSwitches& metrics = arguments_.metrics;
    const auto add = [&](bool is_enabled, const MetricKind& kind, int64_t value) {
      if (is_enabled) builder.add(kind, value);
    };
    add(metrics.size.enabled, file_size, status.st_size);
    add(metrics.mtime.enabled, file_mtime, status.st_mtim.tv_sec);
    if (metrics.ctime.enabled && contains(metrics.ctime.attributes, "file.permissions")) {
      builder.add(file_ctime, int64_t{status.st_ctim.tv_sec},
                  {{"file.permissions", permissions_text(status.st_mode)}});
    } else {
      add(metrics.ctime.enabled, file_ctime, status.st_ctim.tv_sec);
    }
    add(metrics.atime.enabled, file_atime, status.st_atim.tv_sec);
  }

  const Options& options_;
  const Arguments arguments_;
  const WallTime start_;
  std::string version_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_file_stats

namespace alloy {

extern constexpr ComponentType otelcol_receiver_file_stats = {
    .name = "otelcol.receiver.file_stats",
    .doc = "Reports the size and modification time of files as metrics.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_file_stats::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_file_stats::FileStats>>,
    .check_start = start_check<otelcol::receiver_file_stats::Arguments,
                               otelcol::receiver_file_stats::FileStats::check>,
};

}  // namespace alloy

// otelcol.exporter.debug prints the telemetry that it gets.
#include <fmt/format.h>

#include "base/current.h"
#include "base/system/stream_output.h"
#include "base/text.h"
#include "components/otelcol/exporter/debug/sampler.h"
#include "components/otelcol/exporter/debug/telemetry_text.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/exporter_metrics.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "net/http/http_message.h"
#include "signals/otlp/points.h"

namespace alloy::otelcol::exporter_debug {
namespace {

struct Arguments {
  std::string verbosity = "basic";
  int64_t sampling_initial = 2;
  int64_t sampling_thereafter = 1;
  bool use_internal_logger = true;
  std::vector<std::string> output_paths;
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::verbosity>(
            "verbosity",
            "basic: counts only; normal: also one line per item; detailed: everything."),
        optional<&T::sampling_initial>("sampling_initial",
                                       "Number of equal messages per second that are printed."),
        optional<&T::sampling_thereafter>(
            "sampling_thereafter", "Prints one of this many further messages; 0 means none."),
        optional<&T::use_internal_logger>(
            "use_internal_logger",
            "Whether to write to the program's log instead of output_paths."),
        optional<&T::output_paths>("output_paths",
                                   "Destinations: stdout (the default), stderr or paths of files."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

// The numbers of resources and metrics in a batch.
struct Counts {
  size_t resources = 0;
  size_t metrics = 0;
};

template <class Item>
Counts count(std::string_view encoded) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<Item>> telemetry(encoded, scratch);
  Counts counts{.resources = telemetry.read().resources.size()};
  if constexpr (std::is_same_v<Item, otlp::Metric>) {
    for (const auto& resource : telemetry.read().resources) {
      for (const auto& scope : resource.read().scopes) counts.metrics += scope.read().items.size();
    }
  }
  return counts;
}

enum class Verbosity : uint8_t { basic, normal, detailed };

struct Setup {
  Verbosity verbosity = Verbosity::basic;
  std::shared_ptr<Sampler> sampler;
  std::vector<std::shared_ptr<StreamOutput>> outputs;  // If empty, the program's log is used.
};

class Input final : public ExportedReceiver<otlp::Batch> {
 public:
  explicit Input(const Options& options)
      : ExportedReceiver(options.global_id() + ".input"),
        logger_(options.logger),
        clock_(options.clock),
        stored_(options.services.find<outgoing::StoredData>()),
        limits_(OutputLimits::of(options.services)),
        channel_(options.services.find<LiveDebugging>(), options.global_id()),
        metrics_(options.metrics, "debug/" + options.id) {
    metrics_.watch_without_queue();
  }

  void configure(Setup setup) { setup_.set(std::make_shared<const Setup>(std::move(setup))); }

 private:
  Result<> take(const otlp::Batch& batch) override {
    if (batch.empty()) return {};
    if (channel_.is_watched()) publish(channel_, batch);
    const std::shared_ptr<const Setup> setup = setup_.get();
    print_counts(*setup, batch);
    if (setup->verbosity != Verbosity::basic) {
      using otlp::RequestBudget;
      OutputBudget budget(
          limits_.piece_bytes +
          RequestBudget::memory_for_size(batch.encoded.size(), RequestBudget::growth_max));
      const std::string text = setup->verbosity == Verbosity::normal
                                   ? brief_text(batch.signal, batch.encoded, budget)
                                   : full_text(batch.signal, batch.encoded, budget);
      print(*setup, text, {});
    }
    metrics_.sent(batch.signal, batch.items);
    return {};
  }

  void print_counts(const Setup& setup, const otlp::Batch& batch) {
    switch (batch.signal) {
      case otlp::Signal::traces:
        return print(setup, "Traces",
                     {{"resource_spans", count<otlp::Span>(batch.encoded).resources},
                      {"spans", batch.items}});
      case otlp::Signal::metrics: {
        const Counts counts = count<otlp::Metric>(batch.encoded);
        return print(setup, "Metrics",
                     {{"resource_metrics", counts.resources},
                      {"metrics", counts.metrics},
                      {"data_points", batch.items}});
      }
      case otlp::Signal::logs:
        return print(setup, "Logs",
                     {{"resource_logs", count<otlp::LogRecord>(batch.encoded).resources},
                      {"log_records", batch.items}});
    }
  }

  // All values in `fields` must be numbers.
  void print(const Setup& setup, std::string_view message, std::initializer_list<LogField> fields) {
    if (!setup.sampler->lets_through(message, clock_.steady())) return;
    if (setup.outputs.empty()) return logger_.info(message, fields);
    std::string line(message);
    for (const LogField& field : fields) {
      std::string name(field.key);  // Only log keys need underscores instead of blanks.
      std::ranges::replace(name, '_', ' ');
      line += fmt::format("{}\"{}\": {}", line.size() == message.size() ? "\t{" : ", ", name,
                          std::get<uint64_t>(field.value));
    }
    line += fields.size() == 0 ? "\n" : "}\n";
    for (const auto& output : setup.outputs) {
      // Like the log, the standard streams mask the values of references. Counts need no masking.
      if (stored_ != nullptr && output->is_standard() && fields.size() == 0)
        (void)output->write_or_skip(stored_->masked(line));
      else
        (void)output->write_or_skip(line);
    }
  }

  const Logger logger_;
  Clock& clock_;
  const outgoing::StoredData* const stored_;  // Null if there is no storage.
  const OutputLimits limits_;
  LiveDebugging::Channel channel_;
  ExporterMetrics metrics_;
  Current<Setup> setup_;
};

Result<Verbosity> verbosity_of(const std::string& name) {
  const auto is = [&name](std::string_view known) {
    return net::equals_ignoring_case(name, known);
  };
  if (is("basic")) return Verbosity::basic;
  if (is("normal")) return Verbosity::normal;
  if (is("detailed")) return Verbosity::detailed;
  return fail(
      fmt::format("error in conversion to config arguments, invalid verbosity {}", quote(name)),
      ErrorKind::invalid);
}

class DebugExporter final : public ComponentWith<Arguments, ConsumerExports> {
 public:
  explicit DebugExporter(Options options)
      : ComponentWith(std::move(options)), input_(std::make_shared<Input>(this->options())) {}
  ~DebugExporter() override { input_->close(); }

  Result<> update(Arguments a) override {
    Setup setup{.sampler = std::make_shared<Sampler>(a.sampling_initial, a.sampling_thereafter),
                .outputs = {}};
    TRY(setup.verbosity, verbosity_of(a.verbosity));
    if (!a.use_internal_logger) {
      if (a.output_paths.empty()) a.output_paths = {"stdout"};
      for (const std::string& path : a.output_paths) {
        auto output = StreamOutput::open(path);
        if (!output) return fail(fmt::format("open {}: {}", path, output.error().message()));
        setup.outputs.push_back(*std::move(output));
      }
    } else if (!a.output_paths.empty()) {
      logger().warn("output_paths is not used when use_internal_logger is true");
    }
    input_->configure(std::move(setup));
    set_exports({.input = input_});
    return {};
  }

 private:
  const std::shared_ptr<Input> input_;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_debug

namespace alloy {

extern constexpr ComponentType otelcol_exporter_debug = {
    .name = "otelcol.exporter.debug",
    .doc = "Prints the telemetry that it receives.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_debug::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_debug::DebugExporter>,
};

}  // namespace alloy

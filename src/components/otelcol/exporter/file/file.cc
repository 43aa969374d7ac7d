// otelcol.exporter.file writes telemetry to files.
#include "base/system/may_create.h"
#include "component/dry_run.h"
#include "components/otelcol/exporter/file/telemetry_files.h"
#include "components/otelcol/shared/exporting/exporter_metrics.h"
#include "components/otelcol/shared/processing/batch_parts.h"
#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "signals/otlp/pieces.h"

namespace alloy::otelcol::exporter_file {
namespace {

class Input final : public ExportedReceiver<otlp::Batch> {
 public:
  explicit Input(const Options& options)
      : ExportedReceiver(options.global_id() + ".input"),
        logger_(options.logger),
        channel_(options.services.find<LiveDebugging>(), options.global_id()),
        metrics_(options.metrics, "file/" + options.id),
        registry_(options.metrics),
        files_(options.clock, OutputLimits::of(options.services)) {
    metrics_.watch_without_queue();
  }

  TelemetryFiles& files() { return files_; }

 private:
  Counter& dropped(otlp::Signal signal) {
    return registry_.counter(
        "otelcol_exporter_file_dropped_items_total", "Items of resources that belong to no group.",
        flow::left_out(flow_signal_of(signal)),
        {{"reason", "no_group"}, {"signal", std::string(otlp::name_of(signal))}});
  }

  Result<> take(const otlp::Batch& batch) override {
    if (batch.empty()) return {};
    if (channel_.is_watched()) publish(channel_, batch);
    // JSON takes many times the size of a batch, so a large one becomes several records.
    constexpr size_t record_bytes_max = 4 << 20;
    if (batch.encoded.size() <= record_bytes_max || batch.items < 2) return write_record(batch);
    Result<> written;
    size_t number = 0;
    const auto write_piece = [&](const otlp::Part& piece) {
      written = pass_part(batch.delivery, {&files_, number++}, [&] {
        return write_record({batch.signal, piece.encoded, piece.items, batch.delivery});
      });
      if (!written && written.error().kind() == ErrorKind::invalid) {
        count_failed(batch.signal, piece.items, written.error().message());
        written = {};
      }
      return written.has_value();
    };
    otlp::for_each_piece(batch.signal, batch.encoded, {.bytes = record_bytes_max / 2}, write_piece);
    return written;
  }

  Result<> write_record(const otlp::Batch& batch) {
    TRY(const auto outcome, files_.write(batch));
    metrics_.sent(batch.signal, outcome.written);
    if (outcome.dropped > 0) dropped(batch.signal).add(static_cast<double>(outcome.dropped));
    if (outcome.failed > 0) count_failed(batch.signal, outcome.failed, outcome.problem);
    return {};
  }

  void count_failed(otlp::Signal signal, size_t items, const std::string& why) {
    metrics_.failed(signal, items,
                    {.code = StatusCode::unknown, .message = why, .is_permanent = true});
    logger_.error("Exporting failed. Dropping data.", {{"error", why}, {"dropped_items", items}});
  }

  const Logger logger_;
  LiveDebugging::Channel channel_;
  ExporterMetrics metrics_;
  MetricRegistry& registry_;
  TelemetryFiles files_;
};

// A trial copy only checks the path: opening it would empty the running component's file.
Result<> check_path(const Arguments& arguments) {
  if (arguments.has_groups()) return {};
  std::error_code ignored;
  std::error_code problem = why_no_file(arguments.path);
  if (problem == std::errc::no_such_file_or_directory && arguments.create_directory &&
      !std::filesystem::is_symlink(std::filesystem::symlink_status(arguments.path, ignored)))
    problem = why_no_folder(std::filesystem::path(arguments.path).parent_path());
  if (!problem) return {};
  return fail(fmt::format("open {}: {}", arguments.path, problem.message()));
}

class FileExporter final : public ComponentWith<Arguments, ConsumerExports> {
 public:
  explicit FileExporter(Options options)
      : ComponentWith(std::move(options)), input_(std::make_shared<Input>(this->options())) {}

  Result<> update(Arguments arguments) override {
    // An exporter with a new label goes on with the file of the former one.
    auto* const stored = options().services.find<outgoing::StoredData>();
    if (stored != nullptr && arguments.path != arguments_.path)
      continues_file_ = !stored->begin_file(arguments.path);
    arguments.append |= continues_file_;
    // As in Grafana Alloy, a file that can't be opened isn't a configuration error. run() reports
    // it and ends.
    if (DryRun::includes(options())) {
      TRY(check_path(arguments));
    } else if (auto opened = input_->files().configure(arguments); !opened && is_running_) {
      return opened;
    }
    arguments_ = std::move(arguments);
    set_exports({.input = input_});
    return {};
  }

  Task<> run(StopToken stop) override {
    if (const auto opened = input_->files().configure(arguments_); !opened) {
      logger().error("failed to start exporter", {{"err", opened.error()}});
      report_unhealthy(opened.error().message());
      co_return;
    }
    is_running_ = true;
    while (!stop.stop_requested()) {
      const Duration interval = arguments_.flush_interval;
      co_await clock().sleep(interval > 0s ? interval : idle_interval, stop);
      if (interval > 0s || stop.stop_requested()) co_await sync();
    }
    is_running_ = false;
    input_->close();
    input_->files().close();
  }

 private:
  static constexpr Duration idle_interval = 1min;  // How often arguments are rechecked.

  Task<> sync() {
    const auto synced = co_await run_blocking(options().executor.blocking(),
                                              [input = input_] { return input->files().sync(); });
    if (!synced) logger().error("can't flush the file", {{"err", synced.error()}});
  }

  const std::shared_ptr<Input> input_;
  Arguments arguments_;
  bool continues_file_ = false;
  bool is_running_ = false;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_file

namespace alloy {

extern constexpr ComponentType otelcol_exporter_file = {
    .name = "otelcol.exporter.file",
    .doc = "Writes telemetry to files.",
    .stability = Stability::public_preview,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_file::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_file::FileExporter>,
};

}  // namespace alloy

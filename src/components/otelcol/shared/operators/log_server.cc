#include "components/otelcol/shared/operators/log_server.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "components/otelcol/shared/operators/batch_encoding.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::operators {
namespace {

void add_end(const incoming::Ends::End& end, const std::array<std::string_view, 3>& keys,
             Attributes& attributes, Scratch& scratch) {
  // The IP address stands in for a host name that is missing or not yet resolved.
  std::string_view name = end.names && !end.names->empty() ? end.names->front() : end.ip;
  if (name.ends_with('.')) name.remove_suffix(1);
  const std::array<std::string_view, 3> values = {end.ip, end.port, name};
  for (size_t i = 0; i < keys.size(); ++i)
    if (!values[i].empty())
      put(scratch, attributes, keys[i], AnyValue::text(scratch.keep(values[i])));
}

// Records of a connection or of some datagrams, on their way to the next component.
class RecordSink final : public incoming::LineSink {
 public:
  RecordSink(std::shared_ptr<const LogServerShared> shared, LogServerOptions options)
      : shared_(std::move(shared)), options_(std::move(options)), stream_(make_splitter()) {
    if (!is_stream()) return;
    connections_ =
        &shared_->metrics.gauge("otelcol_tcp_input_active_connections",
                                "Connections that are open.", {{"port", options_.listen_address}});
    connections_->add(1);
  }
  ~RecordSink() override {
    if (connections_ != nullptr) connections_->add(-1);
  }

  void add(std::string_view bytes, const incoming::Ends& ends) override {
    if (is_stream()) {
      stream_.add(bytes);
      unfinished_bytes_ += bytes.size();
      return gather(ends);
    }
    // Trailing line ends and other control characters are removed.
    while (!bytes.empty() && static_cast<uint8_t>(bytes.back()) < ' ') bytes.remove_suffix(1);
    stream_ = make_splitter();
    stream_.add(bytes);
    finish(ends, {});
  }
  void finish(const incoming::Ends& ends, const Result<>&) override {
    stream_.finish();
    gather(ends);
  }
  void continue_from(LineSink& sink, const incoming::Ends&) override {
    auto& former = static_cast<RecordSink&>(sink);
    stream_.continue_from(former.stream_);
    unfinished_bytes_ = former.unfinished_bytes_;
  }

  // The retry settings may limit how long delivery is tried.
  Task<Result<>> pass_on(Duration timeout, StopToken stop) override {
    if (entries_.empty()) co_return Result<>();
    const otlp::Part part = process();
    refused_records_ = part.items;
    const RetryArguments& retry = options_.retry;
    if (retry.enabled)
      timeout = retry.max_elapsed_time > 0s ? retry.max_elapsed_time : Duration::max();
    CO_TRY(co_await shared_->forwarder->take_unanswered(
        part.encoded, part.items, "", Backoff(retry.initial_interval, retry.max_interval), timeout,
        std::move(stop)));
    refused_records_ = 0;
    co_return Result<>();
  }
  void drop(std::string_view reason, const Error& error) override {
    const size_t records = std::exchange(refused_records_, 0) + entries_.size();
    clear();
    if (records == 0) return;
    shared_->logger.error("the next component does not take records",
                          {{"records", records}, {"err", error}});
    shared_->forwarder->count_dropped_records(reason, records);
  }

  size_t unfinished_bytes() const override {
    return std::min(unfinished_bytes_, options_.splitting.record_bytes_max);
  }
  bool is_between_records() const override { return stream_.is_between_records(); }

 private:
  // The options were checked when the server was opened.
  LineSplitter make_splitter() const { return *LineSplitter::create(options_.splitting); }
  bool is_stream() const { return options_.protocol == LogServerOptions::Protocol::tcp; }

  void gather(const incoming::Ends& ends) {
    while (const auto record = stream_.next()) {
      unfinished_bytes_ = 0;
      Entry& entry = entries_.emplace_back();
      Scratch& scratch = batch_->scratch;
      entry.body = AnyValue::text(scratch.keep(*record));
      entry.observed_ns = static_cast<uint64_t>(shared_->clock.wall().time_since_epoch().count());
      shared_->added.add_to(entry, scratch);
      if (!options_.add_attributes) continue;
      put(scratch, entry.attributes, "net.transport",
          AnyValue::text(is_stream() ? "IP.TCP" : "IP.UDP"));
      add_end(ends.peer, {"net.peer.ip", "net.peer.port", "net.peer.name"}, entry.attributes,
              scratch);
      add_end(ends.local, {"net.host.ip", "net.host.port", "net.host.name"}, entry.attributes,
              scratch);
    }
  }

  otlp::Part process() {
    shared_->chain->process(entries_, *batch_);
    otlp::Part part = encode(*batch_);
    if (batch_->dropped > 0)
      shared_->forwarder->count_dropped_records("unreadable", batch_->dropped);
    if (batch_->too_large > 0)
      shared_->forwarder->count_dropped_records("too_large", batch_->too_large);
    clear();
    return part;
  }

  // A quiet connection must not keep the memory of its last records.
  void clear() {
    entries_ = std::vector<Entry>();
    batch_ = std::make_unique<Batch>();
  }

  const std::shared_ptr<const LogServerShared> shared_;
  const LogServerOptions options_;
  LineSplitter stream_;
  size_t unfinished_bytes_ = 0;  // Bytes received since the last read that completed a record.
  Gauge* connections_ = nullptr;
  std::vector<Entry> entries_;
  std::unique_ptr<Batch> batch_ = std::make_unique<Batch>();
  size_t refused_records_ = 0;
};

}  // namespace

Result<> check_listening(std::string_view name, std::string_view listen_address) {
  if (listen_address.empty())
    return fail(fmt::format("{}listen_address cannot be empty", name), ErrorKind::invalid);
  if (listen_address.contains(':')) return {};
  return fail(fmt::format("invalid {}listen_address: address {}: missing port in address", name,
                          listen_address),
              ErrorKind::invalid);
}

Result<incoming::LineServerOptions> line_server_options(
    const LogServerOptions& options, std::shared_ptr<const LogServerShared> shared) {
  TRY(LineSplitter::create(options.splitting));
  incoming::LineServerOptions server{.protocol = options.protocol,
                                     .listen_address = options.listen_address,
                                     .make_sink =
                                         [shared, options](net::RequestMemory&) {
                                           return std::make_unique<RecordSink>(shared, options);
                                         },
                                     .names = options.add_attributes ? shared->names : nullptr,
                                     .names_local_end = true,
                                     .datagrams_at_once = options.datagrams_at_once,
                                     .socket_buffer_bytes = 4 << 20};
  if (options.tls) {
    TRY(server.tls, options.tls->options());
  }
  return server;
}

}  // namespace alloy::otelcol::operators

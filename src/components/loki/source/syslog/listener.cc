#include "components/loki/source/syslog/listener.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/memory/arena_meter.h"
#include "components/loki/source/syslog/splitter.h"

namespace alloy::loki::source_syslog {
namespace {

class MessageSink final : public incoming::LineSink {
 public:
  MessageSink(EntryMaker::Options options, std::shared_ptr<Forwarder> forwarder)
      : maker_(std::move(options)), forwarder_(std::move(forwarder)), stream_(splitting()) {}

  void add(std::string_view bytes, const incoming::Ends& ends) override {
    if (maker_.listener().protocol != "udp") {
      stream_.add(bytes);
      return gather(stream_, ends);
    }
    Splitter datagram(splitting());
    datagram.add(bytes);
    datagram.finish();
    gather(datagram, ends);
  }
  void finish(const incoming::Ends& ends, const Result<>&) override {
    stream_.finish();
    gather(stream_, ends);
  }
  void continue_from(LineSink& sink, const incoming::Ends&) override {
    auto& former = static_cast<MessageSink&>(sink);
    maker_.continue_from(former.maker_);
    stream_ = std::move(former.stream_);
    stream_.set_options(splitting());
  }

  Task<Result<>> pass_on(Duration timeout, StopToken stop) override {
    const std::span<const LogEntry> entries = batch_->entries();
    CO_TRY(co_await Forwarder::deliver_or_keep(forwarder_, entries, timeout, std::move(stop)));
    maker_.metrics().entries.add(static_cast<double>(entries.size()));
    begin_batch();
    co_return Result<>();
  }
  void drop(std::string_view reason, const Error& error) override {
    if (batch_->entries().empty()) return;
    maker_.metrics().count_dropped(reason, static_cast<double>(batch_->entries().size()));
    maker_.logger().error("no receiver takes the entries", {{"err", error}});
    begin_batch();
  }

  // Rules can make the labels far longer than the messages.
  bool is_full() const override { return labels_bytes_ > 1 << 20; }
  size_t unfinished_bytes() const override { return stream_.unfinished_bytes(); }
  bool is_between_records() const override { return stream_.is_between_messages(); }

 private:
  Splitter::Options splitting() const {
    const ListenerArguments& listener = maker_.listener();
    const bool by_nulls = listener.raw && listener.raw->use_null_terminator_delimiter;
    return {.is_raw = listener.format == Format::raw,
            .delimiter = by_nulls ? '\0' : '\n',
            .length_max = static_cast<size_t>(listener.max_message_length),
            .is_datagram = listener.protocol == "udp"};
  }

  void begin_batch() {
    batch_ = std::make_shared<LogBatchBuilder>();
    labels_bytes_ = 0;
  }

  void gather(Splitter& splitter, const incoming::Ends& ends) {
    EntryMaker::Sender sender{.ip = ends.peer.ip};
    if (ends.peer.names) sender.hostname = fmt::format("{}", fmt::join(*ends.peer.names, ","));
    const ArenaMeter meter;
    while (const auto message = splitter.next()) {
      if (!splitter.is_later_piece() || !maker_.add_piece(*message, *batch_))
        maker_.add(*message, sender, *batch_);
    }
    labels_bytes_ += meter.bytes();
  }

  EntryMaker maker_;
  const std::shared_ptr<Forwarder> forwarder_;
  Splitter stream_;
  // Each batch gets a new builder, so that a quiet connection keeps no memory.
  std::shared_ptr<LogBatchBuilder> batch_ = std::make_shared<LogBatchBuilder>();
  uint64_t labels_bytes_ = 0;
};

}  // namespace

Result<incoming::LineServerOptions> server_options(EntryMaker::Options options,
                                                   std::shared_ptr<Forwarder> forwarder,
                                                   Executor& executor) {
  const ListenerArguments& listener = options.listener;
  incoming::LineServerOptions server{
      .listen_address = listener.address,
      .make_sink = [options, forwarder = std::move(forwarder)](net::RequestMemory&) {
        return std::make_unique<MessageSink>(options, forwarder);
      }};
  size_t names_max = 10'000;
  if (listener.protocol == "udp") {
    const auto tls = listener.tls_options().value_or(std::nullopt);
    if (tls && tls->client_auth == net::ClientAuth::refuse_all)
      return fail("its guard is set but empty, so every client is refused");
    server.protocol = incoming::LineServerOptions::Protocol::udp;
    server.datagrams_at_once = static_cast<size_t>(listener.udp_queue_size);
    names_max = static_cast<size_t>(listener.udp_host_cache_size);
  } else {
    TRY(server.tls, listener.tls_options());
    server.idle_timeout = listener.idle_timeout;
    server.on_refused_connection = [metrics = options.metrics](std::string_view reason) {
      metrics->count_refused(reason);
    };
  }
  // Only rules can see the name of a sender.
  if (options.rules && !options.rules->empty())
    server.names = std::make_shared<const net::HostNames>(executor, options.clock, names_max);
  return server;
}

}  // namespace alloy::loki::source_syslog

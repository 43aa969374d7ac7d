#include "components/loki/shared/kafka/source.h"

#include "components/loki/shared/kafka/entry_gatherer.h"

namespace alloy::loki::kafka {

Result<> PlainReader::read(const Message& message, const MessageContext& context,
                           LogBatchBuilder& entries) {
  entries.entries().push_back({.labels = entries.hold(context.store.intern(context.labels)),
                               .timestamp_ns = context.timestamp_ns,
                               .line = entries.keep(message.value)});
  return {};
}

Source::Source(const Options& options)
    : options_(options),
      forwarder_(Forwarder::create(options)),
      group_(options, [&host = options.host](HealthState state, std::string message) {
        if (state == HealthState::healthy) {
          host.set_health(state, std::move(message));
        } else if (state == HealthState::unhealthy) {
          host.set_outage(std::move(message));
        }
      }) {}

Source::~Source() = default;

Result<> Source::update(SourceSettings settings, std::vector<LogsReceiverPointer> forward_to) {
  const auto shared = std::make_shared<const SourceSettings>(std::move(settings));
  TRY(group_.update({.consumer = shared->consumer,
                     .topics = shared->topics,
                     .group_id = shared->group_id,
                     .get_token = shared->get_token,
                     .gather = [this, shared]() -> std::unique_ptr<Gatherer> {
                       return std::make_unique<EntryGatherer>(options_, forwarder_, shared);
                     }}));
  forwarder_->route().set_receivers(std::move(forward_to), outgoing::no_targets);
  return {};
}

Task<> Source::run(StopToken stop) {
  TaskGroup forwarding(options_.strand, TaskGroup::Strands::shared);
  forwarding.spawn(Forwarder::run(forwarder_, stop));
  co_await group_.run(stop);
  co_await forwarding.join();
}

}  // namespace alloy::loki::kafka

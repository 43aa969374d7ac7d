#include "components/loki/shared/lines_relay.h"

#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::loki {

LinesRelay::LinesRelay(const Options& component)
    : LogsRelay(component.global_id() + ".receiver"),
      stored_(component.services.find<outgoing::StoredData>()),
      readers_(component.services.find<LogReaders>()),
      route_(stored_) {}

void LinesRelay::set_next(outgoing::LineRoute::Next next, const std::function<void()>& change) {
  if (stored_ != nullptr && !holding_) {
    holding_ = stored_->hold_lines([weak = weak_from_this()] {
      const auto self = weak.lock();
      return self && self->send_held();
    });
  }
  const auto pause = readers_ != nullptr && route_.loses_rule(next) ? readers_->pause() : nullptr;
  route_.announce(next);
  if (change) change();
  fanout().set_receivers(next.receivers);
  route_.set(std::move(next));
}

}  // namespace alloy::loki

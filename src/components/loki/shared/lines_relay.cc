#include "components/loki/shared/lines_relay.h"

#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::loki {

LinesRelay::LinesRelay(const Options& component)
    : LogsRelay(component.global_id() + ".receiver"),
      LineRules(component.services),
      stored_(component.services.find<outgoing::StoredData>()),
      route_(stored_) {}

Result<> LinesRelay::take(const LogBatch& batch) {
  return take_in_parts(this, batch, bytes_of_entry, [this](const LogBatch& lines, BatchPart part) {
    return take_part(lines, part);
  });
}

void LinesRelay::set_next(outgoing::LineRoute::Next next, outgoing::RuleDigests rules,
                          const std::function<void()>& change) {
  if (stored_ != nullptr && !holding_) {
    holding_ = stored_->hold_lines([weak = weak_from_this()] {
      const auto self = weak.lock();
      return self && self->send_held();
    });
  }
  announce_rules(std::move(rules), next.receivers);
  route_.announce(next);
  if (change) change();
  fanout().set_receivers(next.receivers);
  route_.set(std::move(next));
}

}  // namespace alloy::loki

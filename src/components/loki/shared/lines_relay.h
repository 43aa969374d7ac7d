// The base of every receiver that takes log lines and passes lines on. It sees to it that lines
// which any of them holds back stay with their destinations.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "component/component.h"
#include "components/shared/outgoing/storage/line_route.h"
#include "components/shared/outgoing/storage/line_rules.h"
#include "signals/log_parts.h"

namespace alloy::loki {

// A relay has to be owned by a shared_ptr.
class LinesRelay : public LogsRelay,
                   public outgoing::LeadsLinesToDestinations,
                   public outgoing::LineRules,
                   public std::enable_shared_from_this<LinesRelay> {
 public:
  explicit LinesRelay(const Options& component);

  outgoing::OutputIdentity line_destinations() const final { return route_.destinations(); }

 protected:
  // `change` is called when the lines that were held for the former receivers have left.
  void set_next(outgoing::LineRoute::Next next, outgoing::RuleDigests rules,
                const std::function<void()>& change = nullptr);
  Result<> pass_on(const LogBatch& batch) { return fanout().receive(batch); }
  const outgoing::LineRoute& route() const { return route_; }

 private:
  using LogsRelay::fanout;

  Result<> take(const LogBatch& batch) final;
  // A large batch comes in parts (signals/log_parts.h).
  virtual Result<> take_part(const LogBatch& batch, BatchPart part) = 0;
  // Flushes all held lines, because the destination's tenant or account is about to change. Returns
  // whether there were any. It may be called on any thread.
  virtual bool send_held() = 0;

  outgoing::StoredData* const stored_;  // This service may be null.
  outgoing::LineRoute route_;
  std::shared_ptr<void> holding_;  // See StoredData::hold_lines().
};

}  // namespace alloy::loki

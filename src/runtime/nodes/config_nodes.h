// The nodes of blocks that configure the program itself: logging, tracing, and its services.
#pragma once

#include <memory>
#include <string>

#include "runtime/async_lock.h"
#include "runtime/environment.h"
#include "runtime/nodes/value_nodes.h"
#include "services/own_logs.h"
#include "services/tracer.h"

namespace alloy::runtime {

// The node of the `logging` block, which sets the level, format and receivers of the own log.
class LoggingNode final : public PassiveNode {
 public:
  LoggingNode(Environment& environment, std::weak_ptr<NodeOwner> owner)
      : PassiveNode(environment, "logging", "", std::move(owner)),
        sink_(environment.options.log_sink),
        own_logs_(environment.options.services.find<OwnLogs>()),
        is_copy_(environment.preparation != nullptr) {}
  Task<Outcome> evaluate(BlockContext context) override;

 private:
  std::shared_ptr<LogSink> sink_;
  OwnLogs* own_logs_;  // Null if the program has no such service.
  const bool is_copy_;
};

// The node of the `tracing` block, which sets the sampling and receivers of the program's traces.
class TracingNode final : public PassiveNode {
 public:
  TracingNode(Environment& environment, std::weak_ptr<NodeOwner> owner)
      : PassiveNode(environment, "tracing", "", std::move(owner)),
        tracer_(environment.options.services.find<Tracer>()) {}
  Task<Outcome> evaluate(BlockContext context) override;
  Task<> close() override;

 private:
  Tracer* tracer_;  // Null if the program has no tracer.
};

// The block of a service, such as http.
class ServiceNode final : public Node {
 public:
  ServiceNode(Environment& environment, ConfiguredService& service, std::weak_ptr<NodeOwner> owner)
      : Node(Kind::service, service.block_name(), "", std::move(owner)),
        executor_(environment.options.executor),
        service_(service),
        logger_(Logger(environment.options.log_sink)
                    .with({{"service", std::string(service.block_name())}})),
        preparation_(environment.preparation) {}
  AnyExecutor strand() const override { return executor_.any(); }
  Task<Outcome> evaluate(BlockContext context) override;
  Task<std::string> shut_for_new_guards(BlockContext context) override;
  // Does nothing if the service has these arguments.
  Task<Outcome> configure(std::shared_ptr<const void> arguments);
  // Returns the arguments in force, or null if the last attempt to apply them failed.
  std::shared_ptr<const void> arguments() const;

 private:
  Executor& executor_;
  ConfiguredService& service_;
  const Logger logger_;
  Preparation* const preparation_;
  GuardsInText guards_in_text_;
  AsyncLock configuring_;
  mutable Mutex mutex_;
  std::shared_ptr<const void> arguments_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime

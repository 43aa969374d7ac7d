#include "app/peers/discover_once.h"

#include <algorithm>
#include <optional>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "base/mutex.h"
#include "component/registry.h"
#include "components/discovery/shared/discovery.h"
#include "schema/decode.h"
#include "syntax/parser.h"

namespace alloy::app {
namespace {

constexpr Duration discovery_timeout = 1min;

// Fails in a build that leaves the component out.
Result<const ComponentType*> component_type(std::string_view name) {
  const auto all = built_in_components();
  const auto found = std::ranges::find(all, name, &ComponentType::name);
  if (found == all.end())
    return fail(fmt::format("this needs {}, which is left out of this build", name));
  return *found;
}

// Records the targets or the error from the component's first discovery.
class FirstLook final : public ComponentHost {
 public:
  void set_exports(std::shared_ptr<const void> exports) override {
    const MutexLock lock(mutex_);
    targets_ = static_cast<const discovery::Exports*>(exports.get())->targets;
    said_.notify();
  }
  // A discovery component only reports its health when a lookup has failed.
  void set_health(HealthState, std::string message) override {
    const MutexLock lock(mutex_);
    problem_ = std::move(message);
    said_.notify();
  }

  Task<Wake> wait(StopToken stop) { return said_.wait(std::move(stop), discovery_timeout); }
  Result<TargetList> result() const {
    const MutexLock lock(mutex_);
    if (problem_) return fail(*problem_);
    if (!targets_) return fail("no answer within a minute", ErrorKind::timeout);
    return *targets_;
  }

 private:
  mutable Mutex mutex_;
  std::optional<TargetList> targets_ GUARDED_BY(mutex_);
  std::optional<std::string> problem_ GUARDED_BY(mutex_);
  Event said_;
};

}  // namespace

Task<Result<TargetList>> discover_once(Executor* executor, std::string_view component,
                                       std::string_view body, Variables variables, StopToken stop) {
  CO_TRY(const ComponentType* const type, component_type(component));
  const auto parsed = syntax::parse_file(std::string(component), std::string(body));
  if (!parsed) co_return std::unexpected(parsed.error().to_error());
  EvaluationBudget budget({}, stop);
  const auto arguments =
      decode(*type->arguments, (*parsed)->body(), {variables, component, budget});
  if (!arguments) co_return fail(arguments.error().to_string(), ErrorKind::invalid);

  MetricRegistry metrics;
  const Services services;
  FirstLook look;
  const AnyExecutor strand = executor->strand();
  const auto looker = type->create({.id = std::string(component) + ".peers",
                                    .label = "peers",
                                    .module_path = "",
                                    .data_path = "",
                                    .logger = Logger(),
                                    .metrics = metrics,
                                    .executor = *executor,
                                    .strand = strand,
                                    .clock = real_clock(),
                                    .services = services,
                                    .stability_min = Stability::experimental,
                                    .host = look});
  const auto applied =
      co_await boost::asio::co_spawn(strand, looker->apply(*arguments), boost::asio::use_awaitable);
  if (!applied) co_return std::unexpected(applied.error());
  StopSource over;
  TaskGroup running(strand, TaskGroup::Strands::shared);
  running.spawn(looker->run(over.get_token()));
  co_await look.wait(std::move(stop));
  // After a failed lookup, the component exports no targets and only then reports the error.
  co_await boost::asio::post(strand, boost::asio::use_awaitable);
  over.request_stop();
  co_await running.join();
  co_return look.result();
}

}  // namespace alloy::app

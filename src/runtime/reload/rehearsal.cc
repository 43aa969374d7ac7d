#include "runtime/reload/rehearsal.h"

#include "component/start_rules.h"
#include "runtime/component_roles.h"
#include "schema/encode.h"
#include "services/identity.h"
#include "signals/series.h"

namespace alloy::runtime {
namespace {

// No folder can be made below this path, so the copy stops where it would open its queue.
constexpr std::string_view no_folder = "/dev/null/rehearsal";

class IgnoringHost final : public ComponentHost {
 public:
  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState, std::string) override {}
};

// A copy would open the same queue as the running component if an otelcol.storage.file names it.
bool names_storage(const Value& block) {
  if (!block.is_object()) return false;
  return std::ranges::any_of(block.as_object()->members(), [](const Object::Member& member) {
    return member.key == "storage" ? !member.value.is_null() : names_storage(member.value);
  });
}

}  // namespace

Task<Result<>> rehearse_update(const ComponentType* type, Options of_running,
                               std::shared_ptr<const void> arguments) {
  CO_TRY(StartRules::check(*type->arguments, arguments.get(), of_running.stability_min));
  if (!takes_telemetry(*type) || names_storage(encode(*type->arguments, arguments.get())))
    co_return Result<>();
  Services services;
  if (auto* store = of_running.services.find<SeriesStore>()) services.add(*store);
  if (auto* identity = of_running.services.find<Identity>()) services.add(*identity);
  MetricRegistry metrics;
  IgnoringHost host;
  const auto silence = std::make_shared<LogSink>([](std::string_view) {});
  const auto copy = type->create({.id = of_running.id,
                                  .label = of_running.label,
                                  .module_path = of_running.module_path,
                                  .data_path = std::string(no_folder),
                                  .logger = Logger(silence),
                                  .metrics = metrics,
                                  .executor = of_running.executor,
                                  .strand = of_running.executor.strand(),
                                  .clock = of_running.clock,
                                  .services = services,
                                  .stability_min = of_running.stability_min,
                                  .host = host});
  Result<> built;
  try {
    built = co_await copy->apply(arguments);
  } catch (const std::exception& thrown) {
    built = fail(thrown.what());
  }
  if (!built && built.error().message().contains("/dev/null")) co_return Result<>();
  co_return built;
}

}  // namespace alloy::runtime

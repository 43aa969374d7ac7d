#include "app/testing/tested_config.h"

#include "component/components_within.h"
#include "component/registry.h"

namespace alloy::app::testing {
namespace {

// A block of the program itself, such as `http`: what it says is checked, and that is all.
class CheckedBlock final : public runtime::ConfiguredService {
 public:
  explicit CheckedBlock(const runtime::ServiceBlock& block) : block_(block) {}

  std::string_view block_name() const override { return block_.name; }
  const Schema* arguments() const override { return block_.arguments; }
  Task<Result<>> configure(std::shared_ptr<const void>) override { co_return Result<>(); }

 private:
  const runtime::ServiceBlock block_;
};

Task<> load_into(runtime::Controller* controller, runtime::ConfigSource source,
                 runtime::LoadResult* result) {
  *result = co_await controller->load(std::move(source));
}

}  // namespace

std::vector<std::unique_ptr<runtime::ConfiguredService>> checked_blocks(
    const std::vector<runtime::ServiceBlock>& blocks) {
  std::vector<std::unique_ptr<runtime::ConfiguredService>> services;
  services.reserve(blocks.size());
  for (const runtime::ServiceBlock& block : blocks)
    services.push_back(std::make_unique<CheckedBlock>(block));
  return services;
}

TestedConfig::TestedConfig(TestContext& context, WallTime start)
    : context_(context),
      clock_(start),
      log_sink_(std::make_shared<LogSink>([](std::string_view) {}, clock_)),
      listening_(log_sink_->add_listener([this](LogLevel level, WallTime, std::string_view line) {
        if (level >= LogLevel::warn) complaints_.emplace_back(line);
      })) {
  services_.add<SeriesStore>(context_.store);
  services_.add<Identity>(identity_);
  services_.add<OwnLogs>(own_logs_);
  services_.add<MetricRegistry>(metrics_);
  services_.add<TestDoubles>(doubles_);
  configured_services_ = checked_blocks(context_.services);
  controller_ = runtime::Controller::create(controller_options());
}

TestedConfig::~TestedConfig() { context_.thread.finish(controller_->shutdown(), clock_); }

runtime::ControllerOptions TestedConfig::controller_options() {
  std::vector<runtime::ConfiguredService*> blocks;
  for (const auto& block : configured_services_) blocks.push_back(block.get());
  return {.id = "",
          .components = stubbed_components(),
          .components_left_out = components_left_out(),
          .executor = context_.thread.executor(),
          .clock = clock_,
          .log_sink = log_sink_,
          .services = services_,
          .configured_services = std::move(blocks),
          .storage_path = context_.storage_path,
          .stability_min = context_.stability_min,
          .community_enabled = context_.community_enabled};
}

runtime::LoadResult TestedConfig::load(const runtime::ConfigSource& source) {
  runtime::LoadResult result;
  context_.thread.finish(load_into(controller_.get(), source, &result), clock_);
  settle();
  return result;
}

std::vector<std::string> TestedConfig::component_ids() const {
  std::vector<std::string> ids;
  for (const ComponentInfo& info : components_within(*controller_, ""))
    ids.push_back(info.global_id());
  return ids;
}

}  // namespace alloy::app::testing

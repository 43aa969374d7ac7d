// otelcol.processor.resourcedetection says where this program runs.
#include <algorithm>
#include <stop_token>

#include "base/mutex.h"
#include "components/otelcol/processor/resourcedetection/detectors.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/held_batches.h"
#include "components/otelcol/shared/processing/processor.h"
#include "text/number_text.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::resourcedetection {
namespace {

using otlp::AnyValue;

constexpr std::string_view schema_url = "https://opentelemetry.io/schemas/1.40.0";

class ResourceDetection final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  Result<> configure(const Arguments& arguments) override {
    for (const auto* expressions :
         {&arguments.ec2.tags, &arguments.azure.tags, &arguments.nova.labels}) {
      for (const std::string& source : *expressions) TRY(SearchExpression::create(source));
    }
    auto copy = std::make_shared<Arguments>(arguments);
    copy->output = {};
    const MutexLock lock(mutex_);
    arguments_ = std::move(copy);
    detected_ = nullptr;
    if (is_running_) changed_.notify();
    return {};
  }

  Task<> run(StopToken stop) override {
    while (!stop.stop_requested()) {
      const std::shared_ptr<const Arguments> arguments = start();
      auto detected = std::make_shared<const Detected>(co_await detect(arguments, options(), stop));
      const std::string& problem = detected->problem;
      options().host.set_health(problem.empty() ? HealthState::healthy : HealthState::unhealthy,
                                problem.empty() ? "started component" : problem);
      finish(arguments, std::move(detected));
      const Duration interval = arguments->refresh_interval;
      co_await changed_.wait(stop, interval > 0s ? interval : Duration::max());
    }
  }

 private:
  std::shared_ptr<const Arguments> start() {
    const MutexLock lock(mutex_);
    is_running_ = true;
    return arguments_;
  }

  void finish(const std::shared_ptr<const Arguments>& arguments,
              std::shared_ptr<const Detected> detected) {
    MutexLock lock(mutex_);
    if (arguments != arguments_) return;  // The arguments have changed, so detection starts again.
    if (detected_ != nullptr) {
      if (!detected->problem.empty() || detected->facts.empty()) return;
      // A detector that misses one refresh mustn't change the identity of every series.
      auto merged = std::make_shared<Detected>(*detected);
      merged->facts.insert(detected_->facts.begin(), detected_->facts.end());
      detected = std::move(merged);
    }
    detected_ = std::move(detected);
    attributes_.set(static_cast<double>(detected_->facts.size()));
    HeldBatches held = held_.take();
    lock.unlock();
    held.pass_on([this](const otlp::Batch& batch) { return take(batch); }, options().logger);
  }

  Result<> take(const otlp::Batch& batch) override {
    MutexLock lock(mutex_);
    const std::shared_ptr<const Arguments> arguments = arguments_;
    const std::shared_ptr<const Detected> detected = detected_;
    if (detected == nullptr) {
      if (held_.hold(batch)) return {};
      return fail("the detectors have not answered yet");
    }
    lock.unlock();
    EditedBatch edited(batch, options().clock);
    if (detected->facts.empty()) return pass(std::move(edited));
    TRY(edited.visit(ottl::Level::resource, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      const otlp::Resource& resource = context.resource->read();
      for (const auto& [name, fact] : detected->facts) {
        const bool is_there = resource.attributes.find(name) != nullptr;
        if (is_there && !arguments->override_existing) continue;
        context.resource->edit().attributes.set(context.scratch, name,
                                                value_of(fact, context.scratch));
      }
      if (detected->has_schema && context.resource_schema_url.read().empty()) {
        context.resource_schema_url.set(schema_url);
      }
      return ottl::Verdict::keep;
    }));
    return pass(std::move(edited));
  }

  static AnyValue value_of(const Fact& fact, Scratch& scratch) {
    const auto number = fact.is_number ? parse_integer(fact.values.front()) : std::nullopt;
    if (number) return AnyValue::integer(*number);
    if (!fact.is_list) return AnyValue::text(fact.values.front());
    const AnyValue list = AnyValue::array(scratch);
    for (const std::string& value : fact.values) {
      list.as_array().push_back(scratch, AnyValue::text(value));
    }
    return list;
  }

  Gauge& attributes_ = options().metrics.gauge("otelcol_resourcedetection_attributes_detected",
                                               "Attributes that the detectors have found.");
  Event changed_;
  Mutex mutex_;
  std::shared_ptr<const Arguments> arguments_ GUARDED_BY(mutex_);
  // Null until all detectors were asked.
  std::shared_ptr<const Detected> detected_ GUARDED_BY(mutex_);
  bool is_running_ GUARDED_BY(mutex_) = false;
  HeldBatches held_ GUARDED_BY(mutex_);
};

}  // namespace
}  // namespace alloy::otelcol::resourcedetection

namespace alloy {

extern constexpr ComponentType otelcol_processor_resourcedetection = {
    .name = "otelcol.processor.resourcedetection",
    .doc = "Adds information about the machine or cloud that this program runs on.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::resourcedetection::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::resourcedetection::ResourceDetection>>,
};

}  // namespace alloy

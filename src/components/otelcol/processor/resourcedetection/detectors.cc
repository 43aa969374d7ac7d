#include "components/otelcol/processor/resourcedetection/detectors.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/backoff.h"
#include "components/otelcol/processor/resourcedetection/platforms.h"
#include "components/shared/exporter/side_by_side.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::resourcedetection {
namespace {

// Detectors that are not in the table of platforms.
constexpr std::pair<std::string_view, Detect> detectors[] = {
    {"env", detect_environment},
    {"system", detect_system},
    {"heroku", detect_heroku},
    {"lambda", detect_lambda},
    {"elasticbeanstalk", detect_beanstalk},
    {"dynatrace", detect_dynatrace},
    {"consul", detect_consul},
    {"docker", detect_docker},
    {"openshift", detect_openshift},
    {"kubernetes_node", detect_node},
    {"kubeadm", detect_kubeadm},
    {"ec2", detect_ec2},
    {"ecs", detect_ecs},
    {"eks", detect_eks},
    {"gcp", detect_gcp},
};

const auto* find_detector(std::string_view name) {
  const auto* found =
      std::ranges::find(detectors, name, &std::pair<std::string_view, Detect>::first);
  return found == std::end(detectors) ? nullptr : found;
}

Task<Result<Facts>> ask(std::string_view name, const Search& search) {
  if (const Platform* platform = find_platform(name)) return ask_platform(platform, search);
  return find_detector(name)->second(search);
}

// Tells whether the user requires a result from this detector.
bool is_needed(std::string_view name, const Arguments& arguments) {
  const std::pair<std::string_view, bool> own[] = {
      {"ec2", arguments.ec2.fail_on_missing_metadata},
      {"nova", arguments.nova.fail_on_missing_metadata},
      {"upcloud", arguments.upcloud.fail_on_missing_metadata},
      {"vultr", arguments.vultr.fail_on_missing_metadata},
      {"tencent_cvm", arguments.tencent_cvm.fail_on_missing_metadata},
      {"alibaba_ecs", arguments.alibaba_ecs.fail_on_missing_metadata}};
  return arguments.fail_on_missing_metadata ||
         std::ranges::find(own, std::pair(name, true)) != std::end(own);
}

void count_detection(MetricRegistry& metrics, std::string_view detector, const Result<Facts>& facts,
                     std::chrono::duration<double> time) {
  const MetricLabels labels = {{"detector", std::string(detector)},
                               {"outcome", facts ? "success" : "failure"}};
  metrics.counter("otelcol_resourcedetection_detector_results_total", "Runs of a detector.", labels)
      .add();
  metrics
      .histogram("otelcol_resourcedetection_detector_duration_seconds",
                 "How long a detector took, with its retries.",
                 {0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10, 30},
                 labels)
      .observe(time.count());
}

// Retries a required detector until it succeeds or the time is up.
Task<> ask_with_retries(std::string_view name, const Search* search, Result<Facts>* out) {
  Clock& clock = search->options->clock;
  const SteadyTime began = clock.steady();
  Backoff backoff(1s, 30s);
  const bool is_repeated =
      is_needed(name, *search->arguments) && search->arguments->timeout > Duration::zero();
  while (true) {
    const Duration pause = backoff.next();
    auto facts = co_await ask(name, *search);
    // A detector that was stopped by the timeout must not replace earlier results.
    if (facts || *out || !search->stop.stop_requested()) *out = std::move(facts);
    if (*out || !is_repeated || co_await clock.sleep(pause, search->stop) != Wake::elapsed) break;
  }
  count_detection(search->options->metrics, name, *out, clock.steady() - began);
}

// A timeout of 0 means no limit.
Task<> stop_after(Clock* clock, Duration timeout, StopSource source) {
  if (timeout <= Duration::zero()) co_return;
  co_await clock->sleep(timeout, source.get_token());
  source.request_stop();
}

// Returns this program's environment, unless a test provides another.
Result<std::shared_ptr<clouds::CloudContext>> context_of(const Options& options) {
  if (auto* made_up = options.services.find<clouds::CloudContext>())
    return std::shared_ptr<clouds::CloudContext>(std::shared_ptr<void>(), made_up);
  return clouds::make_context(options.executor, options.clock);
}

}  // namespace

Result<> Arguments::validate() const {
  if (detectors.empty()) return fail("at least one detector must be specified");
  for (const std::string& detector : detectors) {
    if (find_platform(detector) == nullptr && find_detector(detector) == nullptr)
      return fail("invalid detector: " + detector);
  }
  return {};
}

Result<> add_labels(Findings& findings, std::string_view prefix,
                    const std::vector<std::string>& expressions,
                    const std::vector<std::pair<std::string, std::string>>& labels) {
  for (const std::string& source : expressions) {
    TRY(const auto expression, SearchExpression::create(source));
    for (const auto& [name, value] : labels)
      if (expression.matches(name)) findings.add_label(fmt::format("{}{}", prefix, name), value);
  }
  return {};
}

Task<Detected> detect(std::shared_ptr<const Arguments> arguments, const Options& options,
                      StopToken stop) {
  Detected all;
  auto cloud_context = context_of(options);
  if (!cloud_context) {
    all.problem = cloud_context.error().message();
    co_return all;
  }
  StopSource time_is_up;
  const std::stop_callback relay(stop, [time_is_up]() mutable { time_is_up.request_stop(); });
  const Search search{.arguments = arguments,
                      .options = &options,
                      .cloud_context = *std::move(cloud_context),
                      .stop = time_is_up.get_token()};
  const std::vector<std::string>& names = arguments->detectors;
  std::vector<Result<Facts>> answers(names.size(), fail("it has not answered in time"));
  TaskGroup timer(options.strand, TaskGroup::Strands::shared);
  timer.spawn(stop_after(&options.clock, arguments->timeout, time_is_up));
  co_await run_side_by_side(names.size(), names.size(), [&](size_t i) {
    return ask_with_retries(names[i], &search, &answers[i]);
  });
  time_is_up.request_stop();
  co_await timer.join();
  for (size_t i = 0; i < names.size(); ++i) {
    if (answers[i]) {
      const bool has_conventions = names[i] != "env" && names[i] != "dynatrace";
      all.has_schema = all.has_schema || (has_conventions && !answers[i]->empty());
      all.facts.merge(*answers[i]);  // The values of earlier detectors win.
      continue;
    }
    const Error& error = answers[i].error();
    options.logger.warn("a detector has found nothing", {{"detector", names[i]}, {"err", error}});
    if (is_needed(names[i], *arguments) && all.problem.empty())
      all.problem = fmt::format("the detector {} has found nothing: {}", names[i], error.message());
  }
  co_return all;
}

}  // namespace alloy::otelcol::resourcedetection

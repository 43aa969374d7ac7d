// Runs discoverers and publishes their targets.
#include "components/discovery/shared/discovery.h"

#include "services/identity.h"
#include "services/live_debugging.h"

namespace alloy::discovery {
namespace {

// The delay between the first change and the publication of a list. It combines many changes into
// one.
constexpr Duration publish_delay = 1s;
// After a list was published without that delay, the next one waits this long.
constexpr Duration prompt_pause = 250ms;

DiscoveryContext make_context(const Options& options, Summaries& summaries) {
  const auto* identity = options.services.find<Identity>();
  return {.executor = options.executor,
          .strand = options.strand,
          .clock = options.clock,
          .metrics = options.metrics,
          .services = options.services,
          .logger = options.logger,
          .user_agent = "Prometheus/" + (identity != nullptr ? identity->version : "unknown"),
          .summaries = summaries,
          .data_path = options.data_path};
}

}  // namespace

void TargetSink::update(std::vector<TargetGroup> groups) {
  MutexLock lock(mutex_);
  const bool changed = std::exchange(is_beginning_, false) ? groups_.replace(std::move(groups))
                                                           : groups_.update(std::move(groups));
  if (changed) changed_.notify();
}

void TargetSink::replace(std::vector<TargetGroup> groups) {
  MutexLock lock(mutex_);
  const bool is_first = std::exchange(is_beginning_, false);
  if (is_first && is_hasty_) has_first_list_ = true;
  // The first result is published even if it is empty.
  if (groups_.replace(std::move(groups)) || is_first) changed_.notify();
}

void TargetSink::report(Result<> result) {
  {
    MutexLock lock(mutex_);
    if (result && !problem_) return;
    problem_ = result ? std::nullopt : std::optional(std::move(result).error());
  }
  changed_.notify();
}

void TargetSink::begin() {
  MutexLock lock(mutex_);
  is_beginning_ = true;
  is_prompt_ = false;
}

std::vector<Target> TargetSink::list() const {
  MutexLock lock(mutex_);
  return groups_.list();
}

std::set<std::string> TargetSink::sources() const {
  MutexLock lock(mutex_);
  return groups_.sources();
}

std::optional<Error> TargetSink::problem() const {
  MutexLock lock(mutex_);
  return problem_;
}

DiscoveryRunner::DiscoveryRunner(const Options& options, std::function<void(TargetList)> publish,
                                 std::function<void(std::string)> set_health)
    : summaries_(options.metrics, options.clock),
      context_(make_context(options, summaries_)),
      global_id_(options.global_id()),
      publish_(std::move(publish)),
      set_health_(std::move(set_health)) {}

void DiscoveryRunner::set(std::unique_ptr<Discoverer> discoverer) {
  next_ = std::move(discoverer);
  current_stop_.request_stop();
  has_next_.notify();
}

Task<> DiscoveryRunner::run(StopToken stop) {
  TaskGroup publisher(context_.strand, TaskGroup::Strands::shared);
  publisher.spawn(publish_changes(stop));
  while (!stop.stop_requested()) {
    if (next_ == nullptr) {
      co_await has_next_.wait(stop);
      continue;
    }
    const auto current = std::move(next_);
    current_stop_ = StopSource();
    const std::stop_callback pass_on(stop,
                                     [inner = current_stop_] mutable { inner.request_stop(); });
    sink_.begin();
    co_await current->run(sink_, current_stop_.get_token());
  }
  co_await publisher.join();
}

Task<> DiscoveryRunner::publish_changes(StopToken stop) {
  std::optional<TargetList> published;
  bool was_failing = false;
  while (co_await sink_.changed().wait(stop) == Wake::notified) {
    const bool is_prompt = sink_.is_prompt();
    if (!sink_.take_first_list() && !is_prompt &&
        co_await context_.clock.sleep(publish_delay, stop) != Wake::elapsed)
      co_return;
    std::vector<Target> found = sink_.list();
    if (const size_t count = std::erase(found, Target()); count > 0)
      context_.logger.warn("targets are left out, because they repeat too many long labels",
                           {{"count", count}});
    TargetList targets(std::move(found));
    if (!published || *published != targets) {
      published = targets;
      show(targets);
      publish_(std::move(targets));
    }
    // As in Grafana Alloy, the component stays healthy after a failure, but its message reports the
    // problem.
    if (const auto problem = sink_.problem()) {
      was_failing = true;
      set_health_("the last look for targets failed: " + problem->message());
    } else if (std::exchange(was_failing, false)) {
      set_health_("found targets");
    }
    if (is_prompt) co_await context_.clock.sleep(prompt_pause, stop);
  }
}

// Shows the targets to live debugging.
void DiscoveryRunner::show(const TargetList& targets) const {
  const LiveDebugging::Channel channel(context_.services.find<LiveDebugging>(), global_id_);
  if (!channel.is_watched()) return;
  LiveData data{.type = LiveDataType::target, .count = targets.size()};
  if (channel.is_read()) {
    std::string text = "[";
    for (const Target& target : targets) {
      if (text.size() > 1) text += " ";
      text += target.describe();
    }
    data.records = {text + "]"};
  }
  channel.publish(data);
}

}  // namespace alloy::discovery

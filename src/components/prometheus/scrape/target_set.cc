// Starts and ends the loops of targets.
#include "components/prometheus/scrape/target_set.h"

#include <algorithm>

#include <fmt/format.h>

#include "signals/long_targets.h"

namespace alloy::prometheus::scrape {

namespace {

// A node that leaves its cluster waits this long for the answers to its last scrapes.
constexpr Duration last_scrape_timeout = 5s;

std::unique_ptr<ScrapeBuffers> make_buffers(const Options& options) {
  if (options.services.find<ScrapeBuffers>() != nullptr) return nullptr;
  return std::make_unique<ScrapeBuffers>(1, options.clock);
}

// Keeps one copy of the settings per histogram choice, which all targets with that choice share.
class ChosenSettings {
 public:
  explicit ChosenSettings(std::shared_ptr<const LoopSettings> usual) {
    known_.emplace(HistogramChoice(), std::move(usual));
  }
  const std::shared_ptr<const LoopSettings>& of(const ScrapeTarget& target) {
    auto& settings = known_[target.histograms];
    if (!settings) {
      const LoopSettings& usual = *known_.at(HistogramChoice());
      settings = std::make_shared<const LoopSettings>(usual.with(target.histograms));
    }
    return settings;
  }

 private:
  std::map<HistogramChoice, std::shared_ptr<const LoopSettings>> known_;
};

std::shared_ptr<const LoopSettings> beyond_target_limit(LoopSettings settings, size_t targets,
                                                        size_t limit) {
  settings.forced_error =
      fmt::format("target_limit exceeded (number of targets: {}, limit: {})", targets, limit);
  return std::make_shared<const LoopSettings>(std::move(settings));
}

std::shared_ptr<void> show(const Options& options, const ScrapeSource& source) {
  auto* page = options.services.find<ScrapedTargets>();
  return page == nullptr ? nullptr : page->add(options.global_id(), source);
}

}  // namespace

TargetSet::TargetSet(SeriesStore& store, MetricsFanout& receivers, ScrapeMetrics& metrics,
                     const Options& options)
    : shed_(options.logger, options.clock, wake_),
      own_buffers_(make_buffers(options)),
      environment_{
          .store = store,
          .receivers = receivers,
          .metrics = metrics,
          .buffers = own_buffers_ ? *own_buffers_ : *options.services.find<ScrapeBuffers>(),
          .clock = options.clock,
          .logger = options.logger,
          .shed = shed_,
          .stop = stop_.get_token(),
          .memory = options.services.find<MemoryBudget>(),
          .gate = options.services.find<ScrapeGate>(),
          .tracer = options.services.find<Tracer>()},
      tasks_(options.executor.any()),
      shown_(show(options, *this)) {}

TargetSet::~TargetSet() = default;

std::unordered_set<uint64_t> TargetSet::hashes_of_labels() const {
  std::unordered_set<uint64_t> hashes;
  const MutexLock lock(mutex_);
  for (const auto& [key, loop] : loops_) hashes.insert(loop->labels().hash());
  return hashes;
}

size_t TargetSet::size() const {
  const MutexLock lock(mutex_);
  return loops_.size();
}

// Targets whose labels the set doesn't have yet are left out unless `room` admits them.
std::map<uint64_t, ScrapeTarget> TargetSet::resolve(const TargetList& targets,
                                                    std::span<const ClusterTerm> terms,
                                                    const TargetDefaults& defaults,
                                                    TargetRoom* room, size_t& failed) {
  std::map<uint64_t, ScrapeTarget> resolved;
  if (targets.empty()) return resolved;
  const std::unordered_set<uint64_t> present = hashes_of_labels();
  std::unordered_set<uint64_t> waiting;  // Discovery often names a target several times.
  size_t index = 0;
  size_t long_bytes = 0;
  size_t too_long = 0;
  for (const Target& target : targets) {
    const ClusterTerm term = terms.empty() ? ClusterTerm() : terms[index++];
    auto scrape_target = make_scrape_target(target, defaults);
    if (scrape_target) {
      if (scrape_target->is_dropped) continue;
      const size_t bytes =
          scrape_target->url.size() + bytes_of_labels(scrape_target->public_labels);
      if (!admit_target(long_bytes, bytes, bytes_of_labels(target))) {
        ++too_long;
        continue;
      }
      scrape_target->set_term(term);
      const uint64_t key = scrape_target->key();
      if (resolved.contains(key) || waiting.contains(key)) continue;
      if (present.contains(scrape_target->public_labels.hash()) ||
          (room != nullptr && room->admit()))
        resolved.emplace(key, *std::move(scrape_target));
      else
        waiting.insert(key);
      continue;
    }
    ++failed;
    environment_.logger.error("Creating target failed", {{"err", scrape_target.error()},
                                                         {"target", target.describe()},
                                                         {"scrape_pool", defaults.job}});
  }
  failed += too_long;
  if (too_long > 0)
    environment_.logger.error(
        "Creating target failed",
        {{"err", too_many_long_targets}, {"targets", too_long}, {"scrape_pool", defaults.job}});
  return resolved;
}

void TargetSet::update(const TargetList& targets, std::span<const ClusterTerm> terms,
                       const TargetDefaults& defaults, std::shared_ptr<const LoopSettings> settings,
                       size_t target_limit, const TargetList& moved) {
  const SteadyTime start_time = environment_.clock.steady();
  size_t failed = 0;
  room_.begin(size());
  auto wanted = resolve(targets, terms, defaults, &room_, failed);
  const size_t count = wanted.size() + room_.waiting();
  unfinished_ = nullptr;
  if (room_.waiting() > 0) {
    unfinished_ = std::make_unique<Unfinished>(targets, std::vector(terms.begin(), terms.end()),
                                               defaults, settings, target_limit);
  }
  if (target_limit > 0 && count > target_limit) {
    environment_.metrics.count_target_limit();
    settings = beyond_target_limit(*settings, count, target_limit);
  }
  environment_.metrics.set_targets(count, target_limit);
  size_t ignored = 0;
  const auto elsewhere = resolve(moved, {}, defaults, nullptr, ignored);

  ChosenSettings chosen(std::move(settings));

  const auto waiting = std::exchange(due_, {});
  const MutexLock lock(mutex_);
  Loops before = std::exchange(loops_, {});
  for (auto target = wanted.begin(); target != wanted.end();) {
    const auto loop = before.find(target->first);
    if (loop == before.end()) {
      ++target;
      continue;
    }
    const auto& its_settings = chosen.of(target->second);
    loop->second->update(std::move(target->second), its_settings);
    loops_.insert(before.extract(loop));
    target = wanted.erase(target);
  }
  // If an old and a new target have the same labels, only the way to reach it has changed. Its
  // series continue.
  std::multimap<uint64_t, Loops::iterator> by_labels;
  for (auto loop = before.begin(); loop != before.end(); ++loop) {
    by_labels.emplace(loop->second->labels().hash(), loop);
  }
  for (auto& [key, target] : wanted) {
    const auto& its_settings = chosen.of(target);
    const auto same = by_labels.find(target.public_labels.hash());
    if (same == by_labels.end()) {
      auto loop = std::make_unique<TargetLoop>(environment_, std::move(target), its_settings);
      if (is_running_) schedule(*loop);
      loops_.emplace(key, std::move(loop));
      continue;
    }
    auto loop = std::move(same->second->second);
    loop->update(std::move(target), its_settings);
    loops_.emplace(key, std::move(loop));
    before.erase(same->second);
    by_labels.erase(same);
  }
  for (auto& [key, loop] : before) {
    if (!is_running_) continue;  // A loop that has never run needn't be ended.
    loop->end(elsewhere.contains(key) ? TargetLoop::Ending::handed_over
                                      : TargetLoop::Ending::with_markers);
    const TargetLoop* const place = loop.get();
    ending_.emplace(place, std::move(loop));
  }
  for (const auto& [when, loop] : waiting) schedule(*loop);
  wake_.notify();
  const Duration took = environment_.clock.steady() - start_time;
  environment_.metrics.count_sync(std::chrono::duration<double>(took).count(), failed);
}

// Retries the targets that wait for memory. Returns when to call it again.
SteadyTime TargetSet::look_after_waiting() {
  if (!unfinished_) return SteadyTime::max();
  const Duration interval = unfinished_->defaults.interval;
  const auto pass = [this] {
    const auto last = std::move(unfinished_);
    update(last->targets, last->terms, last->defaults, last->settings, last->target_limit, {});
  };
  const auto count_missed = [&](size_t missed) {
    environment_.metrics.count_shed(ShedReason::memory, missed);
    shed_.count(ShedReason::memory, interval, missed);
  };
  return room_.look_after_waiting(environment_.clock, size(), interval, pass, count_missed);
}

void TargetSet::silence_former_series() {
  {
    const MutexLock lock(mutex_);
    for (const auto& [key, loop] : loops_) loop->note_new_tenant();
  }
  bool has_changed = false;
  for (const auto& [place, loop] : ending_) {
    if (loop->is_handed_over() || loop->is_silent()) continue;
    loop->end(TargetLoop::Ending::silent);
    has_changed = true;
  }
  if (!has_changed) return;
  for (const auto& [when, loop] : std::exchange(due_, {})) schedule(*loop);
}

void TargetSet::schedule(TargetLoop& loop) {
  // A target that has just been scraped is mostly the last one to be due.
  if (const auto when = loop.next_turn())
    due_.emplace_hint(due_.end(), *when, &loop);
  else
    ending_.erase(&loop);
}

Task<> TargetSet::run(StopToken stop, Look look) {
  is_running_ = true;
  {
    const MutexLock lock(mutex_);
    for (const auto& [key, loop] : loops_) schedule(*loop);
  }
  {
    const std::stop_callback on_stop(stop, [this] { wake(); });
    for (;;) {
      const StopToken woken = wake_.listen();
      if (stop.stop_requested()) break;
      take_back();
      const SteadyTime next_pass = look_after_waiting();
      const SteadyTime look_again = look ? look() : SteadyTime::max();
      const SteadyTime next = std::min({start_due(), look_again, next_pass});
      announce_wake(next);
      co_await environment_.clock.sleep_until(next, woken);
    }
  }
  if (look) look();  // The last handover of targets may only just have taken effect.
  co_await complete_handed_over();
  co_await finish();
}

// Waits for the last scrapes of handed-over targets, because the next owner doesn't repeat them.
Task<> TargetSet::complete_handed_over() {
  const SteadyTime deadline = environment_.clock.steady() + last_scrape_timeout;
  const auto is_handed_over = [](const auto& ending) { return ending.second->is_handed_over(); };
  while (environment_.clock.steady() < deadline) {
    const StopToken woken = wake_.listen();
    take_back();
    if (std::ranges::none_of(ending_, is_handed_over)) co_return;
    co_await environment_.clock.sleep_until(std::min(start_due(), deadline), woken);
  }
}

// Reschedules loops after their turn. Those of targets that another node owns now stay idle.
void TargetSet::take_back() {
  std::vector<TargetLoop*> done;
  {
    const MutexLock lock(done_mutex_);
    done.swap(done_);
    wakes_at_ = SteadyTime::max();
  }
  for (TargetLoop* loop : done) schedule(*loop);
}

void TargetSet::announce_wake(SteadyTime when) {
  const MutexLock lock(done_mutex_);
  wakes_at_ = when;
}

// Wakes the targets' scrape loops that are due, and returns when the next one is due.
SteadyTime TargetSet::start_due() {
  const SteadyTime now = environment_.clock.steady();
  while (!due_.empty() && due_.begin()->first <= now)
    tasks_.spawn(take_turn(due_.extract(due_.begin()).mapped()));
  return due_.empty() ? SteadyTime::max() : due_.begin()->first;
}

bool TargetSet::take_last_turns(LastTurns& turns) {
  for (const auto& [when, loop] : std::exchange(due_, {})) {
    if (ending_.contains(loop)) continue;
    if (turns.begun.insert(loop).second)
      tasks_.spawn(take_turn(loop));
    else
      ++turns.done;
  }
  const MutexLock lock(mutex_);
  return turns.done >= loops_.size();
}

Task<> TargetSet::take_turn(TargetLoop* loop) {
  co_await loop->take_turn();
  {
    const MutexLock lock(done_mutex_);
    const std::optional<SteadyTime> next = loop->next_turn();
    done_.push_back(loop);
    // Usually another target is due first, so the set needn't be woken an extra time.
    if (next && *next > wakes_at_) co_return;
  }
  wake();
}

Task<> TargetSet::finish() {
  is_running_ = false;
  stop_.request_stop();
  {
    const MutexLock lock(mutex_);
    for (const auto& [key, loop] : loops_) loop->interrupt();
  }
  for (const auto& [place, loop] : ending_) loop->interrupt();
  co_await tasks_.join();
  {
    const MutexLock lock(done_mutex_);
    done_.clear();
  }
  due_.clear();
  ending_.clear();
  const MutexLock lock(mutex_);
  loops_.clear();
}

std::vector<TargetStatus> TargetSet::statuses() const {
  std::vector<TargetStatus> statuses;
  {
    const MutexLock lock(mutex_);
    for (const auto& [key, loop] : loops_) statuses.push_back(loop->status());
  }
  std::ranges::sort(statuses, {}, &TargetStatus::url);
  return statuses;
}

void TargetSet::add_costs(const ClusterView& view, uint64_t (*key_of)(const Target&),
                          std::vector<cluster::TargetCost>& costs) const {
  // Each scrape adds `up` and four other series, and its request costs something too.
  constexpr double samples_per_scrape = 5;
  const MutexLock lock(mutex_);
  for (const auto& [key, loop] : loops_) {
    const TargetStatus status = loop->status();
    const double samples = static_cast<double>(status.samples) + samples_per_scrape;
    costs.push_back(
        {.key = key_of(status.discovered),
         .zone = std::string(view.zone_of(status.discovered)),
         .name = fmt::format("{} {}", status.labels.get("job"), status.labels.get("instance")),
         .load = status.samples == 0 ? 0 : load_of_samples(samples, status.interval),
         .is_pending = status.health == "unknown"});
  }
}

std::vector<ScrapedTarget> TargetSet::scraped_targets() const {
  std::vector<ScrapedTarget> targets;
  const MutexLock lock(mutex_);
  for (const auto& [key, loop] : loops_) {
    TargetStatus status = loop->status();
    targets.push_back({.key = key,
                       .url = std::move(status.url),
                       .labels = std::move(status.labels),
                       .health = status.health,
                       .last_error = std::move(status.last_error),
                       .last_scrape = status.last_scrape,
                       .last_duration = status.last_duration,
                       .interval = status.interval,
                       .samples = status.samples,
                       .samples_kept = status.samples_kept});
  }
  return targets;
}

TargetCounts TargetSet::count_targets() const {
  TargetCounts counts;
  const MutexLock lock(mutex_);
  for (const auto& [key, loop] : loops_) loop->add_to(counts);
  return counts;
}

FetchTarget TargetSet::fetch_of(uint64_t key) const {
  const MutexLock lock(mutex_);
  const auto found = loops_.find(key);
  return found == loops_.end() ? FetchTarget() : found->second->fetch_for_show();
}

}  // namespace alloy::prometheus::scrape

// prometheus.aggregate replaces many series by their sums, or other results, before they are sent.
#include <cstdlib>
#include <set>

#include <fmt/format.h>

#include "base/contains.h"
#include "component/component.h"
#include "component/load_stop.h"
#include "component/singleton_host.h"
#include "components/prometheus/aggregate/aggregator.h"
#include "components/prometheus/aggregate/cluster/sharing.h"
#include "components/prometheus/aggregate/state_file.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "services/cost/meter.h"
#include "services/cost/needed_labels.h"

namespace alloy::prometheus::aggregate {
namespace {

const auto program_started = std::chrono::steady_clock::now();

struct Exports {
  MetricsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Takes the metrics to aggregate."));
  }
};

struct DebugInfo {
  std::vector<RuleView> rules;
  std::vector<GuessedType> guessed_types;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::rules>("rule", "What each rule does, in order."),
                  blocks<&DebugInfo::guessed_types>(
                      "guessed_type",
                      "The first 100 metrics whose type neither a rule nor a sender has named."));
  }
};

class Aggregate final : public AwaitingComponentWith<Arguments, Exports> {
 public:
  explicit Aggregate(Options options);
  ~Aggregate() override { aggregator_->shut_down(); }

  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override {
    return described(DebugInfo{aggregator_->rule_views(), aggregator_->guessed_types()});
  }

 private:
  Sharing::Mode mode() const;
  std::string find_doubts(std::span<const std::string> about_results);
  void check_removed_labels();
  Duration overlap() const;
  Task<> restore(Duration interval, Duration stale_after);
  Task<> send(Aggregator::Closed closed, StopToken stop);
  Task<Result<>> save(std::string records);
  bool follow_destinations();

  const std::shared_ptr<Aggregator> aggregator_;
  std::unique_ptr<Sharing> sharing_;  // Null if the program has no cluster.
  bool is_clustered_ = false;
  std::string replica_label_;
  std::string saved_replica_label_;
  std::string destinations_;  // The destinations that the totals were counted for.
  std::string saved_destinations_;
  std::optional<std::string> saved_rules_;  // Unset until this process has saved the rules' key.
  bool is_restored_ = false;
  MemoryBudget* const memory_ = options().services.find<MemoryBudget>();
  Moment moment_ = Moment::running;
  std::optional<Duration> overlap_max_;
  bool has_found_totals_ = false;
  // From this time on, the disk has proven durable, so a stop leaves the open intervals on it.
  SteadyTime relies_on_disk_from_ = SteadyTime::max();
  bool ends_input_ = false;
  std::string hidden_rule_;  // The selector of a rule that can never apply.
  std::set<std::pair<std::string, bool>> logged_guesses_;
  std::set<uint64_t> saved_names_;
  SteadyTime next_passed_saving_;
  Aggregator::RemovedLabels checked_labels_;
  SteadyTime next_check_;
  std::vector<std::string> label_doubts_;
  std::string last_doubts_;
  std::string last_problem_;
};

Aggregate::Aggregate(Options options)
    : AwaitingComponentWith(std::move(options)),
      aggregator_(std::make_shared<Aggregator>(this->options())) {
  auto* cluster = this->options().services.find<Cluster>();
  auto* calls = this->options().services.find<ClusterCalls>();
  if (cluster != nullptr && calls != nullptr)
    sharing_ = std::make_unique<Sharing>(this->options(), *cluster, *calls, *aggregator_);
}

Task<Result<>> Aggregate::update(Arguments arguments) {
  std::vector<RulePointer> rules;
  uint64_t rules_key = 0;
  for (const RuleArguments& written : arguments.rules) {
    CO_TRY(Rule rule, Rule::create(written));
    rules_key += rule.key;
    rules.push_back(std::make_shared<const Rule>(std::move(rule)));
  }
  hidden_rule_.clear();
  next_check_ = {};
  ends_input_ = std::ranges::any_of(arguments.rules, &RuleArguments::end_input);
  std::set<std::string_view> matches;
  for (const RuleArguments& rule : arguments.rules) {
    if (matches.insert(rule.match).second) continue;
    hidden_rule_ = rule.match;
    logger().warn("a rule gets no samples, because an earlier one has the same match",
                  {{"match", rule.match}});
  }
  aggregator_->configure(std::move(rules), arguments);
  is_clustered_ = arguments.clustering.enabled;
  replica_label_ = arguments.replica_label;
  overlap_max_ = arguments.max_overlap;
  if (!std::exchange(is_restored_, true))
    co_await restore(arguments.interval, arguments.stale_after);
  if (sharing_) sharing_->configure(arguments, rules_key);
  if (sharing_) sharing_->set_mode(mode());
  aggregator_->meet_neighbours();
  set_exports({.receiver = aggregator_});
  co_return Result<>();
}

// The sharing mode can change without an update, because it depends on other blocks.
Sharing::Mode Aggregate::mode() const {
  if (is_clustered_) return Sharing::Mode::clustered;
  return is_singleton(options().host) || sharing_->follows_singletons() ? Sharing::Mode::singleton
                                                                        : Sharing::Mode::off;
}

// A Deployment stops its old pod only when the new one is ready. In a cluster, the two agree on who
// writes; otherwise the new one can only wait.
Duration Aggregate::overlap() const {
  if (sharing_ && mode() != Sharing::Mode::off) return {};
  const char* const host = std::getenv("HOSTNAME");
  const bool is_in_deployment = options().services.find<LoadStop>() != nullptr &&
                                std::getenv("KUBERNETES_SERVICE_HOST") != nullptr &&
                                host != nullptr && is_named_by_deployment(host);
  return overlap_max_.value_or(is_in_deployment ? 30s : 0s);
}

// Another node may have gone on with a result meanwhile. The backend would take a return to the
// stored total for an increase of that size, whereas a zero is only a reset.
Task<> Aggregate::restore(Duration interval, Duration stale_after) {
  const Duration age_max = std::max<Duration>(stale_after, 5min) + interval;
  auto fit = Aggregator::Fit::unknown;
  bool has_crashed = false;
  const auto [was_shared, state] = co_await run_blocking(options().executor.blocking(), [&] {
    has_crashed = has_crashed_since_state(options().data_path);
    saved_replica_label_ = read_replica_label(options().data_path);
    destinations_ = saved_destinations_ = read_destinations(options().data_path);
    aggregator_->restore_settled_rules(read_settled_rules(options().data_path));
    aggregator_->restore_passed_series(read_passed_series(options().data_path));
    saved_names_ = read_misleading_names(options().data_path);
    const uint64_t proven_limit = take_proven_limit(options().data_path);
    if (memory_ == nullptr || (proven_limit > 0 && proven_limit <= memory_->limit()))
      fit = Aggregator::Fit::proven;
    const uint64_t room = fit == Aggregator::Fit::proven ? UINT64_MAX : memory_->room();
    return std::pair(is_state_shared(options().data_path),
                     read_state(options().data_path, age_max, room));
  });
  aggregator_->restore_misleading_names(saved_names_);
  const std::string_view records = state && !was_shared ? *state : std::string_view();
  const Duration age =
      std::chrono::floor<std::chrono::seconds>(std::chrono::steady_clock::now() - program_started);
  aggregator_->restore(records, std::max(overlap() - age, Duration()), fit);
  if (has_crashed || saved_replica_label_ != replica_label_) aggregator_->doubt_pushed_gauges();
  has_found_totals_ = !records.empty();
  if (!has_found_totals_ && overlap() > age)
    logger().info("the results begin after max_overlap, because no totals are stored");
  if (was_shared) {
    logger().info("the totals come from the other nodes, or begin at zero again");
    if (sharing_ && mode() != Sharing::Mode::off) sharing_->remember(Workers::Past::with_peers);
  } else if (state) {
    // A stop leaves open intervals on disk only after a run of one interval, or short runs never
    // send.
    if (!state->empty()) relies_on_disk_from_ = clock().steady() + interval;
    if (sharing_ && !state->empty()) sharing_->remember(Workers::Past::alone);
  } else {
    logger().warn("the totals begin at zero again", {{"err", state.error().message()}});
  }
}

// A new tenant must not get the old tenant's totals, as when two pipelines swap their labels.
// Returns false during a load, since only its end shows whose the new destinations are.
bool Aggregate::follow_destinations() {
  const outgoing::OutputIdentity present = aggregator_->sample_destinations();
  std::string key = outgoing::reader_key_of(present);
  if (present.empty() || key == destinations_) return true;
  const outgoing::OutputIdentity former = outgoing::destinations_of_reader(destinations_);
  const auto* const stored = options().services.find<outgoing::StoredData>();
  if (!former.empty() && stored != nullptr && stored->is_loading() && moment_ == Moment::running)
    return false;
  if (outgoing::find_replaced(former, present, stored) == outgoing::Replaced::all) {
    logger().warn(
        "this node drops its totals, because the results go to another tenant or account");
    const size_t unsent =
        aggregator_->close_at_stop().results.remove([](const Series&) { return true; });
    dropped_counter(options().metrics, "other_tenant").add(static_cast<double>(unsent));
    sharing_ ? sharing_->forget_totals() : aggregator_->begin_again("");
  }
  destinations_ = std::move(key);
  return true;
}

Task<> Aggregate::run(StopToken stop) {
  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  if (sharing_) tasks.spawn(sharing_->run(stop));
  const int64_t began_ms = to_unix_milliseconds(clock().wall());
  bool is_away = false;
  follow_destinations();
  while (co_await clock().sleep(1s - clock().wall().time_since_epoch() % 1s, stop) ==
         Wake::elapsed) {
    if (sharing_) sharing_->set_mode(mode());
    if (sharing_) sharing_->notice_pause();
    if (!follow_destinations()) continue;
    const bool was_away = std::exchange(is_away, sharing_ && sharing_->has_lost_sources());
    if (is_away && !was_away && sharing_->is_last_writer()) {
      const int64_t left_ms = to_unix_milliseconds(clock().wall());
      co_await send(aggregator_->close_at_stop(), stop);
      aggregator_->end_gauge_results(left_ms, {});
    }
    if (is_away) sharing_->forget_totals();
    aggregator_->end_missed_switches(Closings::Occasion::usual);
    if (sharing_ && sharing_->awaits_newcomer()) continue;
    if (auto closed = aggregator_->close_intervals()) co_await send(*std::move(closed), stop);
  }
  moment_ = Moment::stop;
  aggregator_->stop_taking();
  follow_destinations();
  aggregator_->end_missed_switches(Closings::Occasion::stop);
  const auto* const program = options().services.find<LoadStop>();
  const bool is_removed = program != nullptr && !program->token.stop_requested();
  const std::set<uint64_t> moved_rules =
      aggregator_->leave_neighbours(is_removed ? std::optional(began_ms) : std::nullopt);
  co_await tasks.join();
  // The same reload may reach the other nodes before the handover, or during it.
  if (sharing_ && is_removed) co_await sharing_->ask_who_goes_on();
  if (sharing_) co_await sharing_->leave();
  if (sharing_ && is_removed) co_await sharing_->ask_who_goes_on();
  if (is_away) sharing_->forget_totals();
  const bool moves = sharing_ && sharing_->is_replaceable();
  const bool is_last_writer = !sharing_ || sharing_->is_last_writer();
  const int64_t left_ms = to_unix_milliseconds(clock().wall());
  if (sharing_ && (is_removed ? sharing_->has_raw_members() && moved_rules.empty()
                              : sharing_->leaves_targets_to_strangers()))
    aggregator_->end_shared_gauges(left_ms);
  if (is_last_writer) {
    const bool goes_on = !is_removed && !moves && clock().steady() >= relies_on_disk_from_;
    auto closed =
        aggregator_->close_at_stop(goes_on ? Closings::Occasion::usual : Closings::Occasion::stop);
    // A component with another name may go on with the same results.
    if (is_removed && !moves) closed.state.clear();
    co_await send(std::move(closed), stop);
  } else if (const auto saved = co_await save(aggregator_->state()); !saved) {
    logger().warn("can't save the totals", {{"err", saved.error().message()}});
  }
  // Gauge results are ended if no other node has taken them and no disk will restore them.
  if (is_removed || (moves && is_last_writer)) aggregator_->end_gauge_results(left_ms, moved_rules);
  aggregator_->shut_down();
}

// The totals are saved before they are sent. After a crash, they therefore never go on from less
// than the backend has seen.
Task<> Aggregate::send(Aggregator::Closed closed, StopToken stop) {
  if (sharing_ && sharing_->is_replaceable() && !closed.state.empty()) {
    const bool may_send =
        co_await sharing_->deposit(std::exchange(closed.state, {}), std::move(stop));
    if (!may_send)
      sharing_->drop_results(closed.results.remove([](const Series&) { return true; }));
    if (!sharing_->is_replaceable()) closed.state = aggregator_->state();
  }
  const Result<> saved = co_await save(std::move(closed.state));
  const Result<> sent = aggregator_->send(closed.results);
  const std::string doubts = find_doubts(closed.doubts);

  std::string problem = sharing_ ? sharing_->take_problem() : "";
  if (!closed.problem.empty()) problem = std::move(closed.problem);
  if (!saved) problem = "can't save the totals: " + saved.error().message();
  if (!sent) problem = "results were refused: " + sent.error().message();
  if (std::exchange(last_problem_, problem) != problem && !problem.empty()) logger().warn(problem);
  problem.empty() ? report_healthy("sent the results" + doubts)
                  : report_unhealthy(std::move(problem));
}

// Describes a likely configuration mistake, as the end of a sentence. It may be intended, so the
// component stays healthy.
std::string Aggregate::find_doubts(std::span<const std::string> about_results) {
  constexpr size_t logged_guesses_max = 1000;
  const std::vector<GuessedType> guesses = aggregator_->guessed_types();
  for (const GuessedType& guess : guesses) {
    if (logged_guesses_.size() >= logged_guesses_max) break;
    if (!logged_guesses_.emplace(guess.metric, guess.is_doubtful).second) continue;
    logger().log(guess.is_doubtful ? LogLevel::warn : LogLevel::info,
                 guess.is_doubtful
                     ? "the values of a metric don't fit its guessed type; give its rule a type"
                     : "the type of a metric was guessed from its name",
                 {{"metric", guess.metric}, {"type", guess.type}});
  }
  std::string doubts;
  const auto warn = [&](const std::string& doubt) {
    doubts += "; " + doubt;
    if (!last_doubts_.contains(doubt)) logger().warn(doubt);
  };
  for (const std::string& doubt : about_results) warn(doubt);
  if (sharing_ && mode() == Sharing::Mode::off && sharing_->has_other_members() &&
      aggregator_->has_shared_sources()) {
    warn(
        "other nodes may get the same targets or senders, but clustering isn't enabled here: the "
        "nodes overwrite each other's results unless each has a label of its own");
  }
  if (!has_found_totals_ && overlap() > 0s) {
    warn(
        "no totals were stored at the start: unless the storage folder lasts or clustering is "
        "enabled here, a rollout can't hand the totals over, and rates are too low after it");
  }
  if (ends_input_)
    warn("remove end_input once the rule runs everywhere: its markers are billed as series");
  check_removed_labels();
  for (const std::string& doubt : label_doubts_) warn(doubt);
  if (!guesses.empty() && guesses.front().is_doubtful)
    doubts += fmt::format("; {} doesn't behave like a {}: give its rule a type",
                          guesses.front().metric, guesses.front().type);
  if (!hidden_rule_.empty())
    doubts += fmt::format("; the second rule for {} gets no samples", hidden_rule_);
  last_doubts_ = doubts;
  return doubts;
}

// Downstream components change without notice, so they are polled, less often if there are many.
void Aggregate::check_removed_labels() {
  constexpr size_t doubts_max = 10;
  const SteadyTime began = clock().steady();
  const auto former = std::exchange(checked_labels_, aggregator_->removed_labels());
  if (former == checked_labels_ && began < next_check_) return;
  label_doubts_.clear();
  const auto* const meter = options().services.find<cost::Meter>();
  const bool asks = meter != nullptr && !checked_labels_.empty();
  cost::NeededLabels needed(asks ? meter->components() : cost::Meter::Components(),
                            cost::Signal::metrics);
  const size_t components = needed.components_count();
  needed.keep_those_behind(options().global_id());
  for (const auto& [label, match] : checked_labels_) {
    if (label_doubts_.size() == doubts_max) break;
    if (replica_label_.empty() && contains(usual_replica_labels, label)) {
      label_doubts_.push_back(fmt::format(
          "a rule adds up over {0}, so replicas count twice: set replica_label = \"{0}\"", label));
    } else if (const std::string_view reader = needed.by_whom(label); !reader.empty()) {
      label_doubts_.push_back(fmt::format(
          "the rule for {} adds up over the label {}, which {} reads: let the rule keep it", match,
          label, reader));
    }
  }
  next_check_ = began + 5s + static_cast<int64_t>(components) * 100ms;
}

Task<Result<>> Aggregate::save(std::string records) {
  // A node that failed to join the cluster doesn't know whether it has peers, so it saves nothing.
  if (sharing_ && sharing_->is_stranded()) co_return Result<>();
  const bool is_shared = sharing_ && sharing_->is_replaceable();
  const std::string label = replica_label_;
  const std::string destinations = destinations_;
  co_return co_await run_blocking(options().executor.blocking(), [&]() -> Result<> {
    const std::string& folder = options().data_path;
    // Totals without the rules file look like an earlier release's, but are saved even if writing
    // it fails.
    const std::string rules = aggregator_->settled_rules();
    if (saved_rules_ != rules && write_settled_rules(folder, rules)) saved_rules_ = rules;
    TRY(is_shared ? mark_state_shared(folder) : write_state(folder, std::move(records), moment_));
    if (moment_ == Moment::stop && memory_ != nullptr && memory_->limit() > 0)
      (void)write_proven_limit(folder, memory_->limit());
    if (label != saved_replica_label_) TRY(write_replica_label(folder, label));
    saved_replica_label_ = label;
    if (destinations != saved_destinations_) TRY(write_destinations(folder, destinations));
    saved_destinations_ = destinations;
    if (auto names = aggregator_->misleading_names(); names != saved_names_) {
      TRY(write_misleading_names(folder, names));
      saved_names_ = std::move(names);
    }
    if (moment_ != Moment::stop && clock().steady() < next_passed_saving_) return {};
    // The file of passed-through series can be large, and is then written less often.
    constexpr int64_t bytes_per_ms = 250;
    std::string passed = aggregator_->passed_series();
    next_passed_saving_ =
        clock().steady() + std::min<Duration>(std::ssize(passed) / bytes_per_ms * 1ms, 1min);
    return write_passed_series(folder, std::move(passed));
  });
}

}  // namespace
}  // namespace alloy::prometheus::aggregate

namespace alloy {

extern constexpr ComponentType prometheus_aggregate = {
    .name = "prometheus.aggregate",
    .doc = "Replaces many series by their sums, or other results, before they are sent.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<prometheus::aggregate::Arguments>,
    .exports = &schema_of<prometheus::aggregate::Exports>,
    .create = create<prometheus::aggregate::Aggregate>,
};

}  // namespace alloy

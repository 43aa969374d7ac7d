// Configures, runs and stops the queue of one signal.
#include "components/otelcol/shared/exporting/signal_queue.h"

#include <algorithm>
#include <utility>

#include "components/otelcol/shared/batches/batcher.h"
#include "components/otelcol/shared/exporting/queue_room.h"
#include "components/otelcol/shared/exporting/removed_batches.h"
#include "components/shared/outgoing/storage/owners.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/ways.h"
#include "components/shared/outgoing/write_behind.h"
#include "services/stop_either.h"

namespace alloy::otelcol {
namespace {

constexpr Duration tidy_interval = 1s;
constexpr int tidies_per_thorough_one = 5;

outgoing::OutputIdentity destinations_in(
    const std::vector<outgoing::DurableQueue::Output>& outputs) {
  outgoing::OutputIdentity all;
  for (const auto& output : outputs)
    all.insert(all.end(), output.identity.begin(), output.identity.end());
  return all;
}

// Earlier releases didn't look beyond the inputs of otelcol.exporter.loki and .prometheus, and
// stored only their names.
outgoing::OutputIdentity with_names_of_inputs(outgoing::OutputIdentity destinations) {
  for (outgoing::DestinationIdentity& each : destinations)
    if (each.name.ends_with(".input")) each = {.name = each.name.substr(each.name.rfind(' ') + 1)};
  return destinations;
}

}  // namespace

// Metrics read these gauges without the queue's lock, which is held while other metrics count.
struct SignalQueue::Gauges {
  std::atomic<double> size = 0;
  std::atomic<double> capacity = 0;
  std::atomic<double> items = 0;
  Mutex mutex;
  std::weak_ptr<outgoing::Sender> sender GUARDED_BY(mutex);
};

SignalQueue::SignalQueue(Options options)
    : options_(std::move(options)),
      gauges_(std::make_shared<Gauges>()),
      tasks_(context_.executor),
      queue_({.context = context_,
              .finish = finish_batch_file(options_.signal),
              // Senders are refused before the memory that stands in for a full disk runs over.
              .limits = {.memory_bytes_max = UINT64_MAX},
              .flush = options_.signal == otlp::Signal::logs
                           ? std::function<void()>([this] { sync_open_batches(); })
                           : nullptr,
              .count_removed =
                  [this](const queue::Counts& counts) {
                    options_.observer.dropped(options_.signal, counts[record_items_count],
                                              "output_removed");
                  },
              .settle =
                  [this](outgoing::Settling step) {
                    settle(step);
                    if (step == outgoing::Settling::take_over_backlogs) succeed_removed_batches();
                  },
              .is_outdated =
                  [this] {
                    const MutexLock lock(mutex_);
                    return is_replacement(settings_);
                  }}) {
  show_size();
}

// Only a queue that never ran has data left to abandon. Its observer's metrics may be gone by now.
SignalQueue::~SignalQueue() {
  queue_.release_folder();
  {
    const MutexLock lock(mutex_);
    if (batcher_) batcher_->abandon();
    std::erase_if(blocked_, [](const Blocked& each) { return !each.batch.delivery; });
  }
  give_back();
}

void SignalQueue::sync_open_batches() {
  const MutexLock lock(mutex_);
  if (batcher_) batcher_->sync();
}

void SignalQueue::show_size() {
  const auto in_flight = [gauges = gauges_] {
    const MutexLock lock(gauges->mutex);
    const auto sender = gauges->sender.lock();
    return sender ? static_cast<double>(sender->requests_under_way()) : 0;
  };
  options_.observer.watch_queue(options_.signal,
                                {.size = [gauges = gauges_] { return gauges->size.load(); },
                                 .capacity = [gauges = gauges_] { return gauges->capacity.load(); },
                                 .in_flight = in_flight,
                                 .items = [gauges = gauges_] { return gauges->items.load(); }});
}

void SignalQueue::configure(Settings settings) {
  if (settings.sender) {
    const auto own = [one = settings.destination](otlp::Signal) { return std::vector{one}; };
    settings.outputs = {{settings.endpoint, settings.sender,
                         settings.destinations ? settings.destinations : Destinations(own)}};
    settings.client_keys = settings.sender->client_keys();
  }
  if (!queue_.store()) open_place(settings);
  const MutexLock lock(mutex_);
  const uint64_t version = context_.stored != nullptr ? context_.stored->destinations_version() : 0;
  const auto outputs = outputs_of(settings);
  const bool has_new_destination = settings.destination != settings_.destination;
  if (has_new_destination && context_.stored != nullptr) context_.stored->note_new_destinations();
  // Close unfinished batches: they belong to the former destination, or would lack an output.
  if (batcher_ &&
      (settings.queue.batch != settings_.queue.batch || has_new_destination || outputs.empty()))
    batcher_->close_all();
  store_before_replacement(settings);
  std::swap(settings_, settings);
  gauges_->capacity = static_cast<double>(settings_.queue.queue_size);
  set_outputs(outputs);
  // Senders read the version without the lock, so the old senders must be stopped before it is set.
  destinations_version_ = version;
  std::exchange(reconfigured_, StopSource()).request_stop();
  admit_blocked();
}

void SignalQueue::open_place(const Settings& settings) {
  outgoing::QueuePlace place = options_.place;
  if (const StorageHandlerPointer& storage = settings.queue.storage)
    place.stored = options_.claim_folder(*storage);
  if (const auto opened = queue_.open(place); !opened && context_.outages)
    context_.outages->broken(this, "can't open the sending queue: " + opened.error().message());
}

// A reload of a processor or exporter further on changes where an output leads.
bool SignalQueue::follow_destinations() {
  if (context_.stored == nullptr ||
      context_.stored->destinations_version() == destinations_version_)
    return true;
  const MutexLock lock(mutex_);
  return follow(context_.stored->is_loading() ? Graph::may_be_changing : Graph::complete);
}

bool SignalQueue::follow(Graph graph) {
  const uint64_t version = context_.stored->destinations_version();
  if (version == destinations_version_) return true;
  if ((!settings_.sender || settings_.destinations) && !is_stopping_ && queue_.store()) {
    const auto outputs = outputs_of(settings_);
    if (graph == Graph::may_be_changing && !queue_.keeps_destinations(outputs)) return false;
    if (options_.replaced != nullptr && running_ && replacement_ != Replacement::allowed &&
        is_replacement(settings_)) {
      if (std::exchange(replacement_, Replacement::announced) == Replacement::none)
        options_.replaced->notify();
      return false;
    }
    store_before_replacement(settings_);
    set_outputs(outputs);
  }
  destinations_version_ = version;
  return true;
}

bool SignalQueue::is_replacement(const Settings& settings) const {
  const outgoing::OutputIdentity next = destinations_in(outputs_of(settings));
  if (outgoing::changes_owner(destinations_, next)) return true;
  if (options_.replaced == nullptr) return false;
  if (context_.stored != nullptr && context_.stored->changes_pipeline(destinations_, next))
    return true;
  // A remaining destination downstream may get the undecided traces of a removed route.
  return options_.signal == otlp::Signal::traces && settings.outputs.size() == outlets_.size() &&
         outgoing::changes_owner(gone_with_route(destinations_, next), next);
}

bool SignalQueue::replaces_tenant(const Settings& settings) const {
  const MutexLock lock(mutex_);
  return is_replacement(settings);
}

void SignalQueue::follow_replacement() {
  const MutexLock lock(mutex_);
  replacement_ = Replacement::allowed;
  follow(context_.stored->is_loading() ? Graph::may_be_changing : Graph::complete);
  replacement_ = Replacement::none;
}

void SignalQueue::settle(outgoing::Settling step) {
  const MutexLock lock(mutex_);
  if (running_ && context_.stored != nullptr) follow(Graph::complete);
  if (context_.stored != nullptr) changes_.judge(*context_.stored);
  const bool was_undecided = queue_.has_undecided_backlog();
  queue_.settle(step);
  if (was_undecided) fail_lost_records();
  if (running_ && !log_ && !outlets_.empty() && !queue_.store()->logs().empty()) open_log();
  measure();
}

// Only an exporter that queues and retries may inherit a processor's backlog; others would drop it.
bool SignalQueue::can_inherit() const {
  return settings_.sender && !settings_.destinations && !is_stopping_ && settings_.queue.enabled &&
         !settings_.queue.wait_for_result && settings_.retry.enabled;
}

void SignalQueue::await_backlog_of(std::string processor_id) {
  const MutexLock lock(mutex_);
  leaving_.push_back(std::move(processor_id));
}

void SignalQueue::succeed_removed_batches() {
  const MutexLock lock(mutex_);
  if (can_inherit() && take_over_removed_batches(context_, options_.place, options_.signal,
                                                 outlets_.front().key, *queue_.store())) {
    // New records go to a new log, so that they follow the records that were taken over.
    if (batcher_) batcher_->close_all();
    open_log();
  }
  end_parking();
  measure();
}

void SignalQueue::end_parking() {
  leaving_.clear();
  if (outlets_.empty() || !queue_.store()->has_parked()) return;
  if (batcher_) batcher_->close_all();
  queue_.store()->unpark();
  open_log();
}

std::vector<outgoing::DurableQueue::Output> SignalQueue::outputs_of(
    const Settings& settings) const {
  std::vector<outgoing::DurableQueue::Output> outputs;
  std::vector<outgoing::OutputIdentity> released;
  for (const Output& output : settings.outputs) {
    const outgoing::OutputIdentity identity = output.destinations(options_.signal);
    outputs.push_back({.identity = identity,
                       .released_keys = {output.name, outgoing::released_exporter_key},
                       .logger = context_.logger,
                       .is_component = !settings.sender || settings.destinations,
                       .copies_to_all = !settings.sender});
    released.push_back(with_names_of_inputs(outgoing::without_owners(identity)));
  }
  const std::vector<std::string> keys = outgoing::reader_keys_of(released);
  for (size_t i = 0; i < outputs.size(); ++i)
    if (released[i] != outgoing::without_owners(outputs[i].identity))
      outputs[i].released_keys.push_back(keys[i]);
  return outputs;
}

void SignalQueue::set_outputs(const std::vector<outgoing::DurableQueue::Output>& outputs) {
  const SendingQueueArguments& queue = settings_.queue;
  using enum outgoing::DurableQueue::Gathering;
  const outgoing::OutputIdentity former = std::exchange(destinations_, destinations_in(outputs));
  const auto is_of_another = [&](const outgoing::DurableQueue::Output& output) {
    const std::string key = outgoing::reader_key_of(output.identity);
    return context_.stored != nullptr && (context_.stored->has_other_owner(options_.place, key) ||
                                          context_.stored->has_former_owner(options_.place, key));
  };
  // The open batch belongs to the backlog of a backend that is removed without a successor, or with
  // its route. That also holds if another pipeline's backend replaces it: a kill during this load
  // would otherwise leave the batch to both backends.
  if (batcher_ && batcher_->has_open() &&
      (count_backends(destinations_) < count_backends(former) ||
       !gone_with_route(former, destinations_).empty() ||
       (!queue_.keeps_destinations(outputs) && std::ranges::any_of(outputs, is_of_another)))) {
    // Senders pause until open_log(), or a removed one could send data that stays in its backlog
    // too.
    for (const auto& outlet : outlets_) outlet.sender->hold();
    batcher_->close_all();
  }
  outlets_ = queue_.set_outputs(outputs, batcher_ && batcher_->has_open() ? a_batch : nothing);
  if (settings_.sender && !former.empty() && former != destinations_)
    changes_.add(first_unqueued + unqueued_, former, destinations_);
  for (size_t i = 0; i < outlets_.size(); ++i) {
    auto transport = std::make_shared<RequestTransport>(RequestTransport::Options{
        options_.signal, settings_.outputs[i].sender, options_.observer, *this, context_.logger,
        settings_.sender != nullptr, !queue.enabled || queue.wait_for_result,
        context_.stored == nullptr || !context_.stored->sends_by_command(),
        number_of(settings_.destination)});
    static_cast<outgoing::RetryPolicy&>(*transport) = settings_.retry.policy();
    transport->concurrency = queue.concurrency();
    // Backends refuse a point that is older than the last one of its series. A user who sets the
    // concurrency to 1 wants all requests in order.
    transport->keeps_order = !settings_.sender || options_.signal == otlp::Signal::metrics ||
                             transport->concurrency.max == 1;
    transport->shown_url = settings_.outputs[i].name;
    outlets_[i].sender->set_destination(std::move(transport));
  }
  queue_.set_synced(queue.storage && queue.storage->is_synced());
  // Requests of an earlier run are sent even if no new ones arrive.
  if (!queue_.store()->logs().empty()) open_log();
  queue_.start_senders();
  const MutexLock lock(gauges_->mutex);
  if (!outlets_.empty()) gauges_->sender = outlets_.front().sender;
}

void SignalQueue::open_log() {
  // The store may switch to another log on disk; the current log then takes no more records.
  const auto is_new = [log = log_](const auto& outlet) { return !log->has_reader(outlet.key); };
  const bool has_newcomer = log_ && std::ranges::any_of(outlets_, is_new);
  // A new output reads only the open batch from this log, since its own backlog may be newer.
  if (has_newcomer) queue_.store()->close_logs();
  if (has_newcomer || (log_ && queue_.has_undecided_backlog())) {
    for (const auto& outlet : outlets_) log_->add_reader(outlet.key);
    batcher_->close_all();
  }
  // A sender that gets a newer log may finish this one at once, so the open batch has to be in it.
  if (log_ && queue_.store()->logs().back() != log_) batcher_->close_all();
  const auto logs = queue_.open_logs();
  for (size_t i = 0; i < logs.size() && settings_.queue.batch && !settings_.sender; ++i)
    note_if_direct(*context_.files, *logs[i], outlets_[i].key, settings_.outputs[i].name);
  fail_lost_records();
  if (log_ && (logs.empty() || logs.front() != log_)) {
    batcher_->close_all();
    batcher_.reset();
    write_behind_.reset();
    std::exchange(log_ended_, StopSource()).request_stop();
    std::exchange(log_, nullptr)->write_borrowed();
  }
  if (logs.empty()) return;
  if (!log_) {
    log_ = logs.front();
    write_behind_ = std::make_shared<outgoing::WriteBehind>(log_, context_.clock, context_.gate);
    batcher_ = std::make_unique<Batcher>(
        Batcher::Options{.signal = options_.signal,
                         .log = log_,
                         .place = {context_.files, log_->folder(), context_.logger},
                         .clock = context_.clock,
                         .closed =
                             [this](uint64_t sequence, const otlp::Batch& batch) {
                               mutex_.assume_held();
                               note_record(sequence, batch);
                             },
                         .memory = context_.memory});
    if (running_) tasks_.spawn(outgoing::WriteBehind::run(write_behind_, log_ended_.get_token()));
  }
  apply_rules();
}

void SignalQueue::apply_rules() {
  const SendingQueueArguments& queue = settings_.queue;
  is_synced_ = queue_.is_synced();
  const size_t at_once = queue.concurrency().usual;
  write_behind_->set_limit(at_once);
  using enum BatchFile::Safety;
  batcher_->set_rules({.batch = queue.batch.value_or(QueueBatchArguments()),
                       .unwritten_max = at_once,
                       .safety = is_synced_ ? from_power_loss : from_kill});
}

otlp::ClientKeys SignalQueue::client_keys() const {
  const MutexLock lock(mutex_);
  return settings_.client_keys;
}

outgoing::OutputIdentity SignalQueue::destinations() const {
  const MutexLock lock(mutex_);
  if (settings_.outputs.empty()) return {};
  return settings_.outputs.front().destinations(options_.signal);
}

std::vector<uint64_t> SignalQueue::destination_numbers() const {
  std::vector<uint64_t> numbers;
  const MutexLock lock(mutex_);
  for (const auto& each : destinations_) numbers.push_back(number_of(each));
  return numbers;
}

// Updates the metrics, and returns the backlog of the output that is furthest ahead.
queue::ReaderStats SignalQueue::measure() {
  std::optional<queue::ReaderStats> shortest;
  uint64_t items = 0;
  for (const auto& outlet : outlets_) {
    if (!log_) break;
    queue::ReaderStats own = in_requests(outlet.sender->queued());
    own.records_pending += batcher_->gathered().records_pending;
    own.pending = own.pending + batcher_->gathered().pending;
    items += own.pending[record_items_count];
    if (!shortest || own.records_pending < shortest->records_pending) shortest = own;
  }
  if (!shortest) shortest.emplace();
  has_backlog_ = items > 0 && (has_backlog_ ? outlets_.front().sender->queued().records_pending > 0
                                            : outlets_.front().sender->is_failing());
  gauges_->size = static_cast<double>(queue_size_of(settings_.queue, *shortest));
  gauges_->items = static_cast<double>(items);
  return *shortest;
}

// run() is no coroutine, so that requests can be sent from memory as soon as it is called.
Task<> SignalQueue::run(StopToken stop) {
  follow_destinations();
  const MutexLock lock(mutex_);
  is_stopping_ = has_ended_ = false;
  replacement_ = Replacement::none;
  queue_.begin_run();
  if (!log_ && queue_.store() && !queue_.store()->logs().empty()) open_log();
  const StopToken over = running_.emplace().get_token();
  queue_.start_senders();
  if (write_behind_)
    tasks_.spawn(outgoing::WriteBehind::run(write_behind_, log_ended_.get_token()));
  tasks_.spawn(close_batches(over));
  measure();
  return serve(std::move(stop));
}

Task<> SignalQueue::close_batches(StopToken stop) {
  while (!stop.stop_requested()) {
    std::optional<SteadyTime> due;
    StopToken reconfigured;
    {
      const MutexLock lock(mutex_);
      if (batcher_) due = batcher_->close_due();
      reconfigured = reconfigured_.get_token();
    }
    const EitherStop either(reconfigured, stop);
    co_await (due ? context_.clock.sleep_until(*due, either.token()) : batch_opened_.wait(stop));
  }
}

void SignalQueue::tidy(bool is_thorough) {
  follow_destinations();
  MutexLock lock(mutex_);
  // A kill may have left data set aside, and a component built late isn't told when a load ends.
  if (!outlets_.empty() && queue_.store()->has_parked() &&
      (context_.stored == nullptr || !context_.stored->is_loading())) {
    lock.unlock();
    succeed_removed_batches();
    lock.lock();
  }
  queue_.finish_moves();
  if (!log_ && !outlets_.empty() && !queue_.store()->logs().empty()) open_log();
  if (!log_) return;
  // Requests that wait in memory are offered to the disk.
  if (is_thorough || log_->bytes_in_memory() > 0 || !log_->check_folder()) queue_.tidy();
  if (!std::exchange(was_used_, false)) batcher_->release_files();
  admit_blocked();
}

Task<> SignalQueue::serve(StopToken stop) {
  Event never;
  for (int round = 1; co_await never.wait(stop, tidy_interval) != Wake::stopped;
       round = (round + 1) % tidies_per_thorough_one)
    tidy(/*is_thorough=*/round == 0);
  // A processor has added all that it held before it stops its queue.
  if (const MutexLock lock(mutex_); options_.replaced != nullptr)
    replacement_ = Replacement::allowed;
  settle(outgoing::Settling::take_over_backlogs);
  {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
    end_parking();
    if (batcher_) batcher_->close_all();
  }
  co_await queue_.end_run(outgoing::Sender::drain_time_default);
  {
    const MutexLock lock(mutex_);
    std::exchange(running_, std::nullopt)->request_stop();
    std::exchange(log_ended_, StopSource()).request_stop();
    has_ended_ = true;
  }
  co_await tasks_.join();
  give_back();
  queue_.release_folder();
}

bool SignalQueue::is_empty() const {
  const MutexLock lock(mutex_);
  return queue_.is_settled() && queue_.store()->check_complete() && blocked_.empty() &&
         !(batcher_ && batcher_->has_open()) &&
         std::ranges::all_of(outlets_, [](const auto& outlet) {
           return outlet.sender->records_pending() + outlet.sender->requests_under_way() == 0;
         });
}

void SignalQueue::discard() {
  const MutexLock lock(mutex_);
  for (const auto& outlet : outlets_) outlet.sender->set_queues({});
  batcher_.reset();
  write_behind_.reset();
  log_.reset();
  if (context_.outages) context_.outages->ended(this);
  queue_.discard();
}

}  // namespace alloy::otelcol

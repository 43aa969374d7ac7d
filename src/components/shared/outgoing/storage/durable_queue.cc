// Gives each output of a queue a sender, and decides which output inherits which backlog.
#include "components/shared/outgoing/storage/durable_queue.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/contains.h"
#include "base/formats/url_credentials.h"
#include "components/shared/outgoing/storage/other_customers.h"
#include "components/shared/outgoing/storage/owners.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "services/cost/meter.h"

namespace alloy::outgoing {
namespace {

// Texts stored with a refused request are only read by people, so they are cut to this size.
constexpr size_t refused_text_bytes_max = 2 << 10;

std::vector<NextOutput> next_outputs_of(const std::vector<DurableQueue::Output>& outputs) {
  std::vector<OutputIdentity> identities;
  for (const DurableQueue::Output& output : outputs) identities.push_back(output.identity);
  const std::vector<std::string> keys = reader_keys_of(identities);
  for (OutputIdentity& each : identities) each = without_owners(std::move(each));
  std::vector<NextOutput> next;
  for (std::string& released : reader_keys_of(identities)) {
    next.push_back({keys[next.size()], outputs[next.size()].released_keys});
    // Earlier releases told outputs apart by their order if they only differed in additional
    // owners.
    if (!contains(keys, released)) next.back().released_keys.push_back(std::move(released));
  }
  return next;
}

// Keeps the known tenant or account while the file that names it is missing, even across a restart.
std::vector<NextOutput> with_known_owners(std::vector<NextOutput> next, const QueueStore& store) {
  for (const std::string& known : store.reader_keys()) {
    const auto fits = [&](const NextOutput& each) { return may_turn_into(each.key, known); };
    const auto found = std::ranges::find_if(next, fits);
    if (found != next.end() && std::ranges::count(next, known, &NextOutput::key) == 0)
      found->key = known;
  }
  return next;
}

std::vector<std::string> keys_in(const auto& outputs) {
  std::vector<std::string> keys;
  for (const auto& output : outputs) keys.push_back(output.key);
  return keys;
}

// Records of an earlier run may contain former values of references, which can't be masked.
bool may_have_unknown_values(const queue::Record& record, const StoredData& stored) {
  const std::string any(any_stored_destination);
  if (record.log == nullptr || stored.masked(any) == any) return false;
  const uint64_t own_records = record.log->stats().records_appended;
  return record.header.sequence + own_records < record.log->next_sequence();
}

RefusedRequest refused_request_of(const queue::Record& record, const Answer& answer,
                                  const Transport& transport) {
  return {.url = transport.shown_url,
          .tenant = transport.listener().tenant(record),
          .status = answer.status,
          .answer = answer.error.substr(0, refused_text_bytes_max),
          .items_name = std::string(transport.items_name),
          .example = answer.is_harmful
                         ? ""
                         : transport.listener().example(record).substr(0, refused_text_bytes_max),
          .info = record.header.info,
          .payload = record.payload + std::string(record.shared)};
}

}  // namespace

QueueContext QueueContext::of(const alloy::Options& component, AnyExecutor executor,
                              std::shared_ptr<Outages> outages) {
  return {.component_id = component.global_id(),
          .clock = component.clock,
          .logger = component.logger,
          .executor = std::move(executor),
          .outages = outages ? std::move(outages) : Outages::of(component),
          .grace = component.services.find<GracePeriod>(),
          .memory = component.services.find<MemoryBudget>(),
          .stored = component.services.find<StoredData>(),
          .cost = component.services.find<cost::Meter>(),
          .dry_run = component.services.find<DryRun>(),
          .gate = component.services.find<HandoverGate>()};
}

DurableQueue::DurableQueue(Options options)
    : options_(std::move(options)),
      opened_wall_(context_.clock.wall()),
      opened_at_(context_.clock.steady()),
      tasks_(context_.executor) {}

std::shared_ptr<QueueStore> DurableQueue::make_store(std::string folder) const {
  return std::make_shared<QueueStore>(QueueStore::Options{std::move(folder), context_.clock,
                                                          context_.logger, options_.finish,
                                                          options_.limits, context_.files});
}

Result<> DurableQueue::open(const QueuePlace& place) {
  if (store_) return {};
  place_ = place;
  store_ = make_store(place.path());
  claim_folder();
  TRY(store_->open());
  // The component may have run under another label in between. That backlog is taken over later,
  // and must sort between these logs and the new records.
  if (context_.stored != nullptr && context_.stored->has_loaded()) store_->close_logs();
  if (!context_.files->is_missing(store_->folder() + new_queue_mark))
    set_age(StoredData::Claim::Age::is_new);
  take_over_former_folders();
  return {};
}

void DurableQueue::claim_folder() {
  MutexLock lock(mutex_);
  if (context_.stored == nullptr || claim_) return;
  const auto claim = claim_ = std::make_shared<StoredData::Claim>(
      [this] { return sync(); }, options_.settle, options_.is_outdated);
  lock.unlock();
  context_.stored->claim(place_.own(), claim);
}

void DurableQueue::release_folder() {
  MutexLock lock(mutex_);
  const auto claim = std::exchange(claim_, nullptr);
  lock.unlock();
  if (!claim) return;
  const bool has_backlog = std::ranges::any_of(store_->reader_keys(), [&](const std::string& key) {
    return store_->waiting_for(key).records_pending > 0;
  });
  context_.stored->save_renewed_logins();
  claim->end();
  if (has_backlog) context_.stored->note_orphan();
  context_.stored->refused().write_waiting();
}

void DurableQueue::discard() {
  if (!store_) return;
  store_->destroy();
  (void)QueuePlace{place_.component, place_.inner}.note_storage(*context_.files);
  if (context_.outages) context_.outages->ended(this);
}

// Returns the former keys of each output that inherits something.
std::map<std::string, std::vector<std::string>> DurableQueue::former_keys_of(
    const std::vector<std::string>& former, const std::vector<NextOutput>& next,
    const Heirs& heirs) {
  std::map<std::string, std::vector<std::string>> keys;
  for (size_t i = 0; i < former.size(); ++i)
    for (const size_t heir : heirs[i]) keys[next[heir].key].push_back(former[i]);
  return keys;
}

bool DurableQueue::move_out(const std::string& key) {
  const auto moved = store_->move_reader(key, *make_store(place_.for_removed(key).path()));
  if (context_.stored != nullptr) context_.stored->note_new_folder();
  if (moved) return true;
  if (is_disk_full() && !contains(unmoved_keys_, key)) unmoved_keys_.push_back(key);
  context_.logger.error(
      "can't set aside the data of a destination that is gone; it stays in the queue's folder",
      {{"destination", shown_reader(context_.stored, key)}, {"err", moved.error()}});
  return false;
}

void DurableQueue::keep_without_owner(const std::string& key) {
  const queue::ReaderStats left = store_->waiting_for(key);
  for (const auto& log : store_->queues_of(key)) shared_.withhold_from_others(*log, key);
  if (!move_out(key) || left.records_pending == 0) return;
  // Another component that already has the same destination takes the backlog over.
  if (context_.stored != nullptr) {
    context_.stored->note_orphan();
    if (!leads_to_components_ && context_.stored->has_other_owner(place_, key)) return;
  }
  options_.count_removed(left.pending);
  context_.logger.warn(
      "a destination is gone, and no other gets the data that waited for it; bring it back, or "
      "send or delete the data with `alloy tools storage`",
      {{"destination", shown_reader(context_.stored, key)},
       {"items", left.pending[0]},
       {"folder", place_.for_removed(key).component}});
}

void DurableQueue::keep_split_off_without_owner() {
  for (const std::string& key : std::exchange(split_off_, {})) keep_without_owner(key);
}

// If a command redirects a backlog to other destinations, each of them gets the whole backlog.
SharedBacklogs DurableQueue::shared_backlogs(const StoredData::Keys& keys) const {
  const auto is_served = [&](const std::string& key) { return is_served_by(key, keys.next); };
  const bool is_redirected = context_.stored != nullptr && context_.stored->sends_by_command() &&
                             !std::ranges::all_of(keys.former, is_served);
  if (!divides_backlogs_ || is_redirected) return {};
  using enum SharedBacklogs::Content;
  return {keys.former, keys.next, place_.inner.ends_with("metrics") ? metrics : other};
}

void DurableQueue::decide_backlogs() {
  std::map<std::string, std::vector<std::string>> former_keys;
  for (auto& [key, heirs, newcomers, has_records] : std::exchange(undecided_, {})) {
    const auto is_foreign = [&](const auto& heir) {
      return context_.stored->has_shifted(key) || was_of_another(context_, place_, key, heir);
    };
    const bool has_lost_heirs = std::erase_if(heirs, is_foreign) > 0 && heirs.empty();
    std::erase_if(heirs, [&](const std::string& heir) {
      return leads_to_components_ && leads_to_other_writers(*context_.stored, key, heir);
    });
    const std::vector<QueueStore::LogPointer> logs = store_->queues_of(key);
    using enum StoredData::Among;
    const bool has_moved = context_.stored->has_new_owner(place_, key, all_items);
    // The backlog of a processor doesn't follow its destination into another item of a foreach.
    const bool has_new_owner =
        has_moved &&
        (!leads_to_components_ || context_.stored->has_new_owner(place_, key, same_item));
    if (has_moved || has_lost_heirs) {
      has_new_owner ? (void)move_out(key) : keep_without_owner(key);
      for (const auto& log : logs)
        for (const std::string& newcomer : newcomers) store_->finish(log, newcomer);
    } else if (!heirs.empty()) {
      if (!has_records) shared_.leave_undivided(key);
      for (const std::string& heir : heirs) former_keys[heir].push_back(key);
    } else if (has_records) {
      part_with(key);
    } else {
      for (const auto& log : logs) store_->finish(log, key);
    }
  }
  stop_held_partings();
  split_off_.merge(store_->pass_on(former_keys, shared_));
  keep_split_off_without_owner();
}

void DurableQueue::settle(Settling step) {
  if (step == Settling::give_up_backlogs) end_partings(Partings::with_new_owner);
  if (!awaits_end_of_load_ || step == Settling::name_outputs) return;
  decide_backlogs();
  if (step != Settling::take_over_backlogs) return;
  awaits_end_of_load_ = false;
  MutexLock lock(mutex_);
  const bool is_running = is_running_;
  for (RunningOutlet& outlet : outlets_) outlet.is_held = false;
  lock.unlock();
  if (is_running) take_over_from_relatives();
  give_logs_to_senders();
}

void DurableQueue::finish_moves() {
  end_partings(Partings::finished);
  if (!store_ || context_.stored == nullptr || context_.stored->is_loading()) return;
  context_.stored->refused().write_waiting();
  context_.stored->save_renewed_logins();
  const bool has_moves = !unmoved_keys_.empty() || orphans_seen_ != context_.stored->orphans();
  if (!has_moves || awaits_end_of_load_ || outlets().empty() || is_disk_full()) return;
  for (const std::string& key : std::exchange(unmoved_keys_, {})) {
    if (!contains(keys_in(outlets()), key)) keep_without_owner(key);
  }
  take_over_from_relatives();
  give_logs_to_senders();
}

void DurableQueue::announce_outputs(const std::vector<Output>& outputs) const {
  const std::vector<std::string> next = keys_in(next_outputs_of(outputs));
  // A request that began now would be cancelled, and would both arrive and stay in the backlog.
  for (const Outlet& outlet : outlets())
    if (!is_served_by(outlet.key, next)) outlet.sender->hold();
  if (context_.stored != nullptr && options_.flush)
    context_.stored->send_held_lines(keys_in(outlets()), next);
}

bool DurableQueue::keeps_destinations(const std::vector<Output>& outputs) const {
  const std::vector<std::string> next = keys_in(next_outputs_of(outputs));
  return std::ranges::all_of(outlets(),
                             [&](const Outlet& outlet) { return is_served_by(outlet.key, next); });
}

std::shared_ptr<Sender> DurableQueue::make_sender(const Output& output,
                                                  const std::string& key) const {
  Sender::Options options{context_.clock,   output.logger,  context_.executor,
                          context_.outages, context_.grace, context_.memory};
  options.cost = context_.cost;
  if (output.is_component) options.gate = context_.gate;
  options.finish = [store = store_](const auto& log, const std::string& reader) {
    store->finish(log, reader);
  };
  if (context_.stored == nullptr) return std::make_shared<Sender>(std::move(options), key);
  options.crash_folder = context_.stored->crash_folder();
  options.component_id = context_.component_id;
  options.set_aside = [context = context_, inner = place_.inner](
                          const queue::Record& record, const Answer& answer,
                          const Transport& transport, const std::string& reader) {
    RefusedRequest request = refused_request_of(record, answer, transport);
    if (may_have_unknown_values(record, *context.stored)) request.example = "(hidden)";
    for (std::string* shown : {&request.url, &request.tenant, &request.answer, &request.example})
      *shown = context.stored->masked(hide_url_credentials(*shown));
    request.queue = inner;
    request.reader_key = reader;
    RefusedRequests& refused = context.stored->refused();
    Result<> kept = refused.add(context.component_id, request);
    if (kept && context.stored->is_synced()) kept = refused.sync(context.component_id);
    if (!kept) context.logger.warn("can't keep a refused request", {{"err", kept.error()}});
  };
  return std::make_shared<Sender>(std::move(options), key);
}

// Sets up the running senders for the new outputs, and returns those that were removed.
std::vector<DurableQueue::RunningOutlet> DurableQueue::replace_outlets(
    const std::vector<Output>& outputs, const StoredData::Keys& keys, const Heirs& heirs) {
  std::vector<RunningOutlet> gone = std::exchange(outlets_, {});
  for (size_t i = 0; i < outputs.size(); ++i) {
    const std::string& key = keys.next[i];
    std::vector<size_t> former;
    for (size_t each = 0; each < heirs.size(); ++each)
      if (contains(heirs[each], i)) former.push_back(each);
    // An output that alone inherits a backlog keeps the sender, so requests in flight get settled.
    const bool is_only_heir = former.size() == 1 && heirs[former[0]].size() == 1;
    const auto same =
        std::ranges::find(gone, is_only_heir ? keys.former[former[0]] : key, &Outlet::key);
    RunningOutlet& outlet = outlets_.emplace_back();
    if (same != gone.end()) {
      outlet = std::move(*same);
      gone.erase(same);
    } else {
      outlet.sender = make_sender(outputs[i], key);
    }
    const auto goes_on = [&](size_t each) { return is_served_by(keys.former[each], keys.next); };
    // An added destination may have an old backlog elsewhere, which must be sent first.
    const bool has_grown = divides_backlogs_ && !is_served_by(key, keys.former);
    outlet.is_held |= awaits_end_of_load_ &&
                      (former.empty() || has_grown || !std::ranges::all_of(former, goes_on));
    if (outlet.is_held) outlet.sender->hold();
    is_settled_ &= outlet.key == key;
    outlet.key = key;
    outlet.encoding = outputs[i].encoding;
    outlet.may_part = outputs[i].may_part;
    outlet.sender->set_key(key);
  }
  return gone;
}

void DurableQueue::stop_senders(std::vector<RunningOutlet> gone, bool led_to_components) {
  for (RunningOutlet& outlet : gone) {
    if (!outlet.stop) continue;
    // Senders to components stop at once, since a component may lead to another tenant by now.
    if (led_to_components || !outlet.sender->has_unqueued()) {
      outlet.stop->request_stop();
    } else {
      outlet.sender->hold();
      tasks_.spawn(Sender::retire(outlet.sender, *outlet.stop));
    }
  }
}

std::vector<DurableQueue::Outlet> DurableQueue::set_outputs(const std::vector<Output>& outputs,
                                                            Gathering gathering) {
  const std::vector<NextOutput> next = with_known_owners(next_outputs_of(outputs), *store_);
  const std::vector<std::string> present = keys_in(outlets());
  if (context_.dry_run != nullptr) context_.dry_run->note_readers(keys_in(next));
  if (present != keys_in(next)) decide_backlogs();
  const std::vector<std::string> parting = end_partings_with_heirs(next);
  StoredData::Keys keys{.former = store_->reader_keys(), .next = keys_in(next)};
  std::vector<std::string>& former = keys.former;
  for (const Undecided& each : undecided_) std::erase(former, each.key);
  for (const std::string& key : parting) std::erase(former, key);
  for (const std::string& key : present)
    if (!contains(former, key)) former.push_back(key);
  const bool is_command = context_.stored != nullptr && context_.stored->sends_by_command();
  const bool is_free =
      is_command && context_.files->is_missing(place_.component + "/" + keeps_owners_mark);
  const bool is_stranger = !is_command && present.empty() && was_removed(context_, place_);
  const Heirs heirs =
      is_stranger
          ? find_heirs_after_removal(former, next)
          : find_heirs(former, next, is_free ? Inheritance::by_command : Inheritance::same_owner);
  const bool led_to_components =
      std::exchange(leads_to_components_, std::ranges::any_of(outputs, &Output::is_component));
  keys.leads_to_components = leads_to_components_;
  divides_backlogs_ = std::ranges::any_of(outputs, &Output::copies_to_all);
  if (undecided_.empty()) shared_ = shared_backlogs(keys);
  const auto was_served = [&](const std::string& key) { return is_served_by(key, former); };
  if (context_.stored != nullptr && context_.stored->is_loading() &&
      !std::ranges::all_of(keys.next, was_served))
    set_age(StoredData::Claim::Age::is_new);
  MutexLock lock(mutex_);
  if (claim_) context_.stored->note_outputs(*claim_, place_, keys);
  awaits_end_of_load_ |=
      claim_ && !is_command && context_.stored->is_loading() && present != keys.next;
  Heirs certain = heirs;
  const size_t known = undecided_.size();
  for (size_t i = 0; i < former.size() && awaits_end_of_load_; ++i) {
    const bool has_records = store_->waiting_for(former[i]).records_pending > 0;
    if ((!has_records && gathering == Gathering::nothing) || is_served_by(former[i], keys.next))
      continue;
    undecided_.push_back({.key = former[i], .has_records = has_records});
    for (const size_t heir : std::exchange(certain[i], {}))
      undecided_.back().heirs.push_back(keys.next[heir]);
  }
  const auto former_keys = former_keys_of(former, next, certain);
  for (Undecided& each : std::span(undecided_).subspan(known))
    for (const std::string& key : keys.next)
      if (!former_keys.contains(key)) each.newcomers.push_back(key);
  // A sender that opened its reader during a rename would get a new one, at the end of the log.
  for (const RunningOutlet& outlet : outlets_)
    if (!contains(keys.next, outlet.key)) outlet.sender->hold();
  split_off_.merge(store_->pass_on(former_keys, shared_));
  std::vector<RunningOutlet> gone = replace_outlets(outputs, keys, heirs);
  const bool is_running = is_running_;
  lock.unlock();
  for (size_t i = 0; i < former.size(); ++i)
    if (heirs[i].empty()) keep_for_parting(gone, former[i]);
  stop_senders(std::move(gone), led_to_components);
  keep_split_off_without_owner();
  for (size_t i = 0; i < former.size(); ++i)
    if (heirs[i].empty() && !contains(keys_in(undecided_), former[i])) part_with(former[i]);
  if (is_running && !is_settled_ && !awaits_end_of_load_) take_over_from_relatives();
  return outlets();
}

std::vector<DurableQueue::Outlet> DurableQueue::outlets() const {
  const MutexLock lock(mutex_);
  return {outlets_.begin(), outlets_.end()};
}

std::vector<std::shared_ptr<queue::Log>> DurableQueue::open_logs() {
  const std::vector<Outlet> all = outlets();
  std::map<uint64_t, std::vector<std::string>> keys;
  for (const Outlet& outlet : all) keys[outlet.encoding].push_back(outlet.key);
  follow_sync_setting();
  std::map<uint64_t, std::shared_ptr<queue::Log>> assigned;
  for (const auto& [encoding, readers] : keys)
    assigned[encoding] = store_->assign(encoding, readers);
  std::vector<std::shared_ptr<queue::Log>> logs;
  for (const Outlet& outlet : all) logs.push_back(assigned[outlet.encoding]);
  store_->set_current(logs);
  note_if_new();
  give_logs_to_senders();
  tidy();
  return logs;
}

void DurableQueue::give_logs_to_senders() {
  const MutexLock lock(mutex_);
  for (const RunningOutlet& outlet : outlets_)
    if (!outlet.is_held) outlet.sender->set_queues(store_->queues_of(outlet.key));
}

void DurableQueue::start_senders() {
  const MutexLock lock(mutex_);
  for (RunningOutlet& outlet : outlets_)
    if (is_running_ && !outlet.stop)
      tasks_.spawn(Sender::run(outlet.sender, outlet.stop.emplace().get_token()));
}

void DurableQueue::begin_run() {
  if (store_) {
    claim_folder();
    if (!awaits_end_of_load_) take_over_from_relatives();
    give_logs_to_senders();
  }
  const MutexLock lock(mutex_);
  is_running_ = true;
  if (claim_) claim_->note_settled();
}

Task<> DurableQueue::end_run(Duration drain_time) {
  TaskGroup draining(context_.executor);
  for (const Outlet& outlet : outlets()) draining.spawn(Sender::drain(outlet.sender, drain_time));
  co_await draining.join();
  {
    const MutexLock lock(mutex_);
    is_running_ = false;
    for (RunningOutlet& outlet : outlets_)
      if (outlet.stop) std::exchange(outlet.stop, std::nullopt)->request_stop();
  }
  stop_held_partings();
  co_await tasks_.join();
}

}  // namespace alloy::outgoing

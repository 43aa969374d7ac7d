// A sender sends the request whose turn it is, halves one that is too large, and gives one that has
// failed back to the schedule.
#include <algorithm>
#include <filesystem>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/linux/crash_note.h"
#include "base/memory/memory_share.h"
#include "components/shared/outgoing/halving_note.h"
#include "components/shared/outgoing/http_destination.h"
#include "components/shared/outgoing/sender.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "services/cost/tally.h"
#include "services/cost/tenant.h"
#include "text/digest.h"

namespace alloy::outgoing {
namespace {

// No server has a size limit below this, so "too large" for a smaller request has another cause.
constexpr size_t too_large_bytes_min = 1 << 10;
// A rate limiter never accepts a request above its burst size, so repeatedly limited requests are
// halved. Halving does no harm if the request would have passed in the end.
constexpr int limits_before_halving = 3;
constexpr size_t burst_bytes_min = 64 << 10;
// A record that has crashed the program this many times is refused without being decoded.
constexpr uint64_t crashes_max = 2;
// A record that crashed the last process returns soon after the start, even from an upstream queue
// or a file. So crashes are only tracked for this many new requests.
constexpr uint64_t watched_requests_max = 128;
// Processing a record counts as runaway if it takes more memory than this plus a multiple of its
// size.
constexpr uint64_t growth_bytes_min = 32 << 20;
constexpr uint64_t growth_per_byte = 8;
// A request of this size is sent whole under any memory limit.
constexpr uint64_t fitting_bytes_min = 2 << 20;
// This delay gives the source of a record time to learn that the record is stored.
constexpr Duration handover_time = 20ms;
constexpr Duration held_poll = 20ms;

bool has_crashed_too_often(const Request& request) {
  return request.note && request.note->crashes() >= crashes_max;
}

Answer harmful(std::string why) {
  return {.verdict = Answer::Verdict::refused, .error = std::move(why), .is_harmful = true};
}

// A user name may be a token. The short hash tells names apart without revealing them.
std::string masked(std::string_view text) { return "#" + sha256_hex(text).substr(0, 4); }

bool take_next_part(Request& request) {
  if (request.later_parts.empty()) return false;
  request.record = std::move(request.later_parts.back());
  request.later_parts.pop_back();
  request.progress.reset();
  request.retries = {};
  request.attempts = 0;
  return true;
}

// Splits the request into `parts`, and makes the first part the one to send next.
void replace_by_parts(Request& request, std::vector<queue::Record> parts) {
  for (; !parts.empty(); parts.pop_back()) {
    parts.back().header.sequence = request.record.header.sequence;
    parts.back().header.payload_bytes = static_cast<uint32_t>(parts.back().payload.size());
    parts.back().log = request.record.log;
    request.later_parts.push_back(std::move(parts.back()));
  }
  request.is_changed = true;
  take_next_part(request);
}

// The file that records splits is named after the destination, so a renamed component finds it.
std::optional<HalvingNote> halving_note_of(const Request& request, const Transport& transport,
                                           const std::string& crash_folder, std::string_view key) {
  if (!request.source || crash_folder.empty()) return std::nullopt;
  const DestinationIdentity to = destination_of_reader(key);
  const std::string name =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.record.header.sequence, transport.items_name,
                  to.address, to.tenant, to.account, to.secret);
  return HalvingNote(std::filesystem::path(crash_folder).replace_filename("halves"),
                     queue::checksum(name));
}

// Repeats the request splits that an earlier process has recorded, without sending anything.
void follow_note(const HalvingNote& note, Request& request, const Transport& transport) {
  for (const HalvingNote::Entry& entry : note.read()) {
    if (!entry.is_about(request.record)) return;
    if (entry.step == HalvingNote::Step::done) {
      take_next_part(request);
    } else if (auto parts = transport.listener().halve(request.record, nullptr); !parts.empty()) {
      replace_by_parts(request, std::move(parts));
    }
  }
}

}  // namespace

// The crash note is named after the content, because an unwritten record has no position in the
// log.
void Sender::watch(Request& request) {
  const queue::Record& record = request.record;
  const bool is_old =
      request.reader && request.reader->is_of_earlier_process(record.header.sequence);
  if (options_.crash_folder.empty() || (!is_old && ++own_requests_ > watched_requests_max)) return;
  MutexLock lock(mutex_);
  const std::string key = key_;
  lock.unlock();
  const std::string_view payload[] = {record.payload, record.shared};
  const std::string content =
      std::to_string(request.is_loaded ? queue::checksum(payload) : record.header.payload_checksum);
  const std::string_view parts[] = {options_.component_id, key, content};
  uint64_t growth = growth_bytes_min + (growth_per_byte * record.header.info.unpacked_bytes);
  growth = bytes_of_share(options_.memory, {.parts = 4, .bytes_max = growth});
  request.note = std::make_shared<CrashNote>(options_.crash_folder, queue::checksum(parts), growth);
}

// Just reading a request above this size may crash the program if the memory limit was lowered. So
// its crash note covers the read too, and it only stays in memory while it is sent.
uint64_t Sender::large_request_bytes() const {
  return bytes_of_share(options_.memory, {.parts = 8});
}

bool Sender::is_large(const Request& request) const {
  return request.record.header.payload_bytes > large_request_bytes();
}

void Sender::find_tenant_of_large(Request& request) {
  if (has_crashed_too_often(request)) return;
  const auto find = [&] {
    if (load(request).value_or(false))
      request.tenant = transport()->listener().tenant(request.record);
    request.unload();
  };
  request.note ? request.note->watch(find) : find();
}

// If decoding fails, the request is ordered by its lane, and the attempt to send reports the error.
void Sender::find_order_keys(Request& request) {
  if (has_crashed_too_often(request) || is_large(request) || !load(request).value_or(false)) return;
  const auto find = [&] {
    request.order_keys = transport()->listener().order_keys(request.record, scratch_);
  };
  try {
    request.note ? request.note->watch(find) : find();
  } catch (const std::exception&) {
    request.order_keys.clear();
  }
}

// A sender to another component doesn't wait for the turn for large work, since that component may
// need the turn itself. A draining sender has no time to wait.
bool Sender::must_wait_for(LargeWorkTurn& turn, const Request& request) const {
  const queue::RecordHeader& header = request.record.header;
  const uint64_t bytes = std::max(header.payload_bytes, header.info.unpacked_bytes);
  if (options_.gate != nullptr || !LargeWorkTurn::is_needed(options_.memory, bytes) ||
      turn.try_take())
    return false;
  const MutexLock lock(mutex_);
  return attempts_until_ == SteadyTime::max();
}

Task<> Sender::deliver(RequestPointer request, Room room, StopToken stop) {
  LargeWorkTurn turn;
  while (must_wait_for(turn, *request) && !stop.stop_requested()) {
    if (!request->record.memory) request->unload();
    co_await sleep_for(held_poll, stop);
  }
  HandoverGate::Pass pass;  // Held until the log knows the outcome.
  Task<Outcome> sending = send_parts(request, &pass, stop);
  // A record that is set aside is settled without suspending. Otherwise, other work could crash the
  // program in between, and the next start would set the record aside again.
  if (request->note && !has_crashed_too_often(*request)) {
    // A processor's output may differ at each start, so after a crash the record is stored first.
    if (request->source && request->record.memory &&
        !queue::real_file_system().is_missing(options_.crash_folder)) {
      request->source->log->write_borrowed();
      co_await sleep_for(handover_time, stop);
    }
    const AnyExecutor strand = co_await boost::asio::this_coro::executor;
    sending = boost::asio::co_spawn(CrashNote::watching(request->note, strand), std::move(sending),
                                    boost::asio::use_awaitable);
  }
  const Outcome outcome = co_await std::move(sending);
  if (outcome == Outcome::stopped && !request->source) abandon_unqueued(*request);
  if (outcome == Outcome::settled) settle(*request);
  if (room.reserved > 0) options_.memory->release(room.reserved);
  const MutexLock lock(mutex_);
  if (outcome == Outcome::settled || (outcome == Outcome::stopped && !request->source)) {
    schedule_.finish(*request);
    --in_schedule_;
    if (request->source) {
      --request->source->requests;
    } else {
      --unqueued_stats_.records_pending;
      unqueued_stats_.pending = unqueued_stats_.pending - request->counts;
    }
  }
  --under_way_;
  bytes_under_way_ -= room.bytes;
  // A sender that keeps up needn't wake up after each request.
  if (in_schedule_ > under_way_ || queues_.size() > 1) changed_->notify();
  request_ended_.notify();
}

// A sender that is draining before a stop has no time to wait for the HandoverGate to open.
bool Sender::enter_gate(HandoverGate::Pass& pass) const {
  if (options_.gate == nullptr) return true;
  pass = options_.gate->enter();
  const MutexLock lock(mutex_);
  return pass || attempts_until_ != SteadyTime::max();
}

Task<Sender::Outcome> Sender::send_parts(RequestPointer request, HandoverGate::Pass* pass,
                                         StopToken stop) {
  using enum Answer::Verdict;
  while (!stop.stop_requested()) {
    const bool has_entered = enter_gate(*pass);
    const std::shared_ptr<const Transport> way = transport();
    // These checks follow transport(), so that no record is sent to another destination.
    if (request->source && (is_held_ || !has_entered)) {
      pass->reset();
      co_await sleep_for(held_poll, stop);
      continue;
    }
    if (request->source && request->reader->is_removed()) co_return Outcome::settled;
    // Setting a crashing request aside on disk copies it twice, so a very large one isn't loaded.
    const bool stays_unread =
        has_crashed_too_often(*request) &&
        request->record.header.payload_bytes > bytes_of_share(options_.memory, {.parts = 3});
    const Result<bool> is_there = stays_unread ? true : load(*request);
    if (is_there && !*is_there) co_return Outcome::settled;
    std::optional<Answer> answer;
    if (is_there) {
      answer = co_await try_part(request.get(), way.get(), stop);
    } else {
      answer = Answer{.error = "cannot read the queue: " + is_there.error().message()};
    }
    if (answer) {
      if (answer->verdict == stopped) break;
      if (answer->verdict == again_at_once) continue;
      if (answer->verdict == try_again && retry(request, *answer, *way)) co_return Outcome::retried;
      conclude_part(*request, *std::move(answer), *way);
    }
    if (request->is_changed) {
      MutexLock lock(mutex_);
      const auto note = halving_note_of(*request, *way, options_.crash_folder, key_);
      lock.unlock();
      if (note && request->later_parts.empty()) note->clear();
      if (note && !request->later_parts.empty())
        note->add(HalvingNote::Step::done, request->record);
    }
    if (!take_next_part(*request)) co_return Outcome::settled;
  }
  co_return Outcome::stopped;
}

// Sends one part of a request. Returns nothing if all its items have become too old.
Task<std::optional<Answer>> Sender::try_part(Request* request, const Transport* way,
                                             StopToken stop) {
  using enum Answer::Verdict;
  if (has_crashed_too_often(*request))
    co_return harmful("the program has ended twice while it worked on this request");
  try {
    if (request->source && request->attempts == 0 && !request->is_changed &&
        request->reader->is_of_earlier_process(request->record.header.sequence)) {
      MutexLock lock(mutex_);
      const auto note = halving_note_of(*request, *way, options_.crash_folder, key_);
      lock.unlock();
      if (note) follow_note(*note, *request, *way);
    }
    // A request stored under a higher memory limit may not fit, as a transport needs many times its
    // size.
    const uint64_t fitting_bytes =
        std::max(bytes_of_share(options_.memory, {.parts = 32}), fitting_bytes_min);
    if (request->source && request->attempts == 0 &&
        request->record.payload.size() > fitting_bytes &&
        request->reader->is_of_earlier_process(request->record.header.sequence)) {
      Answer too_large{.verdict = again_at_once,
                       .error = "it is too large for the memory limit",
                       .is_too_large = true};
      if (halve(*request, too_large, *way)) co_return too_large;
    }
    const queue::RecordInfo before = request->record.header.info;
    if (way->listener().drop_outdated(request->record)) co_return std::nullopt;
    request->is_endpoint_up = false;
    if (Schedule::may_be_overtaken(*request, *way)) {
      std::shared_ptr<void> progress;
      const Answer sign = co_await way->send({.record = &request->record,
                                              .clock = &options_.clock,
                                              .progress = &progress,
                                              .is_empty = true},
                                             stop);
      request->is_endpoint_up = sign.verdict == delivered || sign.verdict == refused;
    }
    Answer answer = co_await attempt(request, way, stop);
    // Nothing else would resend a record that a previous configuration's client has cancelled.
    if (answer.verdict == stopped && request->source && !stop.stop_requested())
      answer = {.error = "the request was cancelled"};
    request->is_changed |= request->record.header.info != before;
    // After a rate limit, even the first half of a split request has to wait.
    if (halve(*request, answer, *way) && answer.is_too_large) answer.verdict = again_at_once;
    co_return answer;
  } catch (const std::exception& thrown) {
    // The transport may have lost track of what it has sent, so no second attempt can be trusted.
    co_return harmful(std::string("the work on this request has failed: ") + thrown.what());
  }
}

// Reads the payload again. Returns false if the log has dropped the record meanwhile.
Result<bool> Sender::load(Request& request) {
  if (request.is_loaded) return true;
  try {
    TRY(auto found, request.reader->again(request.record.header, request.record.offset));
    if (!found) return false;
    found->log = request.record.log;
    request.record = *std::move(found);
    return request.is_loaded = true;
  } catch (const std::bad_alloc&) {
    return fail("there is no memory for this request");
  }
}

Task<Answer> Sender::attempt(Request* request, const Transport* transport, StopToken stop) {
  Transport::Attempt next{.record = &request->record,
                          .number = request->attempts++,
                          .clock = &options_.clock,
                          .progress = &request->progress};
  if (request->reader) {
    next.withheld_from = [this, request] {
      return is_held_ ? std::nullopt
                      : request->reader->withheld_from(request->record.header.sequence);
    };
  }
  if (request->later_parts.empty()) {
    next.taken = [this, request] {
      const MutexLock lock(mutex_);
      schedule_.let_pass(*request);
      if (in_schedule_ > under_way_) changed_->notify();
    };
  }
  const size_t bytes = request->record.payload.size() + request->record.shared.size();
  const auto begun = [&] {
    const MutexLock lock(mutex_);
    return concurrency_.begin(options_.clock.steady(), under_way_, bytes);
  }();
  Answer answer = co_await transport->send(std::move(next), std::move(stop));
  const uint64_t pending = records_pending();
  const MutexLock lock(mutex_);
  const size_t limit = concurrency_.limit();
  if (answer.verdict == Answer::Verdict::delivered && !answer.was_not_sent) {
    concurrency_.delivered(begun, options_.clock.steady(),
                           pending - std::min<uint64_t>(pending, under_way_));
  } else if (answer.verdict == Answer::Verdict::try_again && !answer.is_limited) {
    concurrency_.failed(begun);
  }
  if (concurrency_.limit() > limit) changed_->notify();
  co_return answer;
}

bool Sender::halve(Request& request, const Answer& answer, const Transport& transport) {
  const size_t bytes = request.record.header.info.unpacked_bytes;
  const bool is_limited = answer.verdict == Answer::Verdict::try_again && answer.is_limited;
  request.limits = is_limited ? request.limits + 1 : 0;
  const bool is_too_large = answer.is_too_large && bytes >= too_large_bytes_min;
  if (!is_too_large && (request.limits < limits_before_halving || bytes < burst_bytes_min))
    return false;
  request.limits = 0;
  std::vector<queue::Record> parts = transport.listener().halve(request.record, request.progress);
  if (parts.empty()) return false;
  options_.logger.log(request.is_changed ? LogLevel::debug : LogLevel::info,
                      "the endpoint doesn't take a request of this size; it is sent in halves",
                      {{"url", transport.shown_url}, {"bytes", bytes}, {"err", answer.error}});
  MutexLock lock(mutex_);
  const auto note = halving_note_of(request, transport, options_.crash_folder, key_);
  lock.unlock();
  if (note && !request.is_changed) note->clear();
  if (note) note->add(HalvingNote::Step::halved, request.record);
  // The halves inherit the backoff of the whole request.
  const Retries so_far = request.retries;
  replace_by_parts(request, std::move(parts));
  if (!is_too_large) request.retries = so_far;
  return true;
}

// Returns false if the request is given up. Otherwise, it belongs to the schedule again.
bool Sender::retry(const RequestPointer& request, const Answer& answer,
                   const Transport& transport) {
  if (request->is_loaded) transport.listener().on_retry(request->record);
  // The record is written to disk, so that its source needn't wait for the end of the outage.
  if (request->source) request->source->log->write_borrowed();
  const std::string tenant = request->tenant;
  const RetryPolicy policy = transport.policy_for(request->record);
  const SteadyTime now = options_.clock.steady();
  MutexLock lock(mutex_);
  const bool is_news = request->retries.failures() == 0 && !schedule_.is_down(tenant);
  if (!schedule_.retry(request, answer, policy, now)) return false;
  // A late failure of a replaced transport must not pause sending on the new one.
  if (&transport != transport_.get()) schedule_.end_pauses(now);
  lock.unlock();
  health_.note(answer, transport);
  if (is_news && answer.is_limited && !tenant.empty() && health_.may_name(tenant)) {
    options_.logger.warn(
        "The endpoint limits a tenant, whose data waits",
        {{"url", transport.shown_url}, {"tenant", tenant}, {"retry_after", answer.wait}});
  }
  return true;
}

void Sender::conclude_part(Request& request, Answer answer, const Transport& transport) {
  const bool is_delivered = answer.verdict == Answer::Verdict::delivered;
  if (!is_delivered) answer.verdict = Answer::Verdict::refused;
  if (!answer.was_not_sent) health_.note(answer, transport);
  MutexLock lock(mutex_);
  if (is_delivered && !answer.was_not_sent)
    schedule_.note_delivery(request, options_.clock.steady());
  // A successful request with an error message means that the endpoint refused one of its pieces.
  const bool is_kept = !is_delivered || !answer.error.empty();
  const std::string key = is_kept ? key_ : std::string();
  lock.unlock();
  const bool has_bad_items = answer.status == 400 && request.is_loaded && !answer.is_harmful;
  if (is_delivered || (has_bad_items && transport.listener().is_billed_despite_bad_items()))
    count_cost(request.record, transport);
  if (is_delivered && request.note && request.later_parts.empty()) request.note->clear();
  try {
    if (is_kept && request.source && request.is_loaded && options_.set_aside)
      options_.set_aside(request.record, answer, transport, key);
  } catch (const std::bad_alloc&) {
    options_.logger.warn("there is no memory to keep a refused request");
  }
  if (is_delivered) return transport.listener().on_sent(request.record);
  answer.progress = request.progress;
  transport.listener().on_refused(request.record, answer);
}

// Components that send to the same account share a destination, as they share a bill.
void Sender::count_cost(const queue::Record& record, const Transport& transport) const {
  if (options_.cost == nullptr || !options_.cost->is_counting()) return;
  try {
    MutexLock lock(mutex_);
    const DestinationIdentity destination = destination_of_reader(key_);
    lock.unlock();
    std::string name = destination.address.empty() ? options_.component_id : destination.address;
    name = options_.cost->masked(name);
    const std::string& login =
        destination.account.empty() ? destination.secret : destination.account;
    std::string account = login.empty() ? "" : masked(login);
    if (destination.account.empty())
      account = options_.cost->account_of({this, options_.component_id, name, account});
    if (!account.empty()) name += " " + account;
    const auto* const http = dynamic_cast<const Destination*>(&transport);
    std::string tenant(http != nullptr ? http->headers.get(cost::tenant_header) : "");
    if (tenant.empty() && !destination.tenant.empty()) tenant = masked(destination.tenant);
    cost::Tally tally(*options_.cost, {.name = name, .tenant = options_.cost->masked(tenant)});
    transport.listener().itemize(record, tally);
  } catch (const std::bad_alloc&) {
    options_.logger.warn("there is no memory to count a request for the page Cost");
  }
}

void Sender::settle(Request& request) {
  // The shared payload is released first, so that its source can reuse the memory when it is told.
  request.record.memory.reset();
  request.progress.reset();
  if (request.source) {
    const bool is_tight =
        options_.memory != nullptr && options_.memory->is_at_least(MemoryLevel::tight);
    if (request.record.shared.empty() && !is_tight)
      request.reader->reuse(std::move(request.record.payload));
    request.reader->acknowledge(request.record.header.sequence);
  }
  transport()->listener().on_settled(request.record);
}

void Sender::abandon_unqueued(Request& request) {
  const auto way = transport();
  const Answer answer{.verdict = Answer::Verdict::stopped, .error = "the component has stopped"};
  way->listener().on_refused(request.record, answer);
  for (const queue::Record& part : request.later_parts) way->listener().on_refused(part, answer);
  way->listener().on_settled(request.record);
}

}  // namespace alloy::outgoing

#include "components/otelcol/shared/exporting/request_transport.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/protobuf.h"
#include "components/otelcol/shared/exporting/cut_to_size.h"
#include "components/otelcol/shared/exporting/queue_record.h"
#include "components/shared/outgoing/storage/shared_backlogs.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol {
namespace {

constexpr Duration load_poll = 20ms;

// OTLP tells clients not to retry these status codes, but they don't mean that the data is bad.
bool is_about_tenant(StatusCode code) {
  using enum StatusCode;
  return code == unauthenticated || code == permission_denied || code == not_found ||
         code == unimplemented;
}
bool is_server_error(StatusCode code) {
  return code == StatusCode::unknown || code == StatusCode::internal;
}

// Decides whether the refusal is reported as permanent to the sender that waits for it.
void judge_for(Waiter waiter, Refusal& refusal) {
  if (waiter == Waiter::client)
    refusal.is_permanent |= is_about_tenant(refusal.code) || is_server_error(refusal.code);
  if (waiter == Waiter::failover && refusal.is_too_large)
    refusal.code = StatusCode::invalid_argument;
  if (waiter == Waiter::failover)
    refusal.is_permanent = refusal.code == StatusCode::invalid_argument;
}

outgoing::Answer answer_for(Refusal refusal, const RequestTransport::Options& options) {
  using enum outgoing::Answer::Verdict;
  const StatusCode code = refusal.code;
  return {.verdict = refusal.is_permanent ? refused : try_again,
          .is_limited = code == StatusCode::resource_exhausted,
          .wait = refusal.retry_after.value_or(0s),
          .error = std::move(refusal.message),
          .is_too_large = refusal.is_too_large,
          .is_about_tenant = is_about_tenant(code) || code == StatusCode::resource_exhausted,
          .may_be_about_request = is_server_error(code) || code == StatusCode::permission_denied ||
                                  (code == StatusCode::unavailable && options.is_exporter),
          .is_internal_error = is_server_error(code) && options.is_exporter};
}

// Hides tokens that clients put in attributes. Quotes inside JSON strings are escaped, so they
// can't mislead the search.
std::string without_tokens(std::string_view json) {
  constexpr std::string_view before_value = R"(token","value":{"stringValue":")";
  std::string shown;
  for (size_t at = 0; (at = json.find(before_value)) != std::string_view::npos;) {
    at += before_value.size();
    shown.append(json.substr(0, at)).append("(secret)");
    while (at < json.size() && json[at] != '"') at += json[at] == '\\' ? 2 : 1;
    json.remove_prefix(std::min(at, json.size()));
  }
  return shown.append(json);
}

// A record may already be withheld from some destinations by a queue further up.
std::shared_ptr<const otlp::ClientContext> client_of_record(std::string_view encoded,
                                                            std::vector<uint64_t> withheld_from,
                                                            const RecordResults& queue) {
  auto stored = otlp::decode_client(encoded);
  if (withheld_from.empty()) return stored;
  for (const uint64_t present : queue.destination_numbers()) {
    const auto was_its_number = [&](uint64_t number) {
      return number != present && contains(withheld_from, outgoing::alias_of(number, present));
    };
    using outgoing::copy_mark_of;
    for (const uint64_t mark : stored ? stored->withheld_from : std::vector<uint64_t>()) {
      if (was_its_number(mark)) withheld_from.push_back(present);
      if (was_its_number(copy_mark_of(mark))) withheld_from.push_back(copy_mark_of(present));
    }
    std::erase_if(withheld_from, [&](auto each) { return outgoing::is_alias_for(each, present); });
  }
  if (withheld_from.empty()) return stored;
  auto client = std::make_shared<otlp::ClientContext>(stored ? *stored : otlp::ClientContext());
  std::ranges::copy(withheld_from, std::back_inserter(client->withheld_from));
  return client;
}

// Calls `take` with the content of each field that has this number.
void for_each_field(std::string_view message, uint32_t field, const auto& take) {
  for (ProtobufReader fields(message); fields.next();)
    if (fields.field() == field) take(fields.bytes());
}

}  // namespace

// The progress made by all attempts to send one request; see ExportRequest.
struct RequestTransport::Progress {
  size_t parts_sent = 0;
  LeftOut left_out;
  std::shared_ptr<void> kept;
  Refusal refusal;                           // The last attempt's refusal.
  std::weak_ptr<RequestSender> sender = {};  // The last attempt's sender.

  bool has_finished_parts() const { return parts_sent > 0 || left_out.done_pieces > 0; }
};

RequestTransport::RequestTransport(Options options) : options_(std::move(options)) {
  constexpr std::string_view names[] = {"spans", "data points", "log records"};
  items_name = names[static_cast<size_t>(options_.signal)];
  retry_message = "Exporting failed. Will retry the request after interval.";
}

Task<outgoing::Answer> RequestTransport::send(Attempt attempt, StopToken stop) const {
  using Verdict = outgoing::Answer::Verdict;
  const QueueRecord content = decode_queue_record(*attempt.record);
  const bool may_be_withheld =
      !options_.is_exporter || otlp::without_withheld(content.client) != content.client;
  std::optional<std::vector<uint64_t>> withheld_from;
  if (options_.results.follow_destinations())
    withheld_from = may_be_withheld && attempt.withheld_from ? attempt.withheld_from()
                                                             : std::vector<uint64_t>();
  if (!*attempt.progress) *attempt.progress = std::make_shared<Progress>();
  Progress& progress = *static_cast<Progress*>(attempt.progress->get());
  const Waiter waiter = options_.results.waiter_of(*attempt.record);
  const auto is_given_up = options_.results.must_give_up(*attempt.record, options_.destination);
  if (!withheld_from || !is_given_up.has_value()) {
    co_await sleep_for(load_poll, stop);
    co_return outgoing::Answer{.verdict = Verdict::again_at_once};
  }
  if (*is_given_up)
    options_.results.refused(*attempt.record, {.message = "the destination has changed"});
  if (*is_given_up || stop.stop_requested())
    co_return outgoing::Answer{.verdict = Verdict::stopped};
  // If the exporter's arguments have changed, the request restarts, unless parts were delivered.
  if (progress.sender.lock() != options_.sender && !progress.has_finished_parts()) progress = {};
  progress.sender = options_.sender;
  const auto client =
      client_of_record(options_.withholds ? content.client : otlp::without_withheld(content.client),
                       *withheld_from, options_.results);
  // A record that is withheld from this exporter has come from a removed processor.
  if (options_.is_exporter && client && contains(client->withheld_from, options_.destination))
    co_return outgoing::Answer{.verdict = Verdict::delivered, .was_not_sent = true};
  const size_t items =
      attempt.is_empty ? 0 : attempt.record->header.info.counts[record_items_count];
  auto refusal = co_await options_.sender->send(
      {.signal = options_.signal,
       .encoded = attempt.is_empty ? "" : content.encoded,
       .items = items,
       .client = client.get(),
       .memory = attempt.record->memory,
       .parts_sent = &progress.parts_sent,
       .left_out = &progress.left_out,
       .kept = &progress.kept,
       .taken = std::move(attempt.taken),
       .admit = waiter == Waiter::failover ? Admit::unstored : Admit::within_size},
      stop);
  if (!refusal && progress.left_out.is_all()) refusal = progress.left_out.why;
  if (!refusal) {
    const size_t lost = std::min(items, progress.left_out.items);
    options_.observer.sent(options_.signal, items - lost);
    if (lost > 0) count_lost(lost, progress.left_out.why);
    const bool is_partly_refused = lost > 0 && progress.left_out.has_refused_parts;
    co_return outgoing::Answer{.verdict = Verdict::delivered,
                               .error = is_partly_refused ? progress.left_out.why.message : "",
                               .was_not_sent = progress.left_out.was_not_sent,
                               .is_dead_end = progress.left_out.is_dead_end};
  }
  if (stop.stop_requested()) co_return outgoing::Answer{.verdict = Verdict::stopped, .error = {}};
  judge_for(waiter, *refusal);
  if (waiter == Waiter::failover && !refusal->is_permanent) {
    // The failover connector handles retries and the health, so the request ends here.
    options_.results.refused(*attempt.record, *refusal);
    co_return outgoing::Answer{.verdict = Verdict::stopped, .error = {}};
  }
  progress.refusal = *refusal;
  co_return answer_for(*std::move(refusal), options_);
}

outgoing::RetryPolicy RequestTransport::policy_for(const queue::Record& record) const {
  outgoing::RetryPolicy policy = *this;
  policy.has_waiting_client =
      record.log == nullptr || options_.results.waiter_of(record) != Waiter::nobody;
  // The record was only stored so that other outputs could go on, so retry as its source would.
  if (options_.has_waiting_sources && !policy.has_waiting_client) policy.attempts_max = 0;
  return policy;
}

// The identity of a client may have its credentials.
std::string tenant_of(std::string_view client) {
  client = otlp::without_withheld(client);
  return client.empty() ? "" : fmt::format("{:016x}", queue::checksum(client));
}

std::string RequestTransport::tenant(const queue::Record& record) const {
  return tenant_of(decode_queue_record(record).client);
}

std::string RequestTransport::example(const queue::Record& record) const {
  const std::string_view encoded = decode_queue_record(record).encoded;
  const size_t items = record.header.info.counts[record_items_count];
  const auto parts =
      items > 1 ? otlp::split(options_.signal, encoded, 1, items) : std::vector<otlp::Part>();
  std::string json;
  wire::append_otlp_json(options_.signal, parts.empty() ? encoded : parts.front().encoded, json);
  return without_tokens(json);
}

// A key stands for all series of one metric of one resource, whatever the order of its attributes.
std::vector<uint64_t> RequestTransport::order_keys(const queue::Record& record,
                                                   std::string&) const {
  std::vector<uint64_t> keys;
  if (options_.signal != otlp::Signal::metrics || !options_.is_exporter) return keys;
  for_each_field(decode_queue_record(record).encoded, 1, [&](std::string_view resource_metrics) {
    uint64_t resource = 0;
    for_each_field(resource_metrics, 1, [&](std::string_view message) {
      for_each_field(message, 1, [&](std::string_view pair) { resource += queue::checksum(pair); });
    });
    for_each_field(resource_metrics, 2, [&](std::string_view scope_metrics) {
      for_each_field(scope_metrics, 2, [&](std::string_view metric) {
        std::string_view name;
        for_each_field(metric, 1, [&](std::string_view text) { name = text; });
        keys.push_back(resource ^ queue::checksum(name));
      });
    });
  });
  return keys;
}

std::vector<queue::Record> RequestTransport::halve(const queue::Record& record,
                                                   const std::shared_ptr<void>& progress) const {
  // The halves are sent from the start, so the backend must not have any part of the request yet.
  const Progress before_any_attempt;
  const Progress& so_far =
      progress ? *static_cast<const Progress*>(progress.get()) : before_any_attempt;
  const bool has_begun = so_far.has_finished_parts() || so_far.kept;
  if (has_begun && !(so_far.left_out.is_all() && so_far.refusal.is_too_large)) return {};
  const QueueRecord content = decode_queue_record(record);
  std::vector<queue::Record> halves;
  for (const otlp::Part& part : cut_in_half(options_.signal, content.encoded)) {
    halves.push_back({.header = {.info = queue_record_info(part.items, part.encoded.size())},
                      .payload = queue_record_head({content.client, part.encoded}) + part.encoded});
  }
  return halves;
}

void RequestTransport::on_refused(const queue::Record& record, const outgoing::Answer& answer) {
  const Progress none{.refusal = {.code = StatusCode::cancelled, .message = answer.error}};
  const Progress& progress =
      answer.progress ? *static_cast<const Progress*>(answer.progress.get()) : none;
  Refusal refusal = progress.refusal;
  if (answer.is_harmful)
    refusal = {.code = StatusCode::invalid_argument, .message = answer.error, .is_permanent = true};
  refusal.is_too_large = false;  // Halving the batch again upstream wouldn't help.
  if (options_.results.refused(record, refusal)) return;
  // A backend that gets a request in parts may have accepted some of its items.
  const size_t items = record.header.info.counts[record_items_count];
  const size_t taken = std::min(progress.left_out.taken_items, items - std::min<size_t>(items, 1));
  if (taken > 0) options_.observer.sent(options_.signal, taken);
  count_lost(items - taken, refusal);
}

void RequestTransport::count_lost(size_t items, const Refusal& refusal) const {
  options_.observer.failed(options_.signal, items, refusal);
  options_.logger.error("Exporting failed. Dropping data.",
                        {{"error", refusal.message}, {"dropped_items", items}});
}

void RequestTransport::on_dropped(queue::DropReason reason, const queue::Counts& counts) {
  options_.observer.dropped(options_.signal, counts[record_items_count], queue::name_of(reason));
  options_.results.dropped();
}

}  // namespace alloy::otelcol

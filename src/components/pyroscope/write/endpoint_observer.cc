#include "components/pyroscope/write/endpoint_observer.h"

#include <algorithm>
#include <random>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "net/http/client/connect_error.h"
#include "services/cost/tally.h"
#include "text/hex.h"

namespace alloy::pyroscope::write {
namespace {

using outgoing::Answer;
using Verdict = outgoing::Answer::Verdict;

constexpr std::string_view push_path = "/push.v1.PusherService/Push";
constexpr std::string_view push_type = "application/proto";

bool may_pass(std::string_view code) {
  constexpr std::string_view codes[] = {"aborted",  "data_loss",          "deadline_exceeded",
                                        "internal", "resource_exhausted", "unavailable",
                                        "unknown"};
  return std::ranges::find(codes, code) != std::end(codes);
}

OutgoingProfile profile_in(const queue::Record& record) {
  return parse_record(record.shared.empty() ? record.payload : record.shared);
}

// The hexadecimal ids of a trace and a span. None of them may be zero.
constexpr size_t trace_id_digits = 32;
std::string make_trace_ids() {
  thread_local std::mt19937_64 random(std::random_device{}());
  const uint64_t ids[] = {random() | 1, random(), random() | 1};
  return to_hex({reinterpret_cast<const char*>(ids), sizeof ids});
}

}  // namespace

std::vector<queue::Record> EndpointObserver::halve(const queue::Record& record,
                                                   const std::shared_ptr<void>&) const {
  return halve_push(record.header.info, profile_in(record));
}

void EndpointObserver::itemize(const queue::Record& record, cost::Tally& tally) const {
  const OutgoingProfile profile = profile_in(record);
  tally.begin(cost::Signal::profiles, "pyroscope", /*tenant=*/{});
  if (profile.is_ingest) {
    std::string service;
    for (const auto& [parameter, value] : net::parse_query(profile.query))
      if (parameter == "name") service = value.substr(0, value.find('{'));
    cost::Tally::Level level(tally);
    level.add({"service_name", service});
    return tally.count({.bytes = static_cast<double>(profile.body.size())});
  }
  // A PushRequest has series, whose first field has the labels and whose second the profiles.
  cost::Part{profile.body}.divide(1, [&](const cost::Part& series) {
    cost::Tally::Level level(tally);
    for (ProtobufReader in(series.message); in.next();)
      if (in.field() == 1) level.add(cost::label_in(in.bytes()));
    series.divide(2, [&](const cost::Part& one) { tally.count({.bytes = one.bytes}); });
  });
}

std::string EndpointObserver::example(const queue::Record& record) const {
  const OutgoingProfile profile = profile_in(record);
  if (profile.is_ingest) return std::string(profile.query);
  // The first field of a PushRequest is a series, whose first fields are its labels.
  ProtobufReader series(profile.body);
  std::string text;
  for (ProtobufReader label(series.next() ? series.bytes() : "");
       label.next() && label.field() == 1;)
    for (ProtobufReader part(label.bytes()); part.next();)
      text.append(part.field() == 1 ? (text.empty() ? "" : ", ") : "=").append(part.bytes());
  return text;
}

void EndpointObserver::on_attempt(const queue::Record& record, int, double seconds) {
  using Kind = EndpointMetrics::Kind;
  metrics_->observe(profile_in(record).is_ingest ? Kind::ingest : Kind::push, seconds);
}

void EndpointObserver::on_sent(const queue::Record& record) {
  const auto& counts = record.header.info.counts;
  metrics_->add_sent(counts[profiles_count], counts[bytes_count]);
  outbox_->settle(record, nullptr);
}

void EndpointObserver::on_refused(const queue::Record& record, const Answer& answer) {
  const auto& counts = record.header.info.counts;
  metrics_->add_dropped(counts[profiles_count], counts[bytes_count]);
  logger_.warn("failed to push to endpoint, the profile is dropped",
               {{"status", answer.status}, {"err", answer.error}});
  outbox_->settle(record, &answer);
}

void EndpointObserver::on_dropped(queue::DropReason reason, const queue::Counts& counts) {
  metrics_->add_dropped(counts[profiles_count], counts[bytes_count]);
  logger_.error("the queue had to drop profiles that were not sent",
                {{"reason", queue::name_of(reason)}, {"profiles", counts[profiles_count]}});
}

PushSettings PushSettings::for_endpoint(net::Url endpoint) {
  while (endpoint.path.ends_with('/')) endpoint.path.pop_back();
  while (endpoint.raw_path.ends_with('/')) endpoint.raw_path.pop_back();
  endpoint.fragment.clear();
  const std::string query = endpoint.has_query ? "?" + endpoint.query : "";
  endpoint.has_query = false;
  endpoint.query.clear();
  const std::string url = endpoint.to_string();
  return {.base_url = url, .push_url = fmt::format("{}{}{}", url, push_path, query)};
}

void EndpointObserver::prepare(const outgoing::Transport::Attempt& attempt,
                               net::Request& request) const {
  if (attempt.number > 0) metrics_->add_retry();
  const OutgoingProfile profile = profile_in(*attempt.record);
  request.body = profile.body;
  if (profile.is_ingest) {
    request.url = fmt::format("{}/ingest?{}", settings_.base_url, profile.query);
    if (!profile.content_type.empty())
      request.headers.set("Content-Type", std::string(profile.content_type));
  } else {
    request.headers.set("Content-Type", std::string(push_type));
    request.headers.set("Connect-Protocol-Version", "1");
  }
  const std::string ids = make_trace_ids();
  const std::string trace = ids.substr(0, trace_id_digits);
  const std::string span = ids.substr(trace_id_digits);
  if (settings_.tracing.trace_context_propagator)
    request.headers.set("traceparent", "00-" + trace + "-" + span + "-00");
  if (settings_.tracing.jaeger_propagator)
    request.headers.set("uber-trace-id", trace + ":" + span + ":0:0");
}

std::optional<Answer> EndpointObserver::review(queue::Record& record,
                                               const net::Response& response) {
  const bool retry_on_429 = settings_.retry_on_429;
  Answer answer = outgoing::answer_for_status(response.status);
  bool is_retried = answer.verdict == Verdict::try_again;
  if (profile_in(record).is_ingest) {
    if (response.status == 200) return Answer{.verdict = Verdict::delivered};
    answer.error = fmt::format("server returned HTTP status {}", response.status_line);
    is_retried = response.status == 429 ? retry_on_429 : is_retried || response.status == 408;
  } else {
    const std::string_view type = response.headers.get("Content-Type");
    if (response.status == 200 && type.starts_with(push_type))
      return Answer{.verdict = Verdict::delivered};
    net::ConnectError error = net::read_connect_error(response);
    if (response.status == 200)
      error.message =
          fmt::format("invalid content-type: \"{}\"; expecting \"{}\"", type, push_type);
    answer.error = error.to_string();
    // As in Grafana Alloy, retry_on_429 goes by the error code in Pyroscope's answer.
    is_retried =
        error.code == "resource_exhausted" ? retry_on_429 : is_retried || may_pass(error.code);
    // A proxy's 413 has no code of Connect. The same request would never get through.
    if (response.status == 413) is_retried = false;
  }
  if (!response.headers.get("Content-Type").starts_with("application/") && !response.body.empty())
    answer.error += fmt::format(": {}", outgoing::first_line(response.body));
  answer.verdict = is_retried ? Verdict::try_again : Verdict::refused;
  return answer;
}

}  // namespace alloy::pyroscope::write

#include "components/prometheus/remote_write/endpoint_observer.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "components/prometheus/remote_write/encoding/request_reader.h"
#include "components/prometheus/remote_write/series_hashes.h"
#include "wire/remote_write.h"

namespace alloy::prometheus::remote_write {
namespace {

// Reads the counts that an endpoint with protocol 2.0 reports as written; nothing if it has none.
std::optional<queue::Counts> read_written_counts(const net::Headers& headers) {
  constexpr std::pair<std::string_view, size_t> names[] = {
      {"X-Prometheus-Remote-Write-Samples-Written", samples_count},
      {"X-Prometheus-Remote-Write-Exemplars-Written", exemplars_count},
      {"X-Prometheus-Remote-Write-Histograms-Written", histograms_count},
  };
  std::optional<queue::Counts> written;
  for (const auto& [name, kind] : names) {
    const std::string_view text = headers.get(name);
    if (text.empty()) continue;
    if (!written) written = queue::Counts{};
    std::from_chars(text.data(), text.data() + text.size(), (*written)[kind]);
  }
  return written;
}

}  // namespace

EndpointObserver::EndpointObserver(std::shared_ptr<EndpointMetrics> metrics,
                                   const EndpointPlan& plan, Clock& clock, Logger logger)
    : metrics_(std::move(metrics)),
      protocol_(plan.settings.protocol),
      sample_age_max_(plan.queue.sample_age_limit),
      tenant_header_(plan.tenant_header),
      replicas_(plan.settings.replicas),
      shown_url_(plan.destination ? plan.destination->shown_url : std::string()),
      clock_(clock),
      logger_(std::move(logger)) {}

// Requests from an earlier configuration may use another protocol.
void EndpointObserver::prepare(const outgoing::Transport::Attempt& attempt,
                               net::Request& request) const {
  const queue::RecordInfo& info = attempt.record->header.info;
  if (protocol_of(info) != protocol_) set_protocol(request.headers, protocol_of(info));
  const auto [tenant, body] = open_envelope(attempt.record->payload, info);
  if (const std::string_view name = tenant.empty() ? attempt.tenant : tenant; !name.empty())
    request.headers.set(tenant_header_, std::string(name));
  request.body = body;
}

std::string EndpointObserver::tenant(const queue::Record& record) const {
  return std::string(open_envelope(record.payload, record.header.info).tenant);
}

std::string EndpointObserver::example(const queue::Record& record) const {
  const queue::RecordInfo& info = record.header.info;
  const auto message = unpack(open_envelope(record.payload, info).request);
  using enum wire::RemoteWriteProtocol;
  wire::WriteRequest request;
  if (!message || !request.parse(*message, protocol_of(info) == Protocol::v2 ? v2 : v1) ||
      request.series().empty())
    return {};
  const wire::WriteRequest::Series& series = request.series().front();
  std::string text;
  for (const Label& label : request.labels(series.labels))
    text += fmt::format("{}{}={:?}", text.empty() ? "" : ", ", label.name, label.value);
  const auto samples = request.samples(series);
  if (samples.empty()) return fmt::format("{{{}}}", text);
  return fmt::format("{{{}}} {} {}", text, samples.front().value, samples.front().timestamp_ms);
}

std::vector<uint64_t> EndpointObserver::order_keys(const queue::Record& record,
                                                   std::string& scratch) const {
  const queue::RecordInfo& info = record.header.info;
  return series_hashes(open_envelope(record.payload, info).request, protocol_of(info), scratch);
}

bool EndpointObserver::rewrite_as_v1(queue::Record& record) {
  const queue::RecordInfo& info = record.header.info;
  auto rewritten = remote_write::rewrite_as_v1(open_envelope(record.payload, info).request, info);
  if (!rewritten) return false;
  replace_request(record, rewritten->compressed);
  record.header.info = rewritten->info;
  if (rewritten->dropped != queue::Counts{}) {
    metrics_->add_dropped("nhcb_in_rw1_not_supported", rewritten->dropped);
  }
  return true;
}

std::optional<outgoing::Answer> EndpointObserver::review(queue::Record& record,
                                                         const net::Response& response) {
  using Verdict = outgoing::Answer::Verdict;
  queue::RecordInfo& info = record.header.info;
  if (protocol_of(info) == Protocol::v1) return {};
  const auto reported = read_written_counts(response.headers);
  const queue::Counts written = reported.value_or(queue::Counts{});
  // Mimir answers like this to the non-elected replica of an HA pair, whose data it doesn't need.
  if (response.status == 202 && reported == queue::Counts{}) return {};
  // A 1.0 receiver sees a 2.0 request as empty, and may still answer with success.
  const bool understood_nothing =
      response.is_success() && !reported && info.total() != queue::Counts{};
  if (response.status == 415 || understood_nothing) {
    if (!rewrite_as_v1(record)) {
      return outgoing::Answer{.verdict = Verdict::refused,
                              .error = "the endpoint does not speak remote write 2.0"};
    }
    if (!speaks_only_v1_.exchange(true)) {
      logger_.warn("the endpoint does not speak remote write 2.0: going on with 1.0",
                   {{"url", shown_url_}, {"status", response.status}});
    }
    return outgoing::Answer{.verdict = Verdict::again_at_once};
  }
  const bool is_partial = outgoing::answer_for_status(response.status).verdict == Verdict::refused;
  if (!response.is_success() && !is_partial) return {};
  // The endpoint reports how many items it has written; the rest are lost.
  const queue::Counts total = info.total();
  queue::Counts taken = {};
  for (size_t i = 0; i < queue::count_kinds; ++i) taken[i] = std::min(total[i], written[i]);
  const queue::Counts lost = total - taken;
  if (lost == queue::Counts{} || (taken == queue::Counts{} && !response.is_success())) return {};
  if (response.is_success()) {
    metrics_->add_failed(lost);
    logger_.error("the endpoint took less than it was sent",
                  {{"url", shown_url_}, {"failedSampleCount", lost[samples_count]}});
  } else {
    metrics_->add_sent(taken, record.payload.size(), info.time_max);
  }
  const queue::Counts& left = response.is_success() ? taken : lost;
  for (size_t i = 0; i < queue::count_kinds; ++i) info.counts[i] = static_cast<uint32_t>(left[i]);
  return {};
}

bool EndpointObserver::drop_outdated(queue::Record& record) {
  if (speaks_only_v1_ && protocol_of(record.header.info) == Protocol::v2) rewrite_as_v1(record);
  if (record.header.info.total() == queue::Counts{}) return true;
  if (sample_age_max_ <= 0s) return false;
  const int64_t oldest = to_unix_milliseconds(clock_.wall() - sample_age_max_);
  queue::RecordInfo& info = record.header.info;
  if (info.time_min >= oldest) return false;
  queue::Counts dropped = {};
  if (info.time_max < oldest) {
    dropped = info.total();
    info.counts = {};
  } else if (auto filtered =
                 drop_older(open_envelope(record.payload, info).request, info, oldest)) {
    replace_request(record, filtered->compressed);
    info = filtered->info;
    dropped = filtered->dropped;
  }
  metrics_->add_dropped("too_old", dropped);
  return info.total() == queue::Counts{};
}

std::vector<queue::Record> EndpointObserver::halve(const queue::Record& record,
                                                   const std::shared_ptr<void>&) const {
  const queue::RecordInfo& info = record.header.info;
  std::vector<queue::Record> halves;
  for (const FilteredRequest& half :
       halve_request(open_envelope(record.payload, info).request, info)) {
    replace_request(halves.emplace_back(record), half.compressed);
    halves.back().header.info = half.info;
  }
  return halves;
}

void EndpointObserver::on_attempt(const queue::Record&, int, double seconds) {
  metrics_->observe_request(seconds);
}

void EndpointObserver::on_sent(const queue::Record& record) {
  const queue::RecordInfo& info = record.header.info;
  metrics_->add_sent(info.total(), record.payload.size(), info.time_max);
}

void EndpointObserver::on_refused(const queue::Record& record, const outgoing::Answer& answer) {
  const queue::RecordInfo& info = record.header.info;
  metrics_->add_failed(info.total());
  logger_.error("non-recoverable error", {{"url", shown_url_},
                                          {"failedSampleCount", info.counts[0]},
                                          {"failedHistogramCount", info.counts[2]},
                                          {"failedExemplarCount", info.counts[1]},
                                          {"err", answer.error}});
}

void EndpointObserver::on_retry(const queue::Record& record) {
  metrics_->add_retried(record.header.info.total());
}

void EndpointObserver::on_dropped(queue::DropReason reason, const queue::Counts& counts) {
  metrics_->add_dropped(queue::name_of(reason), counts);
}

}  // namespace alloy::prometheus::remote_write

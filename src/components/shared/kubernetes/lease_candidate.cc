#include "components/shared/kubernetes/lease_candidate.h"

#include <random>
#include <unistd.h>

#include "base/text.h"
#include "components/shared/kubernetes/api/informer.h"
#include "components/shared/kubernetes/times.h"
#include "net/url.h"
#include "text/json_document.h"

namespace alloy::kubernetes {
namespace {

// On shutdown, the holder shortens the Lease to this duration, in which its components stop too.
constexpr Duration farewell_duration = 2s;

// The random part tells apart processes on one host, and a process from its predecessor.
std::string make_identity() {
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) != 0) host[0] = '\0';
  return fmt::format("{}_{:08x}", host.data(), std::random_device()());
}

std::string path_of_leases(const LeaseCandidate::Settings& settings) {
  return fmt::format("/apis/coordination.k8s.io/v1/namespaces/{}/leases",
                     net::escape_path_segment(settings.name_space));
}

std::string path_of_lease(const LeaseCandidate::Settings& settings) {
  return path_of_leases(settings) + "/" + net::escape_path_segment(settings.name);
}

// The API demands exactly six digits for the fraction.
std::string format_micro_time(WallTime time) {
  const Duration now = time.time_since_epoch();
  std::string text = format_time_in_seconds(now.count());
  text.insert(text.size() - 1, fmt::format(".{:06}", now % 1s / std::chrono::microseconds(1)));
  return text;
}

}  // namespace

LeaseCandidate::LeaseCandidate(const Options& options, std::function<void(bool)> on_change)
    : options_(options),
      clock_(options.clock),
      on_change_(std::move(on_change)),
      identity_(make_identity()) {}

void LeaseCandidate::configure(Settings settings) {
  settings_ = std::make_shared<const Settings>(std::move(settings));
  seen_ = {};
  set_held(std::nullopt);
}

Task<> LeaseCandidate::run(StopToken stop) {
  while (!stop.stop_requested()) {
    const SettingsPointer settings = settings_;
    const SteadyTime began = clock_.steady();
    const Result<bool> won = co_await compete(settings, settings->duration, stop);
    if (stop.stop_requested()) break;
    if (settings != settings_) continue;
    if (won) {
      set_held(*won ? std::optional(began + settings->renew_deadline) : std::nullopt);
      options_.host.set_health(HealthState::healthy,
                               *won ? "holds the Lease" : "another process holds the Lease");
    } else {
      options_.host.set_outage(won.error().message());
    }
    co_await clock_.sleep(time_left(settings->retry_period), stop);
    if (held_until_ && clock_.steady() >= *held_until_) set_held(std::nullopt);
  }
  if (!held_until_) co_return;
  set_held(std::nullopt);
  if (const auto shortened = co_await compete(settings_, farewell_duration, StopToken());
      !shortened)
    options_.logger.warn("failed to give up the Lease, so the others have to wait for it",
                         {{"err", shortened.error()}});
}

Result<LeaseCandidate::Record> LeaseCandidate::parse_record(std::string_view body) {
  TRY(const auto document, JsonDocument::parse(body));
  const JsonNode metadata = document.root()["metadata"];
  const JsonNode spec = document.root()["spec"];
  const auto count = [&](std::string_view name) {
    return std::clamp<int64_t>(spec[name].integer(), 0, INT32_MAX - 1);
  };
  Record record{.version = std::string(metadata["resourceVersion"].text()),
                .metadata = metadata.minified(),
                .holder = std::string(spec["holderIdentity"].text()),
                .acquire_time = std::string(spec["acquireTime"].text()),
                .transitions = count("leaseTransitions"),
                .duration = std::chrono::seconds(count("leaseDurationSeconds"))};
  TRY(document.check());
  if (record.version.empty()) return fail("the answer is no Lease");
  return record;
}

// Tries to acquire or renew the Lease for `duration`, and returns whether this process holds it.
Task<Result<bool>> LeaseCandidate::compete(SettingsPointer settings, Duration duration,
                                           StopToken stop) {
  const auto body =
      co_await settings->client->get(path_of_lease(*settings), time_left(duration / 2), stop);
  if (!body && body.error().kind() != ErrorKind::not_found) co_return std::unexpected(body.error());
  if (settings != settings_) co_return false;
  if (body) {
    CO_TRY(Record record, parse_record(*body));
    if (record.version != seen_.version) seen_since_ = clock_.steady();
    seen_ = std::move(record);
  } else {
    // The Lease was deleted. Its last holder is remembered, because it may not have noticed yet.
    seen_.version.clear();
  }
  const bool is_taken = !seen_.holder.empty() && seen_.holder != identity_;
  if (is_taken && clock_.steady() < seen_since_ + seen_.duration) co_return false;
  co_return co_await claim(std::move(settings), duration, std::move(stop));
}

Task<Result<bool>> LeaseCandidate::claim(SettingsPointer settings, Duration duration,
                                         StopToken stop) {
  const bool exists = !seen_.version.empty();
  const bool is_patch = exists && settings->verb == Verb::patch;
  const std::string body = claim_json(*settings, duration);
  const std::string path = exists ? path_of_lease(*settings) : path_of_leases(*settings);
  net::Request request{.method = "POST",
                       .url = settings->client->url() + path,
                       .body = body,
                       .timeout = time_left(duration / 2)};
  if (exists) request.method = is_patch ? "PATCH" : "PUT";
  request.headers.add("Content-Type",
                      is_patch ? "application/merge-patch+json" : "application/json");
  CO_TRY(const auto response,
         co_await settings->client->http().fetch(std::move(request), std::move(stop)));
  constexpr int conflict = 409;
  if (response.is_success() || response.status == conflict) co_return response.is_success();
  co_return std::unexpected(status_error(response.status, response.status_line, response.body));
}

std::string LeaseCandidate::claim_json(const Settings& settings, Duration duration) const {
  const bool exists = !seen_.version.empty();
  const bool is_renewal = seen_.holder == identity_ && !seen_.acquire_time.empty();
  const std::string now = format_micro_time(clock_.wall());
  std::string json = R"({"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":)";
  if (exists) {
    json += seen_.metadata;
  } else {
    json += R"({"name":)";
    append_json_string(json, settings.name);
    json += '}';
  }
  json += R"(,"spec":{"holderIdentity":)";
  append_json_string(json, identity_);
  json += R"(,"acquireTime":)";
  append_json_string(json, is_renewal ? seen_.acquire_time : now);
  return json +
         fmt::format(R"(,"renewTime":"{}","leaseDurationSeconds":{},"leaseTransitions":{}}}}})",
                     now, std::chrono::ceil<std::chrono::seconds>(duration).count(),
                     seen_.transitions + (exists && !is_renewal ? 1 : 0));
}

// Shortens `limit` so that no wait outlasts the time at which this process must give up the Lease.
Duration LeaseCandidate::time_left(Duration limit) const {
  if (!held_until_) return limit;
  return std::min(limit, std::max<Duration>(*held_until_ - clock_.steady(), 1ms));
}

void LeaseCandidate::set_held(std::optional<SteadyTime> until) {
  // The deadline may already have passed if the process was suspended during the request.
  if (until && *until <= clock_.steady()) until.reset();
  if (std::exchange(held_until_, until).has_value() == until.has_value()) return;
  options_.logger.info(until ? "acquired the Lease" : "no longer holds the Lease",
                       {{"identity", identity_}});
  on_change_(until.has_value());
}

}  // namespace alloy::kubernetes

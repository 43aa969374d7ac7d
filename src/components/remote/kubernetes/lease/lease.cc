// remote.kubernetes.lease competes with other processes for a Lease of a Kubernetes cluster, and
// tells other components whether this process holds it.
//
// The API server accepts a change only from somebody who has seen the latest version, so only one
// competitor wins. Clocks needn't agree: the others take over when they have seen no change for the
// whole duration, and the holder gives up after two thirds of it.
#include <random>
#include <unistd.h>

#include "base/text.h"
#include "component/component.h"
#include "components/shared/kubernetes/api_client.h"
#include "components/shared/kubernetes/informer.h"
#include "components/shared/kubernetes/times.h"
#include "net/url.h"
#include "text/json_document.h"

namespace alloy::remote::kubernetes_lease {
namespace {

constexpr int attempts_per_duration = 7;
// A holder that stops shortens the Lease to this, in which time its components stop too.
constexpr Duration farewell_duration = 2s;

struct Arguments {
  std::string name_space;
  std::string name;
  Duration lease_duration = 15s;
  kubernetes::ClientArguments client;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::name_space>("namespace", "Namespace of the Lease."),
        required<&T::name>("name", "Name of the Lease."),
        optional<&T::lease_duration>(
            "lease_duration", "How long the others wait for a holder that has fallen silent."),
        block<&T::client>("client", "How to connect to the API server."));
  }
  Result<> validate() const {
    if (name_space.empty() || name.empty()) return fail("namespace and name must not be empty");
    if (lease_duration < 3s || lease_duration > 1h)
      return fail("lease_duration must be between 3s and 1h");
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

struct Exports {
  bool held = false;

  static constexpr auto schema() {
    return fields(required<&Exports::held>("held", "Whether this process holds the Lease."));
  }
};

// The Lease as the API server has it.
struct Record {
  std::string version;  // Empty: it doesn't exist.
  std::string holder;
  Duration duration{};
};

Result<Record> parse_record(std::string_view body) {
  TRY(const auto document, JsonDocument::parse(body));
  const JsonNode spec = document.root()["spec"];
  const int64_t seconds = std::clamp<int64_t>(spec["leaseDurationSeconds"].integer(), 0, INT32_MAX);
  Record record{.version = std::string(document.root()["metadata"]["resourceVersion"].text()),
                .holder = std::string(spec["holderIdentity"].text()),
                .duration = std::chrono::seconds(seconds)};
  TRY(document.check());
  if (record.version.empty()) return fail("the answer is no Lease");
  return record;
}

// The random part tells apart processes on one host, and a process from its predecessor.
std::string make_identity() {
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) != 0) host[0] = '\0';
  return fmt::format("{}_{:08x}", host.data(), std::random_device()());
}

class KubernetesLease final : public ComponentWith<Arguments, Exports> {
 public:
  explicit KubernetesLease(Options options) : ComponentWith(std::move(options)) {}
  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  struct Setup {
    Arguments arguments;
    std::shared_ptr<kubernetes::ApiClient> client;

    std::string collection() const {
      return fmt::format("/apis/coordination.k8s.io/v1/namespaces/{}/leases",
                         net::escape_path_segment(arguments.name_space));
    }
    std::string path() const {
      return collection() + "/" + net::escape_path_segment(arguments.name);
    }
  };

  Task<Result<bool>> compete(std::shared_ptr<const Setup> setup, Duration duration, StopToken stop);
  Task<Result<bool>> claim(std::shared_ptr<const Setup> setup, Duration duration, StopToken stop);
  std::string claim_json(const Setup& setup, Duration duration) const;
  Duration time_left(Duration limit) const;
  void set_held(std::optional<SteadyTime> until);

  const std::string identity_ = make_identity();
  std::shared_ptr<const Setup> setup_;
  Record seen_;
  SteadyTime seen_since_;
  std::optional<SteadyTime> held_until_;
};

Result<> KubernetesLease::update(Arguments arguments) {
  if (setup_ && setup_->arguments == arguments) return {};
  TRY(auto client, kubernetes::ApiClient::create(arguments.client, options()));
  setup_ = std::make_shared<const Setup>(Setup{std::move(arguments), std::move(client)});
  seen_ = {};
  held_until_.reset();
  set_exports({.held = false});
  return {};
}

Task<> KubernetesLease::run(StopToken stop) {
  while (!stop.stop_requested()) {
    const auto setup = setup_;
    const Duration duration = setup->arguments.lease_duration;
    const SteadyTime began = clock().steady();
    const Result<bool> won = co_await compete(setup, duration, stop);
    if (stop.stop_requested()) break;
    if (setup != setup_) continue;
    if (won) {
      set_held(*won ? std::optional(began + duration * 2 / 3) : std::nullopt);
      report_healthy(*won ? "holds the Lease" : "another process holds the Lease");
    } else {
      report_unhealthy(won.error().message());
    }
    co_await clock().sleep(time_left(duration / attempts_per_duration), stop);
    if (held_until_ && clock().steady() >= *held_until_) set_held(std::nullopt);
  }
  if (!held_until_) co_return;
  set_held(std::nullopt);
  if (const auto shortened = co_await compete(setup_, farewell_duration, StopToken()); !shortened)
    logger().warn("failed to give up the Lease, so the others have to wait for it",
                  {{"err", shortened.error()}});
}

// Returns whether the Lease is ours for the duration.
Task<Result<bool>> KubernetesLease::compete(std::shared_ptr<const Setup> setup, Duration duration,
                                            StopToken stop) {
  const auto body = co_await setup->client->get(setup->path(), time_left(duration / 2), stop);
  if (!body && body.error().kind() != ErrorKind::not_found) co_return std::unexpected(body.error());
  if (setup != setup_) co_return false;
  if (body) {
    CO_TRY(Record record, parse_record(*body));
    if (record.version != seen_.version) seen_since_ = clock().steady();
    seen_ = std::move(record);
  } else {
    // If somebody has deleted the Lease, its last holder may not know that yet.
    seen_.version.clear();
  }
  const bool is_taken = !seen_.holder.empty() && seen_.holder != identity_;
  if (is_taken && clock().steady() < seen_since_ + seen_.duration) co_return false;
  co_return co_await claim(std::move(setup), duration, std::move(stop));
}

Task<Result<bool>> KubernetesLease::claim(std::shared_ptr<const Setup> setup, Duration duration,
                                          StopToken stop) {
  const bool exists = !seen_.version.empty();
  const std::string body = claim_json(*setup, duration);
  net::Request request{.method = exists ? "PATCH" : "POST",
                       .url = setup->client->url() + (exists ? setup->path() : setup->collection()),
                       .body = body,
                       .timeout = time_left(duration / 2)};
  request.headers.add("Content-Type", exists ? "application/merge-patch+json" : "application/json");
  CO_TRY(const auto response,
         co_await setup->client->http().fetch(std::move(request), std::move(stop)));
  constexpr int conflict = 409;
  if (response.is_success() || response.status == conflict) co_return response.is_success();
  co_return std::unexpected(
      kubernetes::status_error(response.status, response.status_line, response.body));
}

std::string KubernetesLease::claim_json(const Setup& setup, Duration duration) const {
  // The API demands exactly six digits for the fraction.
  const Duration now = clock().wall().time_since_epoch();
  std::string time = kubernetes::format_time_in_seconds(now.count());
  time.insert(time.size() - 1, fmt::format(".{:06}", now % 1s / std::chrono::microseconds(1)));
  std::string json = R"({"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":)";
  append_json_string(json, setup.arguments.name);
  json += R"(,"resourceVersion":)";
  append_json_string(json, seen_.version);
  json += R"(},"spec":{"holderIdentity":)";
  append_json_string(json, identity_);
  if (seen_.holder != identity_) json += fmt::format(R"(,"acquireTime":"{}")", time);
  return json + fmt::format(R"(,"renewTime":"{}","leaseDurationSeconds":{}}}}})", time,
                            std::chrono::ceil<std::chrono::seconds>(duration).count());
}

// No wait may go on past the moment at which the holder has to give up.
Duration KubernetesLease::time_left(Duration limit) const {
  return held_until_ ? std::clamp<Duration>(*held_until_ - clock().steady(), 1ms, limit) : limit;
}

void KubernetesLease::set_held(std::optional<SteadyTime> until) {
  // This process may have been frozen while the answer waited.
  if (until && *until <= clock().steady()) until.reset();
  if (std::exchange(held_until_, until).has_value() == until.has_value()) return;
  logger().info(until ? "acquired the Lease" : "no longer holds the Lease",
                {{"identity", identity_}});
  set_exports({.held = until.has_value()});
}

}  // namespace
}  // namespace alloy::remote::kubernetes_lease

namespace alloy {

extern constexpr ComponentType remote_kubernetes_lease = {
    .name = "remote.kubernetes.lease",
    .doc = "Competes for a Kubernetes Lease, so that only one process runs something.",
    .arguments = &schema_of<remote::kubernetes_lease::Arguments>,
    .exports = &schema_of<remote::kubernetes_lease::Exports>,
    .create = create<remote::kubernetes_lease::KubernetesLease>,
};

}  // namespace alloy

// otelcol.receiver.k8s_events turns the events of a Kubernetes cluster into logs.
#include <deque>
#include <set>

#include "components/otelcol/receiver/k8s_events/event_records.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "components/otelcol/shared/receiving/object_reader.h"
#include "services/identity.h"

namespace alloy::otelcol::receiver_k8s_events {
namespace {

using kubernetes::ObjectNews;

struct Arguments {
  ObjectReaderArguments reader;
  std::vector<std::string> namespaces;
  Duration dedup_interval = 0s;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(inlined<&T::reader>(),
                  optional<&T::namespaces>("namespaces", "Namespaces to watch; all by default."),
                  optional<&T::dedup_interval>("dedup_interval",
                                               "Least time between two repetitions of an event. If "
                                               "it is negative, all repetitions are left out."),
                  required_block<&T::output>("output", "Components that receive the logs."));
  }
  bool operator==(const Arguments&) const = default;
};

// Lets one repetition of each event pass per interval.
class Repetitions {
 public:
  explicit Repetitions(Duration interval) : interval_(interval) {}

  bool admit(const std::string& uid, SteadyTime now) {
    if (interval_ <= 0s) return interval_ == 0s;
    for (; !passed_.empty() && now - passed_.front().first >= interval_; passed_.pop_front())
      muted_.erase(passed_.front().second);
    if (!muted_.insert(uid).second) return false;
    passed_.emplace_back(now, uid);
    return true;
  }

 private:
  const Duration interval_;
  std::set<std::string> muted_;
  std::deque<std::pair<SteadyTime, std::string>> passed_;  // The muted UIDs, oldest first.
};

class K8sEvents final : public FetchingReceiver<Arguments> {
 public:
  explicit K8sEvents(Options options)
      : FetchingReceiver(std::move(options), "k8s_events"),
        filtered_(this->options().metrics.counter(
            "otelcol_k8s_events_modified_filtered_total",
            "Repetitions of events that dedup_interval has left out.",
            flow::left_out(flow::logs, "repeated"))) {
    if (const auto* identity = this->options().services.find<Identity>())
      version_ = identity->version;
  }

 private:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    if (!forwarder().has(otlp::Signal::logs)) co_return;
    Repetitions repetitions(arguments->dedup_interval);
    std::vector<WantedObjects> wanted;
    wanted.push_back(
        {.plural = "events",
         .resource = kubernetes::ApiResource{"v1", "events", "Event", /*is_namespaced=*/true},
         .namespaces = arguments->namespaces,
         .take = std::bind_front(&K8sEvents::take, this, &repetitions)});
    co_await read_objects(&options(), &owner_, arguments->reader, std::move(wanted),
                          std::move(stop));
  }

  Task<bool> take(Repetitions* repetitions, const kubernetes::ApiResource*,
                  std::span<const ObjectNews> news, StopToken stop) {
    const otlp::Part logs = make_logs(news, *repetitions);
    co_return co_await pass_on(otlp::Signal::logs, logs.encoded, logs.items, "http",
                               std::move(stop));
  }

  otlp::Part make_logs(std::span<const ObjectNews> news, Repetitions& repetitions) {
    TelemetryBuilder<otlp::LogRecord> logs;
    for (const auto& [kind, event] : news) {
      if (kind == ObjectNews::Kind::deleted) continue;  // A deleted event has only expired.
      if (kind == ObjectNews::Kind::modified &&
          !repetitions.admit(event->meta.uid, clock().steady())) {
        filtered_.add();
      } else if (const auto added = add_event(event->json, version_, logs); !added) {
        forwarder().count_dropped_records("malformed", 1);
        logger().error("an event can't be read", {{"event", event->key()}, {"err", added.error()}});
      }
    }
    return logs.build();
  }

  Counter& filtered_;
  std::string version_;
  PositionsOwner owner_{options()};
};

}  // namespace
}  // namespace alloy::otelcol::receiver_k8s_events

namespace alloy {

extern constexpr ComponentType otelcol_receiver_k8s_events = {
    .name = "otelcol.receiver.k8s_events",
    .doc = "Turns the events of a Kubernetes cluster into logs.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_k8s_events::Arguments>,
    .create = create<otelcol::receiver_k8s_events::K8sEvents>,
};

}  // namespace alloy

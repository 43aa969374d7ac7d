// loki.source.syslog takes syslog messages over TCP, TLS and UDP.
#include <algorithm>
#include <utility>

#include "base/mutex.h"
#include "component/component.h"
#include "component/dry_run.h"
#include "components/loki/source/syslog/arguments.h"
#include "components/loki/source/syslog/listener.h"
#include "components/shared/listener.h"
#include "schema/guards/guards.h"

namespace alloy::loki::source_syslog {
namespace {

struct ListenerInfo {
  bool ready = false;
  std::string listen_address;
  std::string labels;

  static constexpr auto schema() {
    using T = ListenerInfo;
    return fields(required<&T::ready>("ready", "Whether the server is listening."),
                  required<&T::listen_address>("listen_address", "Address of the listener."),
                  required<&T::labels>("labels", "Labels of the entries."));
  }
};

struct DebugInfo {
  std::vector<ListenerInfo> listeners;

  static constexpr auto schema() {
    return fields(required<&DebugInfo::listeners>("listeners_info", "State of the listeners."));
  }
};

bool same_rules(const RelabelRulesPointer& left, const RelabelRulesPointer& right) {
  if (!left || !right) return left == right;
  return *left == *right;
}

constexpr Duration retry_interval = 1s;

Result<> check_stability(const Arguments& arguments, Stability allowed) {
  if (allowed == Stability::experimental) return {};
  for (const ListenerArguments& listener : arguments.listeners) {
    if (listener.format == Format::raw) {
      return fail("\"raw\" syslog format is available only at experimental stability level");
    }
    if (listener.cisco) {
      return fail(
          "rfc3164_cisco_components block is available only at experimental stability level");
    }
  }
  return {};
}

class Syslog final : public ComponentWith<Arguments> {
 public:
  explicit Syslog(Options options)
      : ComponentWith(std::move(options)),
        forwarder_(Forwarder::create(this->options())),
        metrics_(std::make_shared<Metrics>(this->options().metrics)),
        admission_(this->options()) {}

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  struct Listening {
    std::string endpoint;
    ListenerArguments arguments;
    RelabelRulesPointer rules;
    bool operator==(const Listening& other) const {
      return arguments == other.arguments && same_rules(rules, other.rules);
    }
  };
  using Port = Listener<incoming::LineServer, Listening>;
  using Ports = std::vector<std::unique_ptr<Port>>;

  void try_ports();
  bool has_to_move(const Port& port) const;
  Task<> reconcile();
  Ports choose_ports(const std::vector<Listening>& wanted);
  Result<std::unique_ptr<incoming::LineServer>> open(const Listening& listening);
  Result<incoming::LineServerOptions> options_of(const Listening& listening);
  void show_ports();
  Task<> try_again(StopToken stop);

  const std::shared_ptr<Forwarder> forwarder_;
  const std::shared_ptr<Metrics> metrics_;
  incoming::Admission admission_;
  Event changed_;
  Arguments arguments_;
  std::string problem_;  // The error of a listener that couldn't start.
  Ports ports_;
  bool awaits_closing_ = false;    // New receivers wait until the moving ports are closed.
  std::vector<Listening> wanted_;  // Each port's settings, even if not yet in effect.
  std::vector<std::unique_ptr<incoming::LineServer>> tried_;  // Only set in a reload's dry run.
  mutable Mutex mutex_;
  DebugInfo shown_ GUARDED_BY(mutex_);
};

Result<> Syslog::update(Arguments arguments) {
  TRY(check_stability(arguments, options().stability_min));
  for (const ListenerArguments& each : arguments.listeners)
    if (each.protocol == "udp" && each.tls && (each.tls->ca_pem || each.tls->ca_file))
      logger().warn("UDP has no TLS, so tls_config keeps nobody out", {{"address", each.address}});
  const bool has_other_receivers = arguments.forward_to != arguments_.forward_to;
  arguments_ = std::move(arguments);
  // A port that has to move closes first, since its messages aren't for the new receivers.
  awaits_closing_ |= has_other_receivers && std::ranges::any_of(ports_, [this](const auto& port) {
                       return port && has_to_move(*port);
                     });
  if (!awaits_closing_)
    forwarder_->route().set_receivers(arguments_.forward_to, outgoing::no_targets);
  if (DryRun::includes(options())) try_ports();
  changed_.notify();
  return {};
}

bool Syslog::has_to_move(const Port& port) const {
  return port.is_open() && std::ranges::none_of(arguments_.listeners, [&](const auto& listener) {
           return listener.address == port.arguments()->endpoint;
         });
}

// The ports are opened by run(), which is too late for a load that wants to know of failures.
void Syslog::try_ports() {
  for (const ListenerArguments& listener : arguments_.listeners) {
    auto opened = open({listener.address, listener, arguments_.relabel_rules});
    if (!opened) return DryRun::note_failure(options(), opened.error());
    tried_.push_back(*std::move(opened));
  }
}

Task<> Syslog::run(StopToken stop) {
  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  tasks.spawn(Forwarder::run(forwarder_, stop));
  tasks.spawn(try_again(stop));
  do {
    co_await reconcile();
  } while (co_await changed_.wait(stop) != Wake::stopped);
  arguments_.listeners.clear();
  problem_.clear();
  co_await reconcile();
  co_await tasks.join();
}

// Gives each listener its former port, or a port that is no longer wanted, which stays open until
// the listener can use its new address. Ports left in `ports_` are unwanted.
Syslog::Ports Syslog::choose_ports(const std::vector<Listening>& wanted) {
  const auto port_of = [](std::string_view address) {
    return address.substr(address.rfind(':') + 1);
  };
  const auto is_same = [](const Listening& a, const Listening& b) { return a == b; };
  const auto is_there = [](const Listening& a, const Listening& b) {
    return a.arguments.protocol == b.arguments.protocol && a.endpoint == b.endpoint;
  };
  const auto is_near = [&](const Listening& a, const Listening& b) {
    return a.arguments.protocol == b.arguments.protocol &&
           port_of(a.endpoint) == port_of(b.endpoint);
  };
  const auto is_any = [](const Listening&, const Listening&) { return true; };
  using Fits = std::function<bool(const Listening&, const Listening&)>;
  Ports chosen(wanted.size());
  for (const Fits& fits : {Fits(is_same), Fits(is_there), Fits(is_near), Fits(is_any)}) {
    for (size_t i = 0; i < wanted.size(); ++i) {
      for (size_t j = 0; j < ports_.size() && !chosen[i]; ++j)
        if (ports_[j] && fits(wanted_[j], wanted[i])) chosen[i] = std::move(ports_[j]);
    }
  }
  return chosen;
}

Task<> Syslog::reconcile() {
  std::vector<Listening> wanted;
  for (const ListenerArguments& listener : arguments_.listeners)
    wanted.push_back({listener.address, listener, arguments_.relabel_rules});
  Ports chosen = choose_ports(wanted);
  const bool closes = awaits_closing_;
  for (auto& port : chosen)
    if (closes && port && has_to_move(*port)) ports_.push_back(std::move(port));
  TaskGroup ending(options().strand, TaskGroup::Strands::shared);
  for (const auto& port : ports_)
    if (port) ending.spawn(port->stop());
  co_await ending.join();
  if (closes) {
    awaits_closing_ = false;
    forwarder_->route().set_receivers(arguments_.forward_to, outgoing::no_targets);
  }
  ports_ = std::move(chosen);
  wanted_ = wanted;
  const std::string former = std::exchange(problem_, {});
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (!ports_[i]) {
      ports_[i] = std::make_unique<Port>(options().executor.any());
      ports_[i]->start();
    }
    Port& port = *ports_[i];
    if (port.is_open() && port.arguments() == wanted[i]) continue;
    const auto updated = co_await port.update(
        wanted[i], [this](const Listening& listening) { return open(listening); },
        [this](incoming::LineServer& server, const Listening& listening) {
          auto given = options_of(listening);
          return given && server.adapt(*std::move(given));
        });
    if (updated) {
      logger().info("syslog listening on address",
                    {{"address", port.address()}, {"protocol", wanted[i].arguments.protocol}});
    } else {
      problem_ = updated.error().message();
      // The old server must not keep accepting clients that the new arguments would refuse.
      if (port.is_open() && has_new_guard(schema_of<ListenerArguments>,
                                          &port.arguments()->arguments, &wanted[i].arguments)) {
        co_await port.stop();
        port.start();
      }
    }
  }
  show_ports();
  if (!problem_.empty()) report_unhealthy(problem_);
  if (!problem_.empty() && problem_ != former)
    logger().error("failed to create syslog listener with provided config", {{"err", problem_}});
  if (problem_.empty() && !former.empty()) report_healthy("all listeners are listening");
}

// A port may be in use for a while, and an address may come later than the program.
Task<> Syslog::try_again(StopToken stop) {
  while (co_await clock().sleep(retry_interval, stop) == Wake::elapsed)
    if (!problem_.empty()) changed_.notify();
}

Result<std::unique_ptr<incoming::LineServer>> Syslog::open(const Listening& listening) {
  TRY(auto given, options_of(listening));
  return incoming::LineServer::create(std::move(given), admission_, options().executor, logger());
}

Result<incoming::LineServerOptions> Syslog::options_of(const Listening& listening) {
  auto& store = options().services.get<SeriesStore>();
  return server_options({.store = store,
                         .clock = clock(),
                         .logger = logger(),
                         .metrics = metrics_,
                         .live = LiveLogs(options()),
                         .rules = listening.rules,
                         .listener = listening.arguments.with_defaults()},
                        forwarder_, options().executor);
}

void Syslog::show_ports() {
  DebugInfo info;
  for (const auto& port : ports_) {
    if (!port->is_open()) continue;
    std::vector<Label> labels;
    for (const auto& [name, value] : port->arguments()->arguments.labels)
      labels.push_back({name, value});
    info.listeners.push_back(
        {.ready = true, .listen_address = port->address(), .labels = describe(labels)});
  }
  const MutexLock lock(mutex_);
  shown_ = std::move(info);
}

std::optional<Described> Syslog::debug_info() const {
  const MutexLock lock(mutex_);
  return described(shown_);
}

}  // namespace
}  // namespace alloy::loki::source_syslog

namespace alloy {

extern constexpr ComponentType loki_source_syslog = {
    .name = "loki.source.syslog",
    .doc = "Receives syslog messages over TCP, TLS and UDP.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<loki::source_syslog::Arguments>,
    .create = create<loki::source_syslog::Syslog>,
    .check_start =
        start_check<loki::source_syslog::Arguments, loki::source_syslog::check_stability>,
};

}  // namespace alloy

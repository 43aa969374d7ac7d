#include "components/otelcol/exporter/loadbalancing/resolver.h"

#include <fmt/format.h>

#include "net/socket/dns.h"

namespace alloy::otelcol::loadbalancing {
namespace {

class StaticResolver final : public Resolver {
 public:
  std::string_view name() const override { return "static"; }
  Task<> run(StopToken) override { co_return; }
};

class DnsResolver final : public Resolver {
 public:
  DnsResolver(DnsArguments arguments, const Options& component, Found found)
      : arguments_(std::move(arguments)), component_(component), found_(std::move(found)) {}

  std::string_view name() const override { return "dns"; }
  Task<> run(StopToken stop) override {
    do {
      co_await look_up(stop);
    } while (co_await component_.clock.sleep(arguments_.interval, stop) != Wake::stopped);
  }

 private:
  Task<> look_up(StopToken stop) {
    struct Answer {
      Event came;
      Result<std::vector<std::string>> addresses = fail("lookup timed out", ErrorKind::timeout);

      static Task<> ask(std::shared_ptr<Answer> answer, AnyExecutor blocking, std::string host) {
        auto addresses = co_await net::lookup_host(std::move(blocking), std::move(host));
        answer->addresses = std::move(addresses);
        answer->came.notify();
      }
    };
    // The system's resolver can't be interrupted, so a late lookup must end before the next starts.
    const auto answer = std::make_shared<Answer>();
    TaskGroup asking(component_.strand, TaskGroup::Strands::shared);
    asking.spawn(Answer::ask(answer, component_.executor.blocking(), arguments_.hostname));
    const bool is_in_time = co_await answer->came.wait(stop, arguments_.timeout) == Wake::notified;
    const bool is_success = is_in_time && answer->addresses.has_value();
    note_resolution(component_, name(), is_success);
    if (is_success) {
      publish(*answer->addresses);
    } else if (!stop.stop_requested()) {
      component_.logger.warn(
          "failed to resolve",
          {{"err", is_in_time ? answer->addresses.error().message()
                              : fmt::format("lookup {}: timeout", arguments_.hostname)}});
    }
    co_await asking.join();
  }

  void publish(const std::vector<std::string>& addresses) {
    std::vector<std::string> backends;
    for (const std::string& address : addresses) {
      const std::string host = address.contains(':') ? fmt::format("[{}]", address) : address;
      backends.push_back(arguments_.port.empty() ? host
                                                 : fmt::format("{}:{}", host, arguments_.port));
    }
    found_(std::move(backends), name());
  }

  const DnsArguments arguments_;
  const Options component_;
  const Found found_;
};

}  // namespace

void note_resolution(const Options& component, std::string_view resolver, bool is_success) {
  component.metrics
      .counter("otelcol_loadbalancer_num_resolutions_total",
               "Number of times the resolver has triggered new resolutions.",
               {{"resolver", std::string(resolver)}, {"success", is_success ? "true" : "false"}})
      .add(1);
}

Result<std::unique_ptr<Resolver>> make_resolver(const ResolverArguments& arguments,
                                                const Options& component, Resolver::Found found) {
  if (arguments.dns) {
    return std::make_unique<DnsResolver>(*arguments.dns, component, std::move(found));
  }
  if (arguments.kubernetes) {
    return make_kubernetes_resolver(*arguments.kubernetes, component, std::move(found));
  }
  if (arguments.aws_cloud_map) {
    return make_cloud_map_resolver(*arguments.aws_cloud_map, component, std::move(found));
  }
  auto resolver = std::make_unique<StaticResolver>();
  found(arguments.fixed->hostnames, resolver->name());
  note_resolution(component, resolver->name(), true);
  return resolver;
}

}  // namespace alloy::otelcol::loadbalancing

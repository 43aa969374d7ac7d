// discovery.dns looks up names in the DNS and makes targets of the answers.
#include "net/socket/dns.h"

#include "base/ascii.h"
#include "base/file.h"
#include "components/discovery/dns/search_list.h"
#include "components/discovery/shared/refresh.h"

namespace alloy::discovery::dns {
namespace {

struct Arguments {
  std::vector<std::string> names;
  Duration refresh_interval = 30s;
  std::string type = "SRV";
  int port = 0;

  static constexpr auto schema() {
    return fields(
        required<&Arguments::names>("names", "Names to look up."),
        optional<&Arguments::refresh_interval>("refresh_interval", "How often to look them up."),
        optional<&Arguments::type>("type", "Type of the records: SRV, A, AAAA, MX or NS."),
        optional<&Arguments::port>("port", "Port of the targets; not used for SRV records."));
  }
  Result<> validate() const {
    const std::string kind = ascii::upper(type);
    const bool needs_port = kind == "A" || kind == "AAAA" || kind == "MX" || kind == "NS";
    if (!needs_port && kind != "SRV") return fail("invalid DNS-SD records type " + type);
    if (needs_port && port == 0)
      return fail("a port is required in DNS-SD configs for all record types except SRV");
    return validate_refresh_interval(refresh_interval);
  }
};

// One answer: an address or host, and what the labels say about it.
struct Record {
  std::string host;
  int port = 0;
  std::string_view target_label;  // Empty for A and AAAA records.
};

class Dns final : public RefreshDiscoverer {
 public:
  Dns(Arguments arguments, const DiscoveryContext& context)
      : RefreshDiscoverer("dns", arguments.refresh_interval, context),
        arguments_(std::move(arguments)),
        type_(ascii::upper(arguments_.type)),
        lookups_(context.metrics.counter("prometheus_sd_dns_lookups_total",
                                         "The number of DNS-SD lookups.")),
        failures_(context.metrics.counter("prometheus_sd_dns_lookup_failures_total",
                                          "The number of DNS-SD lookup failures.")) {}

 private:
  Task<Result<std::vector<TargetGroup>>> refresh(StopToken stop) override;
  Task<Result<std::vector<Record>>> look_up(std::string name);
  Task<Result<std::vector<Record>>> ask(std::string name);
  std::vector<Target> targets_of(const std::string& name, const std::vector<Record>& records) const;

  Arguments arguments_;
  std::string type_;
  Counter& lookups_;
  Counter& failures_;
  // The targets of the last successful response, by name.
  std::map<std::string, std::vector<Target>> targets_;
};

Task<Result<std::vector<Record>>> Dns::ask(std::string name) {
  std::vector<Record> records;
  const AnyExecutor blocking = context().executor.blocking();
  if (type_ == "SRV") {
    CO_TRY(const auto answer, co_await net::lookup_srv(blocking, std::move(name)));
    for (const net::SrvRecord& record : answer)
      records.push_back({record.target, record.port, "__meta_dns_srv_record_target"});
  } else if (type_ == "MX") {
    CO_TRY(const auto answer, co_await net::lookup_mx(blocking, std::move(name)));
    for (const net::MxRecord& record : answer)
      records.push_back({record.host, arguments_.port, "__meta_dns_mx_record_target"});
  } else if (type_ == "NS") {
    CO_TRY(const auto answer, co_await net::lookup_ns(blocking, std::move(name)));
    for (const std::string& host : answer)
      records.push_back({host, arguments_.port, "__meta_dns_ns_record_target"});
  } else {
    const auto family = type_ == "A" ? net::AddressFamily::v4 : net::AddressFamily::v6;
    CO_TRY(const auto answer, co_await net::lookup_addresses(blocking, std::move(name), family));
    for (const std::string& address : answer) records.push_back({address, arguments_.port, {}});
  }
  co_return records;
}

// A missing name is a valid result, but only if all candidates could be looked up.
Task<Result<std::vector<Record>>> Dns::look_up(std::string name) {
  std::optional<Error> failure;
  const std::string settings = read_file("/etc/resolv.conf").value_or("");
  for (std::string& candidate : complete_names(name, settings)) {
    auto records = co_await ask(std::move(candidate));
    if (records) co_return records;
    if (records.error().kind() != ErrorKind::not_found) failure = std::move(records).error();
  }
  if (failure) co_return std::unexpected(*std::move(failure));
  co_return std::vector<Record>();
}

std::vector<Target> Dns::targets_of(const std::string& name,
                                    const std::vector<Record>& records) const {
  std::vector<Target> targets;
  TargetBuilder builder;
  for (const Record& record : records) {
    builder.reset();
    builder.put("__meta_dns_name", name);
    for (const std::string_view label :
         {"__meta_dns_srv_record_target", "__meta_dns_srv_record_port",
          "__meta_dns_mx_record_target", "__meta_dns_ns_record_target"})
      builder.put(label, "");
    builder.put_copy("__address__", join_host_port(record.host, record.port));
    if (!record.target_label.empty()) builder.put_copy(record.target_label, record.host + ".");
    if (type_ == "SRV") builder.put_copy("__meta_dns_srv_record_port", std::to_string(record.port));
    targets.push_back(builder.build());
  }
  return targets;
}

Task<Result<std::vector<TargetGroup>>> Dns::refresh(StopToken stop) {
  std::vector<TargetGroup> groups;
  for (const std::string& name : arguments_.names) {
    if (stop.stop_requested()) break;
    const auto records = co_await look_up(name);
    lookups_.add();
    if (records) {
      targets_[name] = targets_of(name, *records);
    } else {
      failures_.add();
      context().logger.error("Error refreshing DNS targets", {{"err", records.error()}});
    }
    groups.push_back({name, targets_[name]});
  }
  co_return groups;
}

Result<std::unique_ptr<Discoverer>> make(Arguments arguments, const DiscoveryContext& context) {
  return std::make_unique<Dns>(std::move(arguments), context);
}

}  // namespace
}  // namespace alloy::discovery::dns

namespace alloy {

extern constexpr ComponentType discovery_dns =
    discovery::discovery_type<discovery::dns::Arguments, discovery::dns::make>(
        "discovery.dns", "Discovers targets by looking up names in the DNS.");

}  // namespace alloy

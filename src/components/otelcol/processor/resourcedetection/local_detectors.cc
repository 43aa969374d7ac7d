// Detectors that look at what is on this machine: its kernel, files and variables.
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <sys/utsname.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "components/otelcol/processor/resourcedetection/findings.h"
#include "net/socket/dns.h"
#include "net/url.h"
#include "text/json_document.h"

namespace alloy::otelcol::resourcedetection {
namespace {

struct Interfaces {
  std::vector<std::string> names;
  std::vector<std::string> addresses;
  std::vector<std::string> macs;
};

// Returns the names of all interfaces, and the addresses of active ones except the loopback.
Interfaces read_interfaces() {
  Interfaces found;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return found;
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr != nullptr && each->ifa_addr->sa_family == AF_PACKET) {
      found.names.emplace_back(each->ifa_name);
    }
    if (each->ifa_addr == nullptr || (each->ifa_flags & IFF_LOOPBACK) != 0 ||
        (each->ifa_flags & IFF_UP) == 0) {
      continue;
    }
    char text[INET6_ADDRSTRLEN] = "";
    if (each->ifa_addr->sa_family == AF_INET) {
      const auto* address = reinterpret_cast<const sockaddr_in*>(each->ifa_addr);
      found.addresses.emplace_back(
          ::inet_ntop(AF_INET, &address->sin_addr, text, sizeof text) != nullptr ? text : "");
    } else if (each->ifa_addr->sa_family == AF_INET6) {
      const auto* address = reinterpret_cast<const sockaddr_in6*>(each->ifa_addr);
      found.addresses.emplace_back(
          ::inet_ntop(AF_INET6, &address->sin6_addr, text, sizeof text) != nullptr ? text : "");
    } else if (each->ifa_addr->sa_family == AF_PACKET) {
      const auto* link = reinterpret_cast<const sockaddr_ll*>(each->ifa_addr);
      std::string mac;
      for (int i = 0; i < link->sll_halen; ++i) {
        mac += fmt::format("{}{:02X}", i == 0 ? "" : "-", link->sll_addr[i]);
      }
      if (!mac.empty()) found.macs.push_back(std::move(mac));
    }
  }
  ::freeifaddrs(first);
  return found;
}

// Only the first host name source is used, since each falls back to the kernel's name.
Task<std::string> host_name(const std::vector<std::string>& sources, AnyExecutor blocking) {
  utsname machine{};
  if (::uname(&machine) != 0) co_return "";
  const std::string source = sources.empty() ? "dns" : sources.front();
  if (source == "os") co_return machine.nodename;
  std::string name;
  // The hostname source "lookup" skips /etc/hosts, and asks for the name of the machine's address.
  if (source != "lookup")
    name = canonical_name_in(read_file("/etc/hosts").value_or(""), machine.nodename);
  if (name.empty()) name = co_await net::lookup_own_name(blocking);
  if (name.ends_with('.')) name.pop_back();
  co_return name;
}

// Returns "Debian GNU/Linux 12 (bookworm)", from the content of /etc/os-release.
std::string system_and_version(std::string_view release) {
  const std::string name = value_in(release, "NAME", '=');
  std::string version = value_in(release, "VERSION", '=');
  if (version.empty()) version = value_in(release, "VERSION_ID", '=');
  if (name.empty() || version.empty()) return value_in(release, "PRETTY_NAME", '=');
  return fmt::format("{} {}", name, version);
}

}  // namespace

std::string canonical_name_in(std::string_view hosts, std::string_view host) {
  for (const std::string_view line : split(hosts, '\n')) {
    std::string entry(trim(line.substr(0, line.find('#'))));
    std::ranges::replace(entry, '\t', ' ');
    auto words = split(entry, ' ');
    std::erase(words, "");
    if (words.size() > 1 && std::find(words.begin() + 1, words.end(), host) != words.end())
      return std::string(words[1]);
  }
  return "";
}

std::string value_in(std::string_view text, std::string_view key, char separator) {
  for (const std::string_view line : split(text, '\n')) {
    const size_t at = line.find(separator);
    if (at == std::string::npos || trim(line.substr(0, at)) != key) continue;
    return std::string(trim(line.substr(at + 1), " \t\r\""));
  }
  return "";
}

Result<Facts> parse_attributes(std::string_view text) {
  Facts facts;
  for (const std::string_view entry : split(text, ',')) {
    if (trim(entry).empty()) continue;
    const size_t equals = entry.find('=');
    if (equals == std::string::npos) return fail(fmt::format("no value in \"{}\"", entry));
    TRY(std::string value, net::unescape_query(trim(entry.substr(equals + 1))));
    facts[std::string(trim(entry.substr(0, equals)))] = {.values = {std::move(value)},
                                                         .is_list = false};
  }
  return facts;
}

Task<Result<Facts>> detect_environment(Search search) {
  std::string text = search.cloud_context->variable("OTEL_RESOURCE_ATTRIBUTES");
  if (text.empty()) text = search.cloud_context->variable("OTEL_RESOURCE");
  co_return parse_attributes(text);
}

Task<Result<Facts>> detect_system(Search search) {
  const SystemArguments& arguments = search.arguments->system;
  Findings findings(arguments.resource_attributes);
  findings.add("host.name",
               co_await host_name(arguments.hostname_sources, search.options->executor.any()));
  findings.add("os.type", "linux");
  const std::string release = read_file("/etc/os-release").value_or("");
  utsname machine{};
  if (::uname(&machine) == 0) {
    const std::string_view architecture = machine.machine;
    findings.add("host.arch", architecture == "x86_64"    ? "amd64"
                              : architecture == "aarch64" ? "arm64"
                                                          : architecture);
    const std::string kernel = fmt::format("{} {} {} {} {}", machine.sysname, machine.nodename,
                                           machine.release, machine.version, machine.machine);
    const std::string system = system_and_version(release);
    findings.add("os.description",
                 system.empty() ? kernel : fmt::format("{} ({})", system, kernel));
    const std::string build = value_in(release, "BUILD_ID", '=');
    findings.add("os.build.id", build.empty() ? machine.release : build);
  }
  const std::string machine_id = read_file("/etc/machine-id").value_or("");
  findings.add("host.id", trim(machine_id));
  const std::string name = value_in(release, "ID", '=');
  findings.add("os.name", name);
  // Debian's own file knows the point release.
  const std::string debian =
      name == "debian" ? read_file("/etc/debian_version").value_or("") : std::string();
  const std::string version = debian.empty() ? value_in(release, "VERSION_ID", '=') : debian;
  findings.add("os.version", trim(version));
  const std::string processor = read_file("/proc/cpuinfo").value_or("");
  findings.add("host.cpu.vendor.id", value_in(processor, "vendor_id", ':'));
  findings.add("host.cpu.family", value_in(processor, "cpu family", ':'));
  findings.add("host.cpu.model.id", value_in(processor, "model", ':'));
  findings.add("host.cpu.model.name", value_in(processor, "model name", ':'));
  findings.add("host.cpu.stepping", value_in(processor, "stepping", ':'));
  const std::string cache = value_in(processor, "cache size", ':');
  findings.add_number("host.cpu.cache.l2.size", cache.substr(0, cache.find(' ')));
  Interfaces interfaces = read_interfaces();
  findings.add_list("host.interface", std::move(interfaces.names));
  findings.add_list("host.ip", std::move(interfaces.addresses));
  findings.add_list("host.mac", std::move(interfaces.macs));
  co_return findings.facts();
}

Task<Result<Facts>> detect_heroku(Search search) {
  const clouds::CloudContext& around = *search.cloud_context;
  Findings findings(search.arguments->heroku.resource_attributes);
  const std::string dyno = around.variable("HEROKU_DYNO_ID");
  if (dyno.empty()) co_return fail("HEROKU_DYNO_ID is not set", ErrorKind::not_found);
  findings.add("cloud.provider", "heroku");
  findings.add("service.instance.id", dyno);
  findings.add("heroku.app.id", around.variable("HEROKU_APP_ID"));
  findings.add("service.name", around.variable("HEROKU_APP_NAME"));
  findings.add("heroku.release.creation_timestamp", around.variable("HEROKU_RELEASE_CREATED_AT"));
  findings.add("service.version", around.variable("HEROKU_RELEASE_VERSION"));
  findings.add("heroku.release.commit", around.variable("HEROKU_SLUG_COMMIT"));
  co_return findings.facts();
}

Task<Result<Facts>> detect_lambda(Search search) {
  const clouds::CloudContext& around = *search.cloud_context;
  Findings findings(search.arguments->lambda.resource_attributes);
  const std::string name = around.variable("AWS_LAMBDA_FUNCTION_NAME");
  if (name.empty()) co_return fail("AWS_LAMBDA_FUNCTION_NAME is not set", ErrorKind::not_found);
  findings.add("cloud.provider", "aws");
  findings.add("cloud.platform", "aws_lambda");
  findings.add("cloud.region", around.variable("AWS_REGION"));
  findings.add("faas.name", name);
  findings.add("faas.version", around.variable("AWS_LAMBDA_FUNCTION_VERSION"));
  findings.add("faas.max_memory", around.variable("AWS_LAMBDA_FUNCTION_MEMORY_SIZE"));
  const std::string stream = around.variable("AWS_LAMBDA_LOG_STREAM_NAME");
  findings.add("faas.instance", stream);
  if (!stream.empty()) findings.add_list("aws.log.stream.names", {stream});
  const std::string group = around.variable("AWS_LAMBDA_LOG_GROUP_NAME");
  if (!group.empty()) findings.add_list("aws.log.group.names", {group});
  co_return findings.facts();
}

Task<Result<Facts>> detect_beanstalk(Search search) {
  Findings findings(search.arguments->elasticbeanstalk.resource_attributes);
  CO_TRY(const std::string text,
         co_await search.cloud_context->read("/var/elasticbeanstalk/xray/environment.conf"));
  CO_TRY(const auto document, JsonDocument::parse(text));
  findings.add("cloud.provider", "aws");
  findings.add("cloud.platform", "aws_elastic_beanstalk");
  findings.add("deployment.environment", document.root()["environment_name"].scalar_text());
  findings.add("service.instance.id", document.root()["deployment_id"].scalar_text());
  findings.add("service.version", document.root()["version_label"].scalar_text());
  CO_TRY(document.check());
  co_return findings.facts();
}

// Reads the files that Dynatrace's agent provides on each host.
Task<Result<Facts>> detect_dynatrace(Search search) {
  CO_TRY(const std::string text, co_await search.cloud_context->read(
                                     "/var/lib/dynatrace/enrichment/dt_host_metadata.properties"));
  Facts facts;
  for (const char* name : {"dt.entity.host", "dt.smartscape.host", "host.name"}) {
    std::string value = value_in(text, name, '=');
    if (!value.empty()) facts[name] = {.values = {std::move(value)}};
  }
  co_return facts;
}

}  // namespace alloy::otelcol::resourcedetection

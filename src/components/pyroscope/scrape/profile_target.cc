#include "components/pyroscope/scrape/profile_target.h"

#include <fmt/format.h>

#include "base/text.h"
#include "components/pyroscope/shared/scope_labels.h"
#include "components/pyroscope/shared/service_name.h"
#include "net/url.h"

namespace alloy::pyroscope::scrape {
namespace {

constexpr std::string_view address_label = "__address__";
constexpr std::string_view scheme_label = "__scheme__";
constexpr std::string_view path_label = "__profile_path__";
constexpr std::string_view prefix_label = "__profile_path_prefix__";
constexpr std::string_view param_prefix = "__param_";
constexpr std::string_view own_differences_prefix = "godeltaprof_";

// Adds the port that the scheme implies, so that `instance` always has a port.
Result<std::string> full_address(std::string_view address, std::string_view scheme) {
  if (address.empty()) return fail("no address");
  if (address.contains('/')) return fail(quote(address) + " is not a valid hostname");
  const size_t colon = address.rfind(':');
  const bool has_port = colon != std::string_view::npos && !address.ends_with(']');
  if (has_port) return std::string(address);
  if (scheme == "http") return fmt::format("{}:80", address);
  if (scheme == "https") return fmt::format("{}:443", address);
  return fail(fmt::format("invalid scheme: {}", quote(scheme)));
}

std::string join_paths(std::string_view prefix, std::string_view path) {
  std::string joined = "/";
  for (const std::string_view part : {prefix, path}) {
    if (part.empty()) continue;
    while (joined.ends_with('/')) joined.pop_back();
    if (!part.starts_with('/')) joined += '/';
    joined += part;
  }
  return joined;
}

std::string make_url(const LabelBuilder& labels, const Arguments& arguments, Duration measuring) {
  auto params = arguments.params;
  for (const Label& label : labels.labels()) {
    if (!label.name.starts_with(param_prefix)) continue;
    auto& values = params[std::string(label.name.substr(param_prefix.size()))];
    if (values.empty()) values.emplace_back();
    values.front() = label.value;
  }
  std::multimap<std::string, std::string> query;
  for (const auto& [name, values] : params)
    for (const std::string& value : values) query.emplace(name, value);
  if (measuring > 0s) {
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(measuring).count();
    query.emplace("seconds", fmt::format("{}", seconds));
  }
  net::Url url;
  url.scheme = labels.get(scheme_label);
  url.host = labels.get(address_label);
  url.path = join_paths(labels.get(prefix_label), labels.get(path_label));
  url.query = net::encode_query(query);
  url.has_query = !url.query.empty();
  return url.to_string();
}

}  // namespace

std::string ProfileTarget::key() const { return fmt::format("{:016x} {}", labels.hash(), url); }

Result<ProfileTarget> make_profile_target(const Target& target, const WantedProfile& wanted,
                                          const Arguments& arguments, std::string_view version) {
  LabelBuilder labels;
  labels.reset(target.labels());
  labels.erase_if([](const Label& label) { return label.value.empty(); });
  const auto set_missing = [&labels](std::string_view name, std::string_view value) {
    if (labels.get(name).empty()) labels.set(name, value);
  };
  set_missing(path_label, wanted.path);
  set_missing(metric_name_label, wanted.name);
  set_missing(prefix_label, arguments.profiling.path_prefix);
  set_missing("job", arguments.job_name);
  set_missing(scheme_label, arguments.scheme);
  for (const auto& [name, values] : arguments.params) {
    if (!values.empty()) set_missing(labels.keep(std::string(param_prefix) + name), values.front());
  }
  TRY(const std::string address, full_address(labels.get(address_label), labels.get(scheme_label)));
  labels.set(address_label, labels.keep(address));
  set_missing("instance", labels.keep(address));
  if (labels.get("service_name").empty())
    labels.set("service_name", labels.keep(service_name_of(target)));
  for (const Label& label : labels.labels()) {
    if (is_utf8(label.value)) continue;
    return fail(
        fmt::format("invalid label value for {}: {}", quote(label.name), quote(label.value)));
  }

  ProfileTarget result;
  if (const auto name = labels.get(metric_name_label); name.starts_with(own_differences_prefix)) {
    result.has_own_differences = true;
    labels.set(metric_name_label, name.substr(own_differences_prefix.size()));
  }
  if (wanted.takes_time) result.measuring = arguments.measuring_duration();
  result.url = make_url(labels, arguments, result.measuring);
  result.all_labels = labels.build();
  labels.erase_if([](const Label& label) {
    return label.name.starts_with("__") && label.name != metric_name_label;
  });
  add_scope_labels(labels, "com.grafana.alloy/pyroscope.scrape", version);
  result.labels = labels.build();
  return result;
}

}  // namespace alloy::pyroscope::scrape

#include "convert/cut_guards.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "convert/otelcol/guards/open_texts.h"
#include "text/number_text.h"

namespace alloy::convert {
namespace {

constexpr std::string_view separator = ": ";
constexpr std::string_view listeners[] = {
    "server", "syslog",    "loki_push_api",         "heroku_drain",
    "gcplog", "receivers", "jaeger_remote_sampling"};
constexpr std::string_view faro_receivers = "app_agent_receiver_configs";
constexpr size_t depth_max = 8;

// Returns the name of a security setting, or "" for others. An inline CA and a CA file share one.
std::string_view guard_name_of(const YamlMember& member) {
  if (member.value.text.empty() || member.value.text == "NoClientCert") return "";
  if (member.key == "ca" || member.key == "ca_file") return "ca_file";
  if (member.key == "client_ca" || member.key == "client_ca_file") return "client_ca_file";
  if (member.key == "api_key") return "api_key";
  return member.key == "client_auth_type" ? "client_auth_type" : "";
}

struct Place {
  bool is_last = false;  // The configuration text ends within this YAML node.
  bool is_in_listener = false;
  size_t job_line = 0;  // The first line of the enclosing list item.
  size_t depth = 0;
  bool is_in_nameless_job = false;
};

// A path has the keys of maps, and the names of the items in lists.
struct GuardedPlaces {
  std::map<std::string, Place, std::less<>> places;
  KnownGuards guards;  // An API key has its length here, since a cut may shorten it.
  // A nameless last job may be any job cut short, as sorted keys put the listener before the name.
  size_t nameless_last_job_line = 0;

  void add(const YamlNode& node, const std::string& path, Place place) {
    if (place.depth > depth_max || path.size() > otelcol::key_path_bytes_max) return;
    places[path] = place;
    if (place.is_last && place.is_in_listener && place.is_in_nameless_job)
      nameless_last_job_line = place.job_line;
    const std::string prefix = path.empty() ? "" : path + std::string(separator);
    const YamlMember* const last = otelcol::last_member(node);
    for (const YamlMember& member : node.members) {
      // Promtail's own server isn't started.
      if (member.key == "server" && node.find("scrape_configs") != nullptr) continue;
      if (const auto name = guard_name_of(member); place.is_in_listener && !name.empty())
        guards.emplace(prefix + std::string(name),
                       name == "api_key" ? std::to_string(member.value.text.size()) : "");
      add(member.value, prefix + member.key,
          {place.is_last && &member == last,
           place.is_in_listener || contains(listeners, member.key), place.job_line, place.depth + 1,
           place.is_in_nameless_job});
    }
    // A Faro receiver listens even if its item is empty, and a file can only have one.
    const bool is_faro = path.ends_with(faro_receivers);
    size_t nameless = 0;
    for (const YamlNode& item : node.items) {
      if (!item.is_map() && !is_faro) continue;
      const std::string_view name = item.text_of(item.find("job_name") ? "job_name" : "name");
      const std::string number = name.empty() && ++nameless > 1 ? std::to_string(nameless) : "";
      add(item, prefix + quote(name) + number,
          {place.is_last && &item == &node.items.back(), place.is_in_listener || is_faro,
           is_faro ? node.line : item.line, place.depth + 1, name.empty() && !is_faro});
    }
  }

  // Tells whether the end of the file may have taken the guard, or a part of an API key.
  bool may_have_lost(const std::string& guard, std::string_view former_length,
                     const otelcol::ConfigText& file) const {
    if (!nearest_to(guard).is_last) return false;
    if (const auto found = guards.find(guard); found != guards.end())
      return !file.unended_line.empty() &&
             parse_integer(found->second).value_or(0) < parse_integer(former_length).value_or(0);
    const bool is_empty_key = !former_length.empty() && places.contains(guard);
    return !is_empty_key || file.has_open_value;
  }

  // Returns the deepest YAML node along the path that exists.
  const Place& nearest_to(std::string_view path) const {
    while (!places.contains(path))
      path = path.substr(0, path.contains(separator) ? path.rfind(separator) : 0);
    return places.find(path)->second;
  }
};

size_t offset_of_line(std::string_view text, size_t line) {
  size_t offset = 0;
  while (--line > 0 && text.find('\n', offset) != text.npos) offset = text.find('\n', offset) + 1;
  return offset;
}

}  // namespace

Conversion convert_without_cut_listener(Input input, const Result<YamlNode>& root,
                                        const std::function<Conversion(const Input&)>& convert) {
  if (!root) {
    Conversion result = convert(input);
    result.guards = *input.former_guards;
    return result;
  }
  const otelcol::ConfigText file("", input.text, otelcol::ConfigText::Origin::file, {});
  GuardedPlaces written;
  written.add(*root, "", {.is_last = file.has_open_end});
  std::string problem;
  size_t job_line = 0;
  for (const auto& [guard, length] : *input.former_guards) {
    if (!written.may_have_lost(guard, length, file)) continue;
    const Place& place = written.nearest_to(guard);
    // The access setting is remembered without its listener, as the next file may be cut off within
    // that.
    written.guards[guard] = length;
    if (!place.is_in_listener && written.nameless_last_job_line == 0) continue;
    job_line = place.is_in_listener ? place.job_line : written.nameless_last_job_line;
    problem = fmt::format(
        "{} is gone, and the file may have been cut off before it; to remove it, end the file "
        "with a line \"...\"",
        guard);
  }
  if (job_line > 0) input.text.resize(offset_of_line(input.text, job_line));
  Conversion result = convert(input);
  if (job_line > 0) {
    result.diagnostics.add(Severity::warning, "the last job is left out: " + problem, job_line);
  } else if (!problem.empty()) {
    result.diagnostics.add(Severity::critical, problem);
  }
  result.guards = std::move(written.guards);
  return result;
}

}  // namespace alloy::convert

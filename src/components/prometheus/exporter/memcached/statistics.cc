#include "components/prometheus/exporter/memcached/statistics.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/exporter/memcached/stats_table.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_memcached {
namespace {

using Values = std::map<std::string, std::string, std::less<>>;

constexpr std::string_view commands_help =
    "Total number of all requests broken down by command (get, set, etc.) and status.";
constexpr std::string_view slab_commands_help =
    "Total number of all requests broken down by command (get, set, etc.) and status per slab.";
constexpr std::string_view operations[] = {"get", "delete", "incr", "decr", "cas", "touch"};

Result<Values> read_lines(std::string_view answer) {
  Values values;
  for (std::string_view line : split(answer, '\n')) {
    line = trim(line);
    if (line == "END" || line.empty()) continue;
    if (!line.starts_with("STAT ")) return fail("unexpected line in stats: " + quote(line));
    line.remove_prefix(5);
    const size_t blank = line.find(' ');
    const std::string_view value = blank == line.npos ? "" : line.substr(blank + 1);
    values.insert_or_assign(std::string(line.substr(0, blank)), std::string(value));
  }
  return values;
}

// Groups keys such as "items:3:number" and "3:chunk_size" by their slab class.
std::map<std::string, Values> by_slab(const Values& values) {
  std::map<std::string, Values> slabs;
  for (const auto& [key, value] : values) {
    std::string_view rest = key;
    if (rest.starts_with("items:")) rest.remove_prefix(6);
    const size_t colon = rest.find(':');
    if (colon == rest.npos) continue;  // A total has no slab class.
    slabs[std::string(rest.substr(0, colon))].insert_or_assign(std::string(rest.substr(colon + 1)),
                                                               value);
  }
  return slabs;
}

std::optional<double> read_value(std::string_view text, Reading reading) {
  if (reading == Reading::yes_no) {
    if (text == "yes") return 1;
    return text == "no" ? std::optional<double>(0) : std::nullopt;
  }
  if (reading == Reading::number) return parse_double(text);
  const size_t dot = text.find('.');
  if (dot == text.npos) return std::nullopt;
  const auto seconds = parse_double(text.substr(0, dot));
  const auto microseconds = parse_double(text.substr(dot + 1));
  if (!seconds || !microseconds) return std::nullopt;
  return *seconds + *microseconds / 1e6;
}

// Collects errors, so that one broken line doesn't prevent reading the others.
class Reader {
 public:
  explicit Reader(Metrics& out) : out_(out) {}

  void read(const Values& values, std::span<const Stat> stats, Metrics::Pairs labels);
  void read_commands(const Values& values, std::string_view metric, std::string_view help,
                     Metrics::Pairs labels, bool has_misses);
  void note(Error error) {
    if (!problem_) problem_ = std::move(error);
  }
  Result<> result() const {
    if (problem_) return std::unexpected(*problem_);
    return {};
  }

 private:
  // Returns nothing if the server doesn't report the value.
  std::optional<double> value(const Values& values, std::string_view key, Reading reading);

  Metrics& out_;
  std::optional<Error> problem_;
};

std::optional<double> Reader::value(const Values& values, std::string_view key, Reading reading) {
  const auto found = values.find(key);
  if (found == values.end()) return std::nullopt;
  const auto number = read_value(found->second, reading);
  if (!number) note(Error(fmt::format("failed to parse {}: {}", key, quote(found->second))));
  return number;
}

void Reader::read(const Values& values, std::span<const Stat> stats, Metrics::Pairs labels) {
  for (const Stat& stat : stats) {
    const auto number = value(values, stat.key, stat.reading);
    if (!number) continue;
    std::vector<LabelView> all(labels.begin(), labels.end());
    if (!stat.label.empty()) all.emplace_back(stat.label, stat.value);
    out_.add(stat.type, stat.metric, stat.help, all, *number);
  }
}

void Reader::read_commands(const Values& values, std::string_view metric, std::string_view help,
                           Metrics::Pairs labels, bool has_misses) {
  const auto set = [&](std::string_view command, std::string_view status, double count) {
    std::vector<LabelView> all(labels.begin(), labels.end());
    all.emplace_back("command", command);
    all.emplace_back("status", status);
    out_.add(MetricKind::counter, metric, help, all, count);
  };
  const auto copy = [&](const std::string& key, std::string_view command, std::string_view status) {
    if (const auto count = value(values, key, Reading::number)) set(command, status, *count);
  };
  for (const std::string_view operation : operations) {
    copy(std::string(operation) + "_hits", operation, "hit");
    if (has_misses) copy(std::string(operation) + "_misses", operation, "miss");
  }
  copy("cas_badval", "cas", "badval");
  if (has_misses) copy("cmd_flush", "flush", "hit");
  // The server counts each cas as a set, too.
  auto sets = value(values, "cmd_set", Reading::number);
  for (const std::string_view key : {"cas_misses", "cas_hits", "cas_badval"}) {
    if (key == "cas_misses" && !has_misses) continue;
    const auto cas = value(values, key, Reading::number);
    sets = sets && cas ? std::optional<double>(*sets - *cas) : std::nullopt;
  }
  if (sets) set("set", "hit", *sets);
}

}  // namespace

std::optional<std::string> AnswerReader::next() {
  for (size_t end = 0; (end = arrived_.find("\r\n", line_)) != arrived_.npos;) {
    const std::string_view line = std::string_view(arrived_).substr(line_, end - line_);
    const bool is_last = line == "END" || line == "RESET" || line.starts_with("ERROR") ||
                         line.starts_with("CLIENT_ERROR") || line.starts_with("SERVER_ERROR");
    line_ = end + 2;
    if (!is_last) continue;
    std::string answer = arrived_.substr(0, line_);
    arrived_.erase(0, std::exchange(line_, 0));
    return answer;
  }
  return std::nullopt;
}

Result<> read_statistics(const Statistics& statistics, Metrics& out) {
  TRY(const Values general, read_lines(statistics.general));
  TRY(const Values items, read_lines(statistics.items));
  TRY(const Values slabs, read_lines(statistics.slabs));
  TRY(const Values settings, read_lines(statistics.settings));
  Reader reader(out);
  const auto version = general.find("version");
  out.gauge("memcached_version", "The version of this memcached server.",
            {{"version", version == general.end() ? std::string_view() : version->second}}, 1);
  reader.read(general, general_stats, {});
  reader.read(slabs, all_slabs_stats, {});
  reader.read_commands(general, "memcached_commands_total", commands_help, {}, true);
  for (const auto& [slab, values] : by_slab(items))
    reader.read(values, item_stats, {{"slab", slab}});
  for (const auto& [slab, values] : by_slab(slabs)) {
    reader.read(values, slab_stats, {{"slab", slab}});
    reader.read_commands(values, "memcached_slab_commands_total", slab_commands_help,
                         {{"slab", slab}}, false);
  }
  const auto crawler = settings.find("lru_crawler");
  const bool has_crawler = crawler != settings.end() && crawler->second == "yes";
  const std::span<const Stat> all(settings_stats);
  // The first setting is the connection limit. The others only exist with the LRU crawler.
  reader.read(settings, has_crawler ? all : all.first(1), {});
  return reader.result();
}

}  // namespace alloy::prometheus::exporter_memcached

#include "services/pages/recent_log.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::pages {
namespace {

constexpr size_t lines_max = 2000;
constexpr size_t lines_of_one_max = 50;
constexpr size_t bytes_max = 512 << 10;
constexpr size_t text_bytes_max = 2 << 10;

// Reads a quoted string, with those escapes of logfmt and JSON that our own log uses.
std::string unquoted(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size() && text[i] != '"'; ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      out += text[i];
      continue;
    }
    const char escaped = text[++i];
    out += escaped == 'n' ? '\n' : escaped == 't' ? '\t' : escaped;
  }
  return out;
}

std::string component_of(std::string_view line) {
  const std::string id = log_field(line, "component_id");
  std::string path = log_field(line, "component_path");
  if (id.empty()) return {};
  if (path.starts_with('/')) path.erase(0, 1);
  return path.empty() ? id : path + "/" + id;
}

}  // namespace

std::string log_field(std::string_view line, std::string_view name) {
  const bool is_json = line.starts_with('{');
  const std::string start = is_json ? fmt::format("\"{}\":", name) : fmt::format("{}=", name);
  size_t at = line.find(start);
  // In logfmt a name may be the end of a longer one.
  while (!is_json && at != std::string_view::npos && at > 0 && line[at - 1] != ' ')
    at = line.find(start, at + 1);
  if (at == std::string_view::npos) return {};
  const std::string_view value = line.substr(at + start.size());
  if (value.starts_with('"')) return unquoted(value.substr(1));
  return std::string(value.substr(0, value.find_first_of(is_json ? ",}" : " ")));
}

std::string cause_in(std::string_view line) {
  for (const std::string_view name : {"err", "error", "msg"}) {
    std::string found = log_field(line, name);
    while (found.ends_with(' ') || found.ends_with(':')) found.pop_back();
    if (!found.empty()) return found;
  }
  return {};
}

std::string summary_of(std::string_view line) {
  const std::string message = log_field(line, "msg");
  const std::string cause = cause_in(line);
  return cause == message ? message : message + ": " + cause;
}

RecentLog::RecentLog(LogSink& sink)
    : listening_(sink.add_listener([this](LogLevel level, WallTime time, std::string_view line) {
        add(level, time, line);
      })) {}

void RecentLog::add(LogLevel level, WallTime time, std::string_view line) {
  LogLine added{time, level, component_of(line), abridged(line, text_bytes_max)};
  const MutexLock lock(mutex_);
  const auto is_of_same = [&](const LogLine& one) { return one.component == added.component; };
  const auto drop = [&](auto place) {
    mutex_.assume_held();
    bytes_ -= place->text.size();
    lines_.erase(place);
  };
  // A component that logs a lot must not displace the lines of others.
  if (std::ranges::count_if(lines_, is_of_same) >= static_cast<ptrdiff_t>(lines_of_one_max))
    drop(std::ranges::find_if(lines_, is_of_same));
  bytes_ += added.text.size();
  lines_.push_back(std::move(added));
  while (lines_.size() > lines_max || bytes_ > bytes_max) drop(lines_.begin());
}

std::vector<LogLine> RecentLog::of(std::string_view component) const {
  const MutexLock lock(mutex_);
  std::vector<LogLine> found;
  std::ranges::copy_if(lines_, std::back_inserter(found),
                       [&](const LogLine& line) { return line.component == component; });
  return found;
}

std::vector<LogLine> RecentLog::problems(WallTime since) const {
  std::map<std::string_view, const LogLine*> last;
  const MutexLock lock(mutex_);
  for (const LogLine& line : lines_)
    if (line.level >= LogLevel::warn && line.time >= since) last[line.component] = &line;
  std::vector<LogLine> found;
  for (const auto& [component, line] : last) found.push_back(*line);
  return found;
}

}  // namespace alloy::pages

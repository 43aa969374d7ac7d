#include "app/collector/log_outputs.h"

#include <fmt/format.h>

#include "app/collector/listings.h"
#include "base/text.h"

namespace alloy::app {
namespace {

// Tells whether a field of a JSON or logfmt line begins with `key`, which includes its ':' or '='.
bool has_key(std::string_view line, std::string_view key) {
  bool is_quoted = false;
  for (size_t i = 0; i < line.size(); ++i) {
    const bool begins_field = i == 0 || std::string_view(" {,").contains(line[i - 1]);
    if (!is_quoted && begins_field && line.substr(i).starts_with(key)) return true;
    if (line[i] == '"') is_quoted = !is_quoted;
    if (line[i] == '\\') ++i;
  }
  return false;
}

}  // namespace

std::vector<std::string> LogOutputs::open(std::span<const std::string> paths) {
  constexpr std::string_view scheme = "file://";
  std::vector<Stream> streams;
  std::vector<std::string> warnings;
  for (const std::string& path : paths) {
    const std::string name = path.substr(path.starts_with(scheme) ? scheme.size() : 0);
    if (auto stream = StreamOutput::open(name))
      streams.push_back(*std::move(stream));
    else
      warnings.push_back(
          fmt::format("the log isn't written to {}: {}", path, stream.error().message()));
  }
  const MutexLock lock(mutex_);
  streams_.swap(streams);
  return warnings;
}

// Each key and each value is stored with a line break after it, since both formats escape those.
void LogOutputs::set_fields(const YamlNode& fields) {
  const MutexLock lock(mutex_);
  logfmt_fields_.clear();
  json_fields_.clear();
  for (const YamlMember& field : fields.members) {
    std::string json;
    append_as_json(field.value, json);
    append_json_string(json_fields_, field.key);
    json_fields_ += ":\n" + json + '\n';
    for (const unsigned char c : field.key)
      logfmt_fields_ += c <= ' ' || c == '=' || c == '"' ? '_' : static_cast<char>(c);
    append_quoted(logfmt_fields_ += "=\n", field.value.is_scalar() ? field.value.text : json);
    logfmt_fields_ += '\n';
  }
}

void LogOutputs::write(std::string_view line) {
  const MutexLock lock(mutex_);
  std::string longer;
  if (!json_fields_.empty()) {
    const bool is_json = line.starts_with('{');
    const size_t end = std::min(line.rfind(is_json ? '}' : '\n'), line.size());
    longer = line.substr(0, end);
    const auto parts = split(is_json ? json_fields_ : logfmt_fields_, '\n');
    for (size_t i = 0; i + 1 < parts.size(); i += 2)
      if (!has_key(line, parts[i]))
        longer.append(is_json ? "," : " ").append(parts[i]).append(parts[i + 1]);
    line = longer.append(line.substr(end));
  }
  bool is_written = false;
  for (const Stream& stream : streams_) is_written |= stream->write_or_skip(line).has_value();
  if (!is_written) (void)StreamOutput::standard_error().write_or_skip(line);
}

}  // namespace alloy::app

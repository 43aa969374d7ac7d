#include "app/collector/log_outputs.h"

#include <fmt/format.h>

#include "app/collector/listings.h"
#include "base/text.h"

namespace alloy::app {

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

void LogOutputs::set_fields(const YamlNode& fields) {
  const MutexLock lock(mutex_);
  logfmt_fields_.clear();
  json_fields_.clear();
  for (const YamlMember& field : fields.members) {
    std::string json;
    append_as_json(field.value, json);
    append_json_string(json_fields_ += ',', field.key);
    json_fields_ += ':' + json;
    logfmt_fields_ += ' ';
    for (const unsigned char c : field.key)
      logfmt_fields_ += c <= ' ' || c == '=' || c == '"' ? '_' : static_cast<char>(c);
    append_quoted(logfmt_fields_ += '=', field.value.is_scalar() ? field.value.text : json);
  }
}

void LogOutputs::write(std::string_view line) {
  const MutexLock lock(mutex_);
  std::string longer;
  if (!json_fields_.empty()) {
    const bool is_json = line.starts_with('{');
    const size_t end = std::min(line.rfind(is_json ? '}' : '\n'), line.size());
    longer = std::string(line).insert(end, is_json ? json_fields_ : logfmt_fields_);
    line = longer;
  }
  bool is_written = false;
  for (const Stream& stream : streams_) is_written |= stream->write_or_skip(line).has_value();
  if (!is_written) (void)StreamOutput::standard_error().write_or_skip(line);
}

}  // namespace alloy::app

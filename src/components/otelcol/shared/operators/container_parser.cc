#include "components/otelcol/shared/operators/container_parser.h"

#include <array>

#include <fmt/format.h>

#include "components/otelcol/shared/telemetry_builder.h"
#include "ottl/json_text.h"
#include "text/evaluation_budget.h"

namespace alloy::otelcol::operators {
namespace {

constexpr std::string_view path_key = "log.file.path";
// Matches .../<namespace>_<pod>_<uid>/<container>/<restarts>.log, plus a time after rotation.
constexpr std::string_view path_pattern =
    R"([/\\]([^_/\\]+)_([^_]+)_([a-f0-9-]+)[/\\]([^._/\\]+)[/\\](\d+)\.log(\.\d{8}-\d{6})?$)";
constexpr std::array<std::string_view, 5> path_attributes = {"k8s.namespace.name", "k8s.pod.name",
                                                             "k8s.pod.uid", "k8s.container.name",
                                                             "k8s.container.restart_count"};

RecombineSettings cri_recombining(Settings& settings) {
  RecombineSettings read;
  read.between = "";
  read.stream = Field::attribute("log.iostream");
  read.has_marked_ends = true;
  read.entries_max = 0;
  read.unmatched_max = 0;
  read.bytes_max = settings.bytes("max_log_size", 1 << 20);
  return read;
}

std::string_view take_word(std::string_view& text) {
  const size_t end = std::min(text.find(' '), text.size());
  const std::string_view word = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return word;
}

SearchExpression path_expression() {
  const ThreadBudget exempt(nullptr);
  return *SearchExpression::create(path_pattern);
}

}  // namespace

// The fields are views into the log line.
struct ContainerParser::CriLine {
  std::string_view time;
  std::string_view stream;
  std::string_view tag;
  std::string_view text;
};

ContainerParser::ContainerParser(Settings& settings, const OperatorContext& around)
    : Parser(settings, "container", around),
      clock_(around.clock),
      format_(settings.text("format")),
      reads_path_(settings.flag("add_metadata_from_filepath", true)),
      path_(path_expression()),
      recombiner_(*this, cri_recombining(settings), around,
                  [this](Entry& entry, Batch& batch) { pass(entry, batch); }) {
  settings.object("cache");  // Ignored: lines come file by file, so one cached path suffices.
  if (!format_.empty() && format_ != "docker" && format_ != "crio" && format_ != "containerd")
    settings.refuse("operator config has an invalid `format` field.");
}

bool ContainerParser::is_cut_line(std::string_view line) const {
  take_word(line);
  return format_ != "docker" && (line.starts_with("stdout P ") || line.starts_with("stderr P "));
}

void ContainerParser::work(Entry& entry, Batch& batch) {
  if (const auto done = transform(entry, batch.scratch); !done)
    return handle(done.error(), entry, batch);
  // CRI marks the parts of a line "P", and the last one "F".
  const AnyValue* tag = entry.attributes.find("logtag");
  if (tag != nullptr && tag->is(AnyKind::text))
    return recombiner_.add(entry, tag->as_text() == "F", batch);
  // Docker cuts lines into parts of this size. Only the last one has a newline.
  constexpr size_t part_bytes = 16 << 10;
  const std::string_view text = entry.body.is(AnyKind::text) ? entry.body.as_text() : "";
  recombiner_.add(entry, text.size() < part_bytes || text.ends_with('\n'), batch);
}

Result<> ContainerParser::transform(Entry& entry, Scratch& scratch) {
  if (!read_usual_line(entry, scratch)) {
    TRY(Parser::transform(entry, scratch));
  }
  return reads_path_ ? read_path(entry, scratch) : Result<>();
}

// A fast path for parse() and finish() that makes no temporary attributes. Returns false, and
// changes nothing, if those attributes would affect the result.
bool ContainerParser::read_usual_line(Entry& entry, Scratch& scratch) const {
  if (!has_default_fields() || !entry.body.is(AnyKind::text) || is_docker(entry.body.as_text()))
    return false;
  for (const auto& [key, value] : entry.attributes)
    if (key == "time" || key == "stream" || key == "log") return false;
  const auto line = split_cri(entry.body.as_text());
  if (!line) return false;
  const auto moment = time_parser_.parse(line->time, *TimeZone::utc(), clock_);
  if (!moment) return false;
  entry.time_ns = static_cast<uint64_t>(moment->unix_nanoseconds());
  entry.body = AnyValue::text(line->text);
  entry.attributes.set(scratch, "logtag", AnyValue::text(line->tag));
  put(scratch, entry.attributes, "log.iostream", AnyValue::text(line->stream));
  return true;
}

// Docker writes JSON, the others "<time> <stream> <tag> <text>".
bool ContainerParser::is_docker(std::string_view line) const {
  return format_.empty() ? line.starts_with('{') : format_ == "docker";
}

std::optional<ContainerParser::CriLine> ContainerParser::split_cri(std::string_view line) const {
  const std::string_view time = take_word(line);
  const std::string_view stream = take_word(line);
  const std::string_view tag = take_word(line);
  // containerd and CRI-O differ in their timestamps: containerd writes them in UTC.
  const bool is_other =
      time.ends_with('Z') ? format_ == "crio" : format_ == "containerd" || time.contains('Z');
  if (is_other || (stream != "stdout" && stream != "stderr")) return std::nullopt;
  return CriLine{time, stream, tag, line};
}

Result<AnyValue> ContainerParser::parse(const AnyValue& value, Scratch& scratch) {
  TRY(const std::string_view text, text_to_parse(value, "container logs"));
  if (is_docker(text)) {
    TRY(const AnyValue parsed, ottl::parse_json_text(text, scratch));
    if (parsed.is(AnyKind::map)) return parsed;
    return fail("entry cannot be parsed as container logs");
  }
  const auto line = split_cri(text);
  if (!line) return fail("entry cannot be parsed as container logs");
  const AnyValue made = AnyValue::map(scratch);
  put(scratch, made.as_map(), "time", AnyValue::text(line->time));
  put(scratch, made.as_map(), "stream", AnyValue::text(line->stream));
  put(scratch, made.as_map(), "logtag", AnyValue::text(line->tag));
  put(scratch, made.as_map(), "log", AnyValue::text(line->text));
  return made;
}

Result<> ContainerParser::finish(Entry& entry, Scratch& scratch) {
  const AnyValue* time = entry.attributes.find("time");
  if (time == nullptr || !time->is(AnyKind::text)) return fail("failed to get the time");
  TRY(const ottl::Moment moment, time_parser_.parse(time->as_text(), *TimeZone::utc(), clock_));
  entry.time_ns = static_cast<uint64_t>(moment.unix_nanoseconds());
  entry.attributes.remove("time");
  const auto take = [&](std::string_view key) -> Result<AnyValue> {
    const AnyValue* found = entry.attributes.find(key);
    if (found == nullptr) return fail(fmt::format("move: field {} does not exist", key));
    const AnyValue value = *found;
    entry.attributes.remove(key);
    return value;
  };
  TRY(entry.body, take("log"));
  TRY(const AnyValue stream, take("stream"));
  put(scratch, entry.attributes, "log.iostream", stream);
  return {};
}

Result<> ContainerParser::read_path(Entry& entry, Scratch& scratch) {
  const AnyValue* path = entry.attributes.find(path_key);
  if (path == nullptr || !path->is(AnyKind::text))
    return fail("the attribute log.file.path is missing: include_file_path has to be true");
  const std::string_view text = path->as_text();
  if (!last_path_ || last_path_->text != text) last_path_ = match_path(text);
  if (!last_path_) return fail("failed to detect a valid log path");
  entry.resource.reserve(scratch, entry.resource.size() + uint32_t{path_attributes.size()});
  for (size_t i = 0; i < path_attributes.size(); ++i) {
    const auto [offset, size] = last_path_->parts[i];
    put(scratch, entry.resource, path_attributes[i], AnyValue::text(text.substr(offset, size)));
  }
  return {};
}

std::optional<ContainerParser::MatchedPath> ContainerParser::match_path(
    std::string_view path) const {
  std::array<std::string_view, path_attributes.size() + 2> groups;
  if (!path_.search(path, groups)) return std::nullopt;
  MatchedPath matched{.text = std::string(path)};
  for (size_t i = 0; i < path_attributes.size(); ++i)
    matched.parts[i] = {groups[i + 1].data() - path.data(), groups[i + 1].size()};
  return matched;
}

}  // namespace alloy::otelcol::operators

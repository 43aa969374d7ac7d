// stage.cri, stage.docker and stage.split_json.
#include "components/loki/process/stages/container_stages.h"

#include <algorithm>
#include <array>
#include <unordered_map>

#include "base/text.h"
#include "base/time/time_layout.h"
#include "components/loki/process/stages/joining_stage.h"
#include "text/go_strings.h"
#include "text/json/json_parser.h"

namespace alloy::loki::process {
namespace {

const TimeLayout& rfc3339() {
  static const TimeLayout layout(named_time_layout("RFC3339Nano"));
  return layout;
}

// A parsed CRI line: "<time> stdout|stderr [P|F] <content>".
struct CriLine {
  std::string_view time;
  std::string_view stream;
  bool is_partial = false;
  std::string_view content;
};

bool skip_blank(std::string_view& text) {
  if (!text.starts_with(' ')) return false;
  text.remove_prefix(1);
  return true;
}

std::optional<CriLine> parse_cri(std::string_view text) {
  CriLine line;
  // Any Unicode space ends the timestamp. ASCII is skipped undecoded, saving 10 % of a pipeline's
  // CPU.
  auto size = static_cast<size_t>(
      std::ranges::find_if(text, [](char c) { return c <= ' ' || c > '~'; }) - text.begin());
  for (std::string_view rest = text.substr(size); !rest.empty(); size = text.size() - rest.size()) {
    if (is_space(next_code_point(rest))) break;
  }
  if (size < text.size()) line.time = text.substr(0, size);
  text.remove_prefix(line.time.size());
  if (!skip_blank(text)) return std::nullopt;
  line.stream = text.substr(0, 6);
  if (line.stream != "stdout" && line.stream != "stderr") return std::nullopt;
  text.remove_prefix(6);
  if (!skip_blank(text)) return std::nullopt;
  // The flag may be missing: then the line is whole.
  if (text.starts_with('P') || text.starts_with('F')) {
    line.is_partial = text[0] == 'P';
    text.remove_prefix(1);
    // The format allows further tags behind colons.
    if (text.starts_with(':')) text.remove_prefix(std::min(text.find(' '), text.size()));
  }
  skip_blank(text);
  line.content = text;
  return line;
}

// A runtime writes the parts of a line at once, unless the container is slow to write it or has
// ended without a newline. Meanwhile, the line keeps its file open.
constexpr JoinLimits part_limits = {.quiet_max = std::chrono::seconds(5),
                                    .age_max = std::chrono::seconds(15),
                                    .has_marked_ends = true};

JoinLimits limits_of(const CriArguments& arguments) {
  JoinLimits limits = part_limits;
  if (arguments.max_partial_line_size_truncate)
    limits.bytes_max = std::max<size_t>(limits.bytes_max, arguments.max_partial_line_size);
  return limits;
}

class CriStage final : public JoiningStage {
 public:
  CriStage(const CriArguments& arguments, StageContext& context)
      : JoiningStage("cri", limits_of(arguments), context),
        arguments_(arguments),
        logger_(context.logger.with({{"stage", "cri"}})),
        flags_(context.names.add("flags")),
        stream_(context.names.add("stream")),
        content_(context.names.add("content")),
        time_(context.names.add("time")),
        flushed_(context.metrics.counter("loki_process_cri_partial_lines_flushed_total",
                                         "A count of partial lines that were flushed prematurely "
                                         "due to the max_partial_lines limit being exceeded")),
        truncated_(context.metrics.counter(
            "loki_process_cri_lines_truncated_total",
            "A count of lines that were truncated due to the max_partial_line_size limit")) {}

 private:
  void process(Line& line, Run& run) override {
    const auto parsed = parse_cri(line.text);
    if (!parsed) return pass_unmatched(line, run);
    line.extracted.set(flags_, ExtractedValue::text(parsed->is_partial ? "P" : "F"));
    line.extracted.set(stream_, ExtractedValue::text(parsed->stream));
    line.extracted.set(content_, ExtractedValue::text(parsed->content));
    line.extracted.set(time_, ExtractedValue::text(parsed->time));
    if (const auto time = rfc3339().parse(parsed->time))
      line.timestamp_ns = time->unix_nanoseconds();
    else
      note_unmatched(line);
    line.text = parsed->content;
    line.labels.set("stream", parsed->stream);
    if (!parsed->is_partial && joiner().size() == 0) return pass(line, run);
    const uint64_t key = key_of(line, run);
    if (!parsed->is_partial && joiner().find(key) == nullptr) return pass(line, run);
    if (parsed->is_partial) make_room(run);
    Joiner::Group& group = joiner().open(key);
    // The joined line takes everything but its text from the last part.
    set_head(group, line, run);
    const std::string_view text = truncated(line.text, group.bytes());
    // A part whose whole text was truncated away needn't hold back its batch's acknowledgement.
    const bool is_cut_off = parsed->is_partial && text.empty() && group.parts() > 0;
    append(group,
           {.text = text,
            .delivery = is_cut_off ? nullptr : *run.source_delivery,
            .origin = run.origin},
           run);
    if (!parsed->is_partial) release(group, run);
    if (group.parts() == 0) joiner().close(key);
  }

  void make_room(Run& run) {
    if (static_cast<int64_t>(joiner().size()) < arguments_.max_partial_lines) return;
    logger_.warn("partial lines upperbound exceeded, merging it to single line",
                 {{"threshold", arguments_.max_partial_lines}});
    flushed_.add(static_cast<double>(joiner().size()));
    flush(SteadyTime::max(), run);
  }

  // Truncates a line's part to the size limit, given that `before` bytes precede it.
  std::string_view truncated(std::string_view part, size_t before) {
    if (!arguments_.max_partial_line_size_truncate ||
        before + part.size() <= arguments_.max_partial_line_size)
      return part;
    truncated_.add();
    return part.substr(0, std::max<size_t>(arguments_.max_partial_line_size, before) - before);
  }

  const CriArguments arguments_;
  const Logger logger_;
  const NameId flags_;
  const NameId stream_;
  const NameId content_;
  const NameId time_;
  Counter& flushed_;
  Counter& truncated_;
};

class DockerStage final : public JoiningStage {
 public:
  explicit DockerStage(StageContext& context)
      : JoiningStage("docker", part_limits, context),
        output_(context.names.add("output")),
        stream_(context.names.add("stream")),
        timestamp_(context.names.add("timestamp")) {
    for (const std::string_view name : names) selection_.add(std::vector{std::string(name)});
  }

 private:
  void process(Line& line, Run& run) override {
    JsonValue values[3];
    if (!read(line.text, run.scratch, values) || !values[0].is_text() ||
        values[0].as_text().empty() || !is_text(values[1]) || !is_text(values[2]))
      return pass_unmatched(line, run);
    const std::string_view time = text_of(values[1]);
    const std::string_view stream = text_of(values[2]);
    line.text = values[0].as_text();
    line.extracted.set(stream_, ExtractedValue::text(stream));
    line.extracted.set(timestamp_, ExtractedValue::text(time));
    line.labels.set("stream", stream);
    if (const auto parsed = rfc3339().parse(time))
      line.timestamp_ns = parsed->unix_nanoseconds();
    else if (!time.empty())
      note_unmatched(line);
    complete(line);

    // Docker cuts lines into parts of this size. Only the last one has a newline.
    constexpr size_t part_bytes = 16 << 10;
    const bool is_partial = line.text.size() >= part_bytes && !line.text.ends_with('\n');
    if (!is_partial && joiner().size() == 0) return pass(line, run);
    const uint64_t key = key_of(line, run);
    if (!is_partial && joiner().find(key) == nullptr) return pass(line, run);
    Joiner::Group& group = joiner().open(key);
    if (group.parts() == 0) set_head(group, line, run);
    append(group, {.text = line.text, .delivery = *run.source_delivery, .origin = run.origin}, run);
    if (!is_partial) release(group, run);
    if (group.parts() == 0) joiner().close(key);
  }

  void complete(Line& line) override {
    line.extracted.set(output_, ExtractedValue::text(line.text));
  }

  bool read(std::string_view text, Scratch& scratch, std::span<JsonValue> values) const {
    if (!selection_.read(text, scratch, values)) return false;
    if (!values[0].is_null()) return true;
    // Go matches JSON field names case-insensitively.
    const auto object = parse_json(text, scratch);
    if (!object || !object->is_object()) return false;
    for (const auto& [name, value] : object->as_object()) {
      const auto found = std::ranges::find(names, to_lower(name));
      if (found != names.end()) values[static_cast<size_t>(found - names.begin())] = value;
    }
    return true;
  }

  static constexpr std::array<std::string_view, 3> names = {"log", "time", "stream"};
  static bool is_text(const JsonValue& value) { return value.is_text() || value.is_null(); }
  static std::string_view text_of(const JsonValue& value) {
    return value.is_text() ? value.as_text() : std::string_view("");
  }

  JsonSelection selection_;
  const NameId output_;
  const NameId stream_;
  const NameId timestamp_;
};

class SplitJsonStage final : public Stage {
 public:
  SplitJsonStage(const SplitJsonArguments& arguments, StageContext& context)
      : Stage("split_json"),
        names_(context.names),
        source_(arguments.source ? std::optional(arguments.source->name) : std::nullopt, context) {}

 private:
  void process(Line& line, Run& run) override {
    const auto text = source_.text(line, run);
    const auto elements = text ? split_json_array(*text) : std::nullopt;
    if (!elements) return pass_unmatched(line, run, text);
    // A line's copy shares the texts of extracted values, such as the array, so they don't count.
    size_t copy_bytes = bytes_of(line.labels.get()) + bytes_of(line.metadata);
    line.extracted.for_each([&](std::string_view name, const ExtractedValue&) {
      copy_bytes += sizeof(Label) + name.size();
    });
    for (size_t i = 0; i < elements->size(); ++i) {
      run.budget.charge_reading(copy_bytes);
      const size_t later = elements->size() - i - 1;
      try {
        pass_element((*elements)[i], later, line, run);
      } catch (const MemoryCeiling::Reached&) {
        run.too_costly += later;  // The code that set the limit counts this element.
        throw;
      }
    }
    if (elements->empty()) note_drop("an empty array");
  }

  void pass_element(std::string_view text, size_t later, Line& line, Run& run) {
    if (later == 0 || run.budget.is_exceeded()) {
      line.text = text;
      return pass(line, run);
    }
    Run::BorrowedLine copy(run);
    copy->copy_from(line, names_);
    copy->text = text;
    pass(*copy, run);
  }

  const NameTable& names_;
  const Source source_;
};

}  // namespace

Result<> CriArguments::validate() const {
  if (max_partial_lines <= 0) return fail("max_partial_lines must be greater than 0");
  return {};
}

Result<StagePointer> make_stage(const CriArguments& arguments, StageContext& context) {
  return std::make_unique<CriStage>(arguments, context);
}

Result<StagePointer> make_stage(const DockerArguments&, StageContext& context) {
  return std::make_unique<DockerStage>(context);
}

Result<StagePointer> make_stage(const SplitJsonArguments& arguments, StageContext& context) {
  return std::make_unique<SplitJsonStage>(arguments, context);
}

}  // namespace alloy::loki::process

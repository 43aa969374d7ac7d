// Extracted values are the fields of templates.
#include "components/loki/process/stages/template_stages.h"

#include <map>

#include "base/error_context.h"
#include "text/patterns/search_expression.h"
#include "text/template/value.h"

namespace alloy::loki::process {
namespace {

// A stage reuses its text buffer only up to this size, since it would never be freed.
constexpr size_t kept_text_bytes_max = 16 << 10;

// Gives a template access to a line.
class LineData final : public go_template::Data {
 public:
  LineData(const Line& line, Scratch& scratch) : line_(line), scratch_(scratch) {}

  // Sets a value that is added to the extracted ones, or replaces one of them.
  void set_value(std::optional<std::string_view> value) { value_ = value; }
  void set_entry(std::string_view entry) { entry_ = entry; }

  bool find(std::string_view name, std::string_view& text) const override {
    if (entry_ && name == "Entry") {
      text = *entry_;
      return true;
    }
    if (value_ && name == "Value") {
      text = *value_;
      return true;
    }
    const ExtractedValue* value = line_.extracted.find(name);
    const auto found = value == nullptr ? std::nullopt : value->as_text(scratch_);
    if (found) text = *found;
    return found.has_value();
  }

  std::map<std::string, go_template::Value> all() const override {
    std::map<std::string, go_template::Value> values;
    line_.extracted.for_each([&](std::string_view name, const ExtractedValue& value) {
      const auto text = value.as_text(scratch_);
      if (text) values[std::string(name)] = go_template::Value::text(std::string(*text));
    });
    if (value_) values["Value"] = go_template::Value::text(std::string(*value_));
    if (entry_) values["Entry"] = go_template::Value::text(std::string(*entry_));
    return values;
  }

 private:
  const Line& line_;
  Scratch& scratch_;
  std::optional<std::string_view> value_;
  std::optional<std::string_view> entry_;
};

// Templates often fail on lines of another format, which is only logged at debug level. Hitting a
// limit is a warning, since it may leave a secret unmasked.
void log_template_failure(const Logger& logger, const Error& error) {
  logger.log(error.kind() == ErrorKind::full ? LogLevel::warn : LogLevel::debug,
             "failed to execute template on extracted value", {{"err", error}});
}

class TemplateStage final : public Stage {
 public:
  TemplateStage(const TemplateArguments& arguments, StageContext& context)
      : Stage("template"),
        source_(context.names.add(arguments.source)),
        template_(arguments.template_),
        allowance_(context.allowance),
        logger_(context.logger.with({{"stage", "template"}})) {}

 private:
  void process(Line& line, Run& run) override {
    LineData data(line, run.scratch);
    data.set_entry(line.text);
    data.set_value(run.read(line.extracted[source_]));
    text_.clear();
    // A template that fails leaves the value unchanged.
    if (const auto made = template_.execute(data, text_, allowance_); !made) {
      log_template_failure(logger_, made.error());
      note_unmatched(line);
    } else if (text_.empty()) {
      line.extracted.erase(source_);
    } else {
      line.extracted.set(source_, ExtractedValue::text(run.scratch.keep(text_)));
    }
    if (text_.capacity() > kept_text_bytes_max) std::string().swap(text_);
    pass(line, run);
  }

  const NameId source_;
  const TextTemplate template_;
  go_template::Allowance* const allowance_;
  const Logger logger_;
  std::string text_;
};

class ReplaceStage final : public Stage {
 public:
  ReplaceStage(const ReplaceArguments& arguments, SearchExpression expression,
               TextTemplate replacement, StageContext& context)
      : Stage("replace"),
        source_(arguments.source.empty() ? std::optional<std::string>() : arguments.source,
                context),
        expression_(std::move(expression)),
        replacement_(std::move(replacement)),
        allowance_(context.allowance),
        logger_(context.logger.with({{"stage", "replace"}})) {
    for (size_t i = 1; i < expression_.group_names().size(); ++i) {
      const std::string& name = expression_.group_names()[i];
      if (!name.empty()) named_.emplace_back(i, context.names.add(name));
    }
  }

 private:
  // Maps the text of each capture group to its replacement.
  using Replaced = std::map<std::string_view, std::string_view>;

  // The later stages run within pass(), so no copy of the line may be alive then.
  void process(Line& line, Run& run) override {
    change(line, run);
    pass(line, run);
  }

  void change(Line& line, Run& run) {
    const auto text = source_.text(line, run);
    Replaced replaced;
    std::vector<std::string_view> first;
    std::string result;
    if (text && replace(*text, line, run, replaced, first, result)) {
      const std::string_view kept = run.scratch.keep(result);
      if (source_.is_line())
        line.text = kept;
      else
        line.extracted.set(source_.id(), ExtractedValue::text(kept));
      for (const auto& [group, id] : named_) {
        const auto found = replaced.find(first[group]);
        if (found != replaced.end()) line.extracted.set(id, ExtractedValue::text(found->second));
      }
    } else if (!text || !first.empty()) {
      note_unmatched(line, text);  // The source is missing, or the template has failed.
    }
  }

  // Replaces the matches in `text`. Returns false if nothing matched or the template failed.
  bool replace(std::string_view text, const Line& line, Run& run, Replaced& replaced,
               std::vector<std::string_view>& first, std::string& result) const {
    if (text.data() == nullptr) text = "";
    LineData data(line, run.scratch);
    bool is_fine = true;
    const char* copied = text.data();
    std::string made;
    size_t steps = 0;
    expression_.for_each_match(text, -1, [&](std::span<const std::string_view> groups) {
      if (first.empty()) first.assign(groups.begin(), groups.end());
      for (const std::string_view group : groups.subspan(1)) {
        is_fine = is_fine && !run.budget.is_exceeded();
        if (group.data() == nullptr || !is_fine) continue;
        made.clear();
        data.set_value(group);
        const Result<> executed = replacement_.execute(data, made, allowance_, &steps);
        is_fine = executed.has_value();
        if (!is_fine) log_template_failure(logger_, executed.error());
        // A sender mustn't get a secret past the mask by making its line costly.
        if (!is_fine && executed.error().kind() == ErrorKind::full) run.budget.spend_line();
        // Groups nested in an already replaced group are skipped.
        if (copied <= group.data()) {
          result.append(copied, group.data());
          result += made;
          copied = group.data() + group.size();
        }
        replaced[group] = run.scratch.keep(made);
      }
    });
    if (!is_fine || first.empty()) return false;
    result.append(copied, text.data() + text.size());
    return true;
  }

  const Source source_;
  const SearchExpression expression_;
  const TextTemplate replacement_;
  go_template::Allowance* const allowance_;
  const Logger logger_;
  std::vector<std::pair<size_t, NameId>> named_;
};

}  // namespace

Result<> TemplateArguments::validate() const {
  if (source.empty()) return fail("template source value is required");
  return {};
}

Result<StagePointer> make_stage(const TemplateArguments& arguments, StageContext& context) {
  return std::make_unique<TemplateStage>(arguments, context);
}

Result<StagePointer> make_stage(const ReplaceArguments& arguments, StageContext& context) {
  if (arguments.expression.empty()) return fail("expression is required");
  TRY(auto expression, with_context(SearchExpression::create(arguments.expression),
                                    "could not compile regular expression"));
  TRY(auto replacement,
      with_context(TextTemplate::parse(arguments.replace), "failed to compile template"));
  return std::make_unique<ReplaceStage>(arguments, std::move(expression), std::move(replacement),
                                        context);
}

}  // namespace alloy::loki::process

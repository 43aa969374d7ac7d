// Implements the stages that parse lines with logfmt, regular expressions and patterns.
#include "components/loki/process/stages/parser_stages.h"

#include <algorithm>

#include "base/error_context.h"
#include "base/text.h"
#include "signals/relabel.h"
#include "text/logfmt.h"
#include "text/patterns/line_pattern.h"
#include "text/patterns/search_expression.h"

namespace alloy::loki::process {
namespace {

class LogfmtStage final : public Stage {
 public:
  LogfmtStage(const LogfmtArguments& arguments, std::optional<SearchExpression> expression,
              StageContext& context)
      : Stage("logfmt"),
        source_(arguments.source.empty() ? std::optional<std::string>() : arguments.source,
                context),
        expression_(std::move(expression)) {
    for (const auto& [name, key] : arguments.mapping) {
      const std::string& from = key.empty() ? name : key;
      // If a key has several names, only one of them is set.
      std::erase_if(keys_, [&](const Key& known) { return known.key == from; });
      keys_.push_back({.key = from, .id = context.names.add(name)});
    }
  }

 private:
  struct Key {
    std::string key;
    NameId id;
  };

  void process(Line& line, Run& run) override {
    bool has_found = false;
    if (const auto text = source_.text(line, run)) {
      LogfmtReader reader(*text, run.scratch);
      LogfmtReader::Pair pair;
      while (reader.next(pair)) has_found |= take(pair, line);
    }
    if (!has_found) note_unmatched(line, source_.text(line, run));
    pass(line, run);
  }

  // Returns whether the pair is wanted.
  bool take(const LogfmtReader::Pair& pair, Line& line) const {
    const auto key = std::ranges::find(keys_, pair.key, &Key::key);
    if (key != keys_.end()) line.extracted.set(key->id, ExtractedValue::text(pair.value));
    const bool matches = expression_ && expression_->matches(pair.key);
    if (matches) line.extracted.set(pair.key, ExtractedValue::text(pair.value));
    return matches || key != keys_.end();
  }

  const Source source_;
  const std::optional<SearchExpression> expression_;
  std::vector<Key> keys_;
};

class RegexStage final : public Stage {
 public:
  RegexStage(const RegexArguments& arguments, SearchExpression expression, StageContext& context)
      : Stage("regex"),
        source_(arguments.source, context),
        expression_(std::move(expression)),
        sets_labels_(arguments.labels_from_groups),
        groups_(static_cast<size_t>(expression_.group_count()) + 1) {
    for (size_t i = 1; i < groups_.size(); ++i) {
      const std::string& name = expression_.group_names()[i];
      if (!name.empty()) named_.push_back({.group = i, .id = context.names.add(name)});
    }
  }

 private:
  struct Named {
    size_t group;
    NameId id;
  };

  void process(Line& line, Run& run) override {
    const auto text = source_.text(line, run);
    if (text && expression_.search(*text, groups_)) {
      for (const auto& [group, id] : named_) {
        line.extracted.set(id, ExtractedValue::text(groups_[group]));
        if (sets_labels_ && is_utf8(groups_[group])) {
          line.labels.set(expression_.group_names()[group], groups_[group]);
        }
      }
    } else {
      note_unmatched(line, text);
    }
    pass(line, run);
  }

  const Source source_;
  const SearchExpression expression_;
  const bool sets_labels_;
  std::vector<Named> named_;
  std::vector<std::string_view> groups_;
};

class PatternStage final : public Stage {
 public:
  PatternStage(const PatternArguments& arguments, LinePattern pattern, StageContext& context)
      : Stage("pattern"),
        source_(arguments.source, context),
        pattern_(std::move(pattern)),
        sets_labels_(arguments.labels_from_groups),
        captures_(pattern_.names().size()) {
    for (const std::string& name : pattern_.names()) ids_.push_back(context.names.add(name));
  }

 private:
  void process(Line& line, Run& run) override {
    const auto text = source_.text(line, run);
    const size_t found = text ? pattern_.match(*text, captures_) : 0;
    if (found == 0) note_unmatched(line, text);
    for (size_t i = 0; i < found; ++i) {
      line.extracted.set(ids_[i], ExtractedValue::text(captures_[i]));
      if (sets_labels_ && is_utf8(captures_[i])) {
        line.labels.set(pattern_.names()[i], captures_[i]);
      }
    }
    pass(line, run);
  }

  const Source source_;
  const LinePattern pattern_;
  const bool sets_labels_;
  std::vector<NameId> ids_;
  std::vector<std::string_view> captures_;
};

}  // namespace

Result<StagePointer> make_stage(const LogfmtArguments& arguments, StageContext& context) {
  if (arguments.mapping.empty() && arguments.regex.empty()) {
    return fail("logfmt mapping or regex is required");
  }
  std::optional<SearchExpression> expression;
  if (!arguments.regex.empty()) {
    TRY(expression, SearchExpression::create(arguments.regex));
  }
  return std::make_unique<LogfmtStage>(arguments, std::move(expression), context);
}

Result<StagePointer> make_stage(const RegexArguments& arguments, StageContext& context) {
  if (arguments.expression.empty()) return fail("expression is required");
  if (arguments.source && arguments.source->empty()) return fail("empty source");
  TRY(auto expression, with_context(SearchExpression::create(arguments.expression),
                                    "could not compile regular expression"));
  return std::make_unique<RegexStage>(arguments, std::move(expression), context);
}

Result<StagePointer> make_stage(const PatternArguments& arguments, StageContext& context) {
  if (arguments.pattern.empty()) return fail("pattern is required");
  if (arguments.source && arguments.source->empty()) return fail("empty source");
  TRY(auto pattern,
      with_context(LinePattern::create(arguments.pattern), "failed to parse pattern"));
  for (const std::string& name : pattern.names()) {
    if (!is_legacy_label_name(name)) return fail("invalid capture label name '" + name + "'");
  }
  return std::make_unique<PatternStage>(arguments, std::move(pattern), context);
}

}  // namespace alloy::loki::process

#include "ottl/program.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "ottl/find_used_fields.h"
#include "ottl/functions/infer_level.h"
#include "ottl/key_index.h"

namespace alloy::ottl {
namespace {

// With fewer statements, an index of the keys costs more than its lookups save.
constexpr size_t indexed_statements_min = 32;

Result<bool> is_true(const Expression& condition, Context& context) {
  TRY(const Value value, condition.evaluate(context));
  return value.any().as_boolean();
}

Result<Environment> environment_of(const Source& source, const std::vector<Statement>& statements,
                                   const std::vector<Node>& conditions) {
  if (!source.context) {
    TRY(const Level level, infer_level(source, statements, conditions));
    return Environment{.level = level, .dialect = source.dialect, .needs_context = true};
  }
  if (std::ranges::find(levels_of(source.signal), *source.context) ==
      levels_of(source.signal).end()) {
    return fail(fmt::format("unknown context {}", name_of(*source.context)));
  }
  return Environment{.level = *source.context, .dialect = source.dialect};
}

// A text with an error of syntax gives an empty tree.
template <class Tree>
std::vector<Tree> parse_each(const std::vector<std::string>& texts,
                             Result<Tree> (*parse)(std::string_view, uint32_t*),
                             StatementError::In in, std::vector<StatementError>& mistakes) {
  std::vector<Tree> trees;
  for (const std::string& text : texts) {
    uint32_t place = 0;
    auto parsed = parse(text, &place);
    if (!parsed) mistakes.push_back({in, trees.size(), place, parsed.error().message()});
    trees.push_back(std::move(parsed).value_or(Tree()));
  }
  return trees;
}

std::string joined(const std::vector<std::string>& mistakes) {
  return fmt::format("{}", fmt::join(mistakes, "; "));
}

}  // namespace

Result<> Tally::add(std::string_view statement, Error error, ErrorMode mode) {
  if (mode == ErrorMode::propagate) {
    // The client gets the error, and a statement may have a secret in it, such as a salt.
    logger_.warn("failed to execute statement", {{"statement", statement}, {"err", error}});
    // The same data would fail again, so a queue in front must not keep it.
    return fail("failed to execute statement: " + error.message(), ErrorKind::invalid);
  }
  if (mode == ErrorMode::silent) return {};
  const auto known = std::ranges::find_if(
      failures_, [&](const Failure& each) { return each.statement.data() == statement.data(); });
  if (known != failures_.end()) {
    ++known->count;
  } else {
    failures_.push_back({.statement = statement, .first = error.message(), .count = 1});
  }
  return {};
}

std::span<Tally::Count> Tally::counts_of(const Group& group) {
  for (Counts& known : counts_)
    if (known.group == &group) return known.counts;
  counts_.push_back({.group = &group, .counts = std::vector<Count>(group.size())});
  return counts_.back().counts;
}

Tally::~Tally() {
  for (const Failure& failure : failures_) {
    logger_.warn("failed to execute statement", {{"statement", failure.statement},
                                                 {"err", failure.first},
                                                 {"times", std::to_string(failure.count)}});
  }
  for (const Counts& each : counts_) {
    each.group->add_to_totals(each.counts);
    each.group->log_warnings_once(logger_);
  }
}

Result<Group> Group::compile(const Source& source) {
  std::vector<StatementError> mistakes;
  return compile(source, mistakes);
}

std::vector<StatementError> Group::find_errors(const Source& source) {
  std::vector<StatementError> mistakes;
  const auto group = compile(source, mistakes);
  if (!group && mistakes.empty()) {
    const bool has_statements = !source.statements.empty();
    mistakes.push_back(
        {.in = has_statements ? StatementError::In::statements : StatementError::In::conditions,
         .message = group.error().message()});
  }
  if (group) mistakes = group->warnings_;
  return mistakes;
}

Result<Group> Group::compile(const Source& source, std::vector<StatementError>& mistakes) {
  std::vector<std::string> errors;
  const auto statements =
      parse_each(source.statements, parse_statement, StatementError::In::statements, mistakes);
  const auto conditions =
      parse_each(source.conditions, parse_condition, StatementError::In::conditions, mistakes);
  for (const StatementError& mistake : mistakes) errors.push_back(mistake.message);
  if (!errors.empty()) return fail(joined(errors), ErrorKind::invalid);

  TRY(Environment environment, environment_of(source, statements, conditions));
  std::optional<uint32_t> place;
  environment.error_at = &place;
  std::vector<Warning> warnings;
  environment.warnings = &warnings;
  Group group;
  group.level_ = environment.level;
  const auto keep = [&](auto compiled, const Node& node, StatementError::In in, size_t index) {
    for (Warning& warning : std::exchange(warnings, {})) {
      group.warnings_.push_back({in, index, warning.offset, std::move(warning.message)});
    }
    if (compiled) return ExpressionPointer(*std::move(compiled));
    const bool is_statement = in == StatementError::In::statements;
    mistakes.push_back(
        {in, index, std::exchange(place, {}).value_or(node.offset), compiled.error().message()});
    errors.push_back(
        fmt::format("unable to parse OTTL {} {}: {}", is_statement ? "statement" : "condition",
                    quote((is_statement ? source.statements : source.conditions)[index]),
                    compiled.error().message()));
    return ExpressionPointer();
  };
  for (size_t i = 0; i < statements.size(); ++i) {
    const auto& [editor, has_condition, condition] = statements[i];
    Compiled& compiled = group.statements_.emplace_back();
    compiled.text = source.statements[i];
    compiled.is_set = editor.text == "set";
    compiled.editor =
        keep(compile_call(editor, environment), editor, StatementError::In::statements, i);
    if (has_condition && compiled.editor) {
      compiled.condition = keep(compile_condition(condition, environment), condition,
                                StatementError::In::statements, i);
    }
  }
  // Conditions of a group have other functions than those of its statements.
  if (environment.dialect == Dialect::statements) environment.dialect = Dialect::conditions;
  for (size_t i = 0; i < conditions.size(); ++i) {
    Compiled& compiled = group.conditions_.emplace_back();
    compiled.text = source.conditions[i];
    compiled.condition = keep(compile_condition(conditions[i], environment), conditions[i],
                              StatementError::In::conditions, i);
  }
  if (!errors.empty()) return fail(joined(errors), ErrorKind::invalid);
  group.used_fields_ = find_used_fields(group.level_, statements, conditions);
  group.totals_ = std::vector<AtomicCount>(group.size());
  return group;
}

Result<bool> Group::holds(Context& context, ErrorMode mode, Tally& tally) const {
  context.statements += size();
  if (conditions_.empty()) return true;
  const std::span<Tally::Count> counts = tally.counts_of(*this);
  for (size_t i = 0; i < conditions_.size(); ++i) {
    const auto holds = is_true(*conditions_[i].condition, context);
    if (!holds) {
      ++counts[i].failed;
      TRY(tally.add(conditions_[i].text, holds.error(), mode));
    } else if (*holds) {
      ++counts[i].applied;
      return true;
    }
  }
  return false;
}

Result<> Group::run(Context& context, ErrorMode mode, Tally& tally) const {
  TRY(const bool applies, holds(context, mode, tally));
  if (!applies) return {};
  if (statements_.size() < indexed_statements_min) return run_statements(context, mode, tally);
  KeyIndex keys;
  context.keys = &keys;
  auto done = run_statements(context, mode, tally);
  context.keys = nullptr;
  return done;
}

Result<> Group::run_statements(Context& context, ErrorMode mode, Tally& tally) const {
  KeyIndex* const keys = context.keys;
  const auto counts = tally.counts_of(*this).subspan(conditions_.size());
  for (size_t i = 0; i < statements_.size(); ++i) {
    const Compiled& each = statements_[i];
    Result<bool> holds = each.condition ? is_true(*each.condition, context) : true;
    if (holds && *holds) {
      // Other editors than set() move and remove keys.
      if (keys != nullptr && !each.is_set) std::exchange(context.keys, nullptr)->forget();
      const auto done = each.editor->evaluate(context);
      context.keys = keys;
      if (!done) {
        holds = std::unexpected(done.error());
      } else if (done->is_nil()) {  // An editor returns a value only if it changed nothing.
        ++counts[i].changed;
      }
    }
    if (!holds) {
      ++counts[i].failed;
      TRY(tally.add(each.text, holds.error(), mode));
    } else if (*holds) {
      ++counts[i].applied;
    }
  }
  return {};
}

std::vector<Group::Total> Group::totals() const {
  std::vector<Total> totals;
  for (const auto* list : {&conditions_, &statements_}) {
    for (const Compiled& each : *list) {
      const AtomicCount& count = totals_[totals.size()];
      totals.push_back({.text = each.text, .applied = count.applied, .failed = count.failed});
      if (list == &statements_) totals.back().changed = count.changed;
    }
  }
  return totals;
}

void Group::log_warnings_once(const Logger& logger) const {
  if (warnings_.empty() || has_warned_->exchange(true)) return;
  for (const StatementError& warning : warnings_) {
    const auto& texts = warning.in == StatementError::In::statements ? statements_ : conditions_;
    logger.warn("statement has a mistake",
                {{"statement", texts[warning.index].text}, {"err", warning.message}});
  }
}

void Group::add_to_totals(std::span<const Tally::Count> counts) const {
  for (size_t i = 0; i < counts.size(); ++i) {
    if (counts[i].applied > 0) totals_[i].applied += counts[i].applied;
    if (counts[i].changed > 0) totals_[i].changed += counts[i].changed;
    if (counts[i].failed > 0) totals_[i].failed += counts[i].failed;
  }
}

}  // namespace alloy::ottl

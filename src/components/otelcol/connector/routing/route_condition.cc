#include "components/otelcol/connector/routing/route_condition.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "text/evaluation_budget.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::connector_routing {
namespace {

Result<ottl::Group> compile_for(otlp::Signal signal, std::optional<ottl::Level> level,
                                const RouteCondition::Source& route) {
  if (level && !contains(ottl::levels_of(signal), *level)) {
    return fail(fmt::format("{} have no context {}", name_of(signal), quote(name_of(*level))),
                ErrorKind::invalid);
  }
  ottl::Source source{.signal = signal, .context = level, .conditions = {route.condition}};
  if (route.statement.empty()) {
    source.dialect = ottl::Dialect::conditions;
  } else {
    source.statements = {route.statement};
  }
  auto group = ottl::Group::compile(source);
  if (group || level) return group;
  // Paths that don't name their context are those of the resource.
  auto of_resource = compile_for(signal, ottl::Level::resource, route);
  return of_resource ? std::move(of_resource) : std::move(group);
}

// Returns the headers that a condition reads, since queued batches keep only requested ones.
otlp::ClientKeys client_keys_in(const std::string& condition) {
  const ThreadBudget exempt(nullptr);
  otlp::ClientKeys keys;
  const auto header = SearchExpression::create(R"re((?:request|\.metadata)\["([^"]+)"\])re");
  header->for_each_match(
      condition, -1, [&](std::span<const std::string_view> groups) { keys.add_header(groups[1]); });
  const auto attribute = SearchExpression::create(R"re(\.auth\.attributes\["([^"]+)"\])re");
  attribute->for_each_match(condition, -1, [&](std::span<const std::string_view> groups) {
    keys.attributes.emplace(groups[1]);
  });
  return keys;
}

}  // namespace

Result<RouteCondition::HeaderTest> RouteCondition::HeaderTest::parse(const std::string& condition) {
  TRY(const auto form,
      SearchExpression::create(R"re(^\s*request\["([^"]+)"\]\s*(==|!=)\s*"([^"]*)"\s*$)re"));
  std::array<std::string_view, 4> groups;
  if (!form.search(condition, groups)) {
    return fail(
        R"(a condition for a request must be request["name"] == "value", or the same with !=)",
        ErrorKind::invalid);
  }
  return HeaderTest{ascii::lower(groups[1]), std::string(groups[3]), groups[2] == "=="};
}

// Without the header, neither kind of comparison holds.
bool RouteCondition::HeaderTest::holds(const otlp::ClientContext* client) const {
  const auto* values = client == nullptr ? nullptr : client->find(name);
  return values != nullptr && std::ranges::any_of(*values, [&](const std::string& each) {
           return (each == value) == wants_equal;
         });
}

Result<RouteCondition> RouteCondition::compile(const Source& source) {
  RouteCondition compiled;
  compiled.keys_ = client_keys_in(source.condition);
  compiled.has_statement_ = !source.statement.empty();
  if (source.context == "request") {
    if (compiled.has_statement_)
      return fail("a route for a request can't have a statement", ErrorKind::invalid);
    TRY(compiled.header_, HeaderTest::parse(source.condition));
    return compiled;
  }
  // The paths of `otelcol` are available everywhere, and the same for a whole resource.
  const std::optional<ottl::Level> level =
      source.context == "otelcol" ? ottl::Level::resource : ottl::level_named(source.context);
  if (!level && !source.context.empty())
    return fail(fmt::format("unknown context {}", quote(source.context)), ErrorKind::invalid);
  std::optional<Error> error;
  for (int index = 0; index < otlp::signal_count; ++index) {
    const auto signal = static_cast<otlp::Signal>(index);
    const auto& group = compiled.groups_.emplace_back(compile_for(signal, level, source));
    if (!group && (!level || contains(ottl::levels_of(signal), *level))) error = group.error();
  }
  const auto is_valid = [](const Result<ottl::Group>& group) { return group.has_value(); };
  if (error && std::ranges::none_of(compiled.groups_, is_valid))
    return std::unexpected(*std::move(error));
  return compiled;
}

Result<> RouteCondition::check_signal(otlp::Signal signal) const {
  if (header_ || groups_[static_cast<size_t>(signal)]) return {};
  return std::unexpected(groups_[static_cast<size_t>(signal)].error());
}

Result<RouteCondition::Division> RouteCondition::divide(const otlp::Batch& batch, Action action,
                                                        Evaluation evaluation) const {
  if (!header_) return divide_items(batch, action, evaluation);
  if (!header_->holds(batch.client.get())) return Division{.rest = batch};
  return Division{.matching = batch, .rest = action == Action::copy ? batch : otlp::Batch()};
}

// The condition is asked once per item. Its answer may depend on the time, and no item must end up
// in both parts or in neither.
Result<RouteCondition::Division> RouteCondition::divide_items(const otlp::Batch& batch,
                                                              Action action,
                                                              Evaluation evaluation) const {
  using ottl::Verdict;
  const ottl::Group& group = *groups_[static_cast<size_t>(batch.signal)];
  const auto change_and_keep = [&](ottl::Context& item) -> Result<Verdict> {
    if (has_statement_) TRY(group.run(item, evaluation.error_mode, evaluation.tally));
    return Verdict::keep;
  };
  std::vector<bool> matches;
  const auto pick = [&](ottl::Context& item) -> Result<Verdict> {
    TRY(const bool holds, group.holds(item, evaluation.error_mode, evaluation.tally));
    matches.push_back(holds);
    return holds ? change_and_keep(item) : Verdict::remove;
  };
  EditedBatch picked(batch, evaluation.clock);
  TRY(picked.visit(group.level(), pick, ottl::Hollow::remove, group.used_fields()));
  if (!contains(matches, true)) return Division{.rest = batch};
  TRY(const otlp::Batch matching, std::move(picked).result());
  if (action == Action::copy && !has_statement_) return Division{matching, batch};
  if (!contains(matches, false))
    return Division{matching, action == Action::copy ? matching : otlp::Batch()};
  size_t next = 0;
  const auto leave = [&](ottl::Context& item) -> Result<Verdict> {
    if (next == matches.size() || !matches[next++]) return Verdict::keep;
    return action == Action::copy ? change_and_keep(item) : Verdict::remove;
  };
  EditedBatch left(batch, evaluation.clock);
  TRY(left.visit(group.level(), leave, ottl::Hollow::remove, group.used_fields()));
  TRY(const otlp::Batch rest, std::move(left).result());
  return Division{matching, rest};
}

}  // namespace alloy::otelcol::connector_routing

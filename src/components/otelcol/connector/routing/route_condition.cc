#include "components/otelcol/connector/routing/route_condition.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "text/search_expression.h"

namespace alloy::otelcol::connector_routing {
namespace {

Result<ottl::Group> compile_for(otlp::Signal signal, std::optional<ottl::Level> level,
                                const std::string& condition) {
  if (level && !contains(ottl::levels_of(signal), *level)) {
    return fail(fmt::format("{} have no context {}", name_of(signal), quote(name_of(*level))),
                ErrorKind::invalid);
  }
  auto group = ottl::Group::compile({.signal = signal,
                                     .context = level,
                                     .conditions = {condition},
                                     .dialect = ottl::Dialect::conditions});
  if (group || level) return group;
  // Paths that don't name their context are those of the resource.
  auto of_resource = compile_for(signal, ottl::Level::resource, condition);
  return of_resource ? std::move(of_resource) : std::move(group);
}

// Batches that wait on their way here keep only the headers that somebody has asked for.
otlp::ClientKeys headers_in(const std::string& condition) {
  otlp::ClientKeys keys;
  const auto header = SearchExpression::create(R"re((?:request|\.metadata)\["([^"]+)"\])re");
  header->for_each_match(
      condition, -1, [&](std::span<const std::string_view> groups) { keys.add_header(groups[1]); });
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

Result<std::shared_ptr<const RouteCondition>> RouteCondition::compile(
    const std::string& context, const std::string& condition) {
  auto compiled = std::make_shared<RouteCondition>();
  compiled->keys_ = headers_in(condition);
  if (context == "request") {
    TRY(compiled->header_, HeaderTest::parse(condition));
    return compiled;
  }
  const std::optional<ottl::Level> level = ottl::level_named(context);
  if (!level && !context.empty())
    return fail(fmt::format("unknown context {}", quote(context)), ErrorKind::invalid);
  std::optional<Error> mistake;
  for (int index = 0; index < otlp::signal_count; ++index) {
    const auto signal = static_cast<otlp::Signal>(index);
    const auto& group = compiled->groups_.emplace_back(compile_for(signal, level, condition));
    if (!group && (!level || contains(ottl::levels_of(signal), *level))) mistake = group.error();
  }
  const auto is_valid = [](const Result<ottl::Group>& group) { return group.has_value(); };
  if (mistake && std::ranges::none_of(compiled->groups_, is_valid))
    return std::unexpected(*std::move(mistake));
  return compiled;
}

Result<> RouteCondition::check_signal(otlp::Signal signal) const {
  if (header_ || groups_[static_cast<size_t>(signal)]) return {};
  return std::unexpected(groups_[static_cast<size_t>(signal)].error());
}

Result<> RouteCondition::remove(Items items, const otlp::Batch& batch, EditedBatch& edited,
                                ottl::ErrorMode mode, ottl::Tally& tally) const {
  const auto verdict = [items](bool matches) {
    return matches == (items == Items::matching) ? ottl::Verdict::remove : ottl::Verdict::keep;
  };
  if (header_) {
    const ottl::Verdict of_all = verdict(header_->holds(batch.client.get()));
    if (of_all == ottl::Verdict::keep) return {};
    return edited.visit(ottl::Level::resource,
                        [of_all](ottl::Context&) -> Result<ottl::Verdict> { return of_all; });
  }
  const ottl::Group& group = *groups_[static_cast<size_t>(batch.signal)];
  const auto judge = [&](ottl::Context& context) -> Result<ottl::Verdict> {
    TRY(const bool matches, group.holds(context, mode, tally));
    return verdict(matches);
  };
  return edited.visit(group.level(), judge, ottl::Hollow::remove, group.used_fields());
}

}  // namespace alloy::otelcol::connector_routing

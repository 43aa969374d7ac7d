#include "components/otelcol/connector/spanmetrics/dimensions.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/text.h"
#include "signals/otlp/attributes_filler.h"
#include "signals/otlp/messages.h"
#include "text/patterns/value_glob.h"

namespace alloy::otelcol::spanmetrics {

Result<Dimensions> Dimensions::create(const std::vector<DimensionArguments>& arguments,
                                      std::vector<std::string> reserved) {
  Dimensions dimensions;
  std::vector<std::string> names = std::move(reserved);
  for (const DimensionArguments& each : arguments) {
    if (each.name.empty() && each.glob.empty()) {
      return fail("dimension entry must set one of `name` or `glob`");
    }
    if (!each.name.empty() && !each.glob.empty()) {
      return fail(
          fmt::format("dimension entry must set only one of `name` or `glob`, got both: name={} "
                      "glob={}",
                      quote(each.name), quote(each.glob)));
    }
    Dimension dimension{each, {}};
    if (each.glob.empty()) {
      if (std::ranges::find(names, each.name) != names.end()) {
        return fail(fmt::format("duplicate dimension name {}", quote(each.name)));
      }
      names.push_back(each.name);
    } else {
      if (each.default_value) {
        return fail(
            fmt::format("`default` is not supported on `glob` dimension {}", quote(each.glob)));
      }
      TRY(dimension.glob, SearchExpression::create(expression_of_glob(each.glob, '.')));
    }
    dimensions.dimensions_.push_back(std::move(dimension));
  }
  for (const Dimension& dimension : dimensions.dimensions_) {
    if (!dimension.glob) continue;
    const auto matches = [&](const std::string& name) { return dimension.glob->matches(name); };
    if (const auto found = std::ranges::find_if(names, matches); found != names.end()) {
      return fail(fmt::format("duplicate dimension name {} conflicting with glob {}", quote(*found),
                              quote(dimension.arguments.glob)));
    }
  }
  return dimensions;
}

void Dimensions::add_to(otlp::Attributes& attributes,
                        std::span<const otlp::Attributes* const> places, Scratch& scratch) const {
  otlp::AttributesFiller filler(attributes, scratch);
  for (const Dimension& dimension : dimensions_) {
    if (dimension.glob) {
      // The first list of attributes takes precedence, so it is written last.
      for (const otlp::Attributes* place : std::views::reverse(places)) {
        for (const otlp::KeyValue& pair : *place) {
          if (dimension.glob->matches(pair.key)) filler.set(pair.key, pair.value);
        }
      }
      continue;
    }
    const std::string& name = dimension.arguments.name;
    const otlp::AnyValue* found = nullptr;
    for (const otlp::Attributes* place : places) {
      if (found == nullptr) found = place->find(name);
    }
    if (found != nullptr) {
      filler.set(name, *found);
    } else if (dimension.arguments.default_value) {
      filler.set(name, otlp::AnyValue::text(*dimension.arguments.default_value));
    }
  }
}

void Dimensions::add_names_to(otlp::UsedFields& used) const {
  for (const Dimension& dimension : dimensions_) {
    if (!dimension.glob) used.add_attribute(&otlp::Span::attributes, dimension.arguments.name);
  }
}

void Dimensions::add_globs_to(std::vector<const SearchExpression*>& globs) const {
  for (const Dimension& dimension : dimensions_) {
    if (dimension.glob) globs.push_back(&*dimension.glob);
  }
}

otlp::Attributes joined(const otlp::Attributes& some, const Dimensions& more,
                        std::span<const otlp::Attributes* const> places, Scratch& scratch) {
  otlp::Attributes all;
  for (const otlp::KeyValue& pair : some) all.push_back(scratch, pair);
  more.add_to(all, places, scratch);
  return all;
}

otlp::Attributes picked(otlp::Attributes all, std::initializer_list<const Dimensions*> wanted,
                        Scratch& scratch) {
  const otlp::Attributes* only[] = {&all};
  otlp::AttributesFiller index(all, scratch);
  otlp::Attributes found;
  for (const Dimensions* dimensions : wanted)
    for (const otlp::KeyValue& pair : joined({}, *dimensions, only, scratch))
      if (index.find(pair.key) != nullptr) found.push_back(scratch, pair);
  return found;
}

}  // namespace alloy::otelcol::spanmetrics

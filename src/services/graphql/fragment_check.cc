#include "services/graphql/fragment_check.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

namespace alloy::graphql {
namespace {

class CycleSearch {
 public:
  CycleSearch(const Document& document, QueryErrors& errors)
      : document_(document), errors_(errors) {}

  void follow(const Fragment& fragment) {
    if (!visited_.insert(&fragment).second) return;
    open_.push_back(fragment.name);
    follow(fragment.selections);
    open_.pop_back();
  }

 private:
  void follow(const std::vector<Selection>& selections) {
    for (const Selection& selection : selections) {
      if (selection.kind != Selection::Kind::fragment_spread) {
        follow(selection.selections);
      } else if (const auto cycle = std::ranges::find(open_, selection.name);
                 cycle != open_.end()) {
        std::string via;
        for (auto name = cycle + 1; name != open_.end(); ++name)
          via += fmt::format("{}\"{}\"", via.empty() ? " via " : ", ", *name);
        errors_.add(selection.place, fmt::format("Cannot spread fragment \"{}\" within itself{}.",
                                                 selection.name, via));
      } else if (const Fragment* fragment = document_.find_fragment(selection.name)) {
        follow(*fragment);
      }
    }
  }

  const Document& document_;
  QueryErrors& errors_;
  std::set<const Fragment*> visited_;
  std::vector<std::string_view> open_;  // Names of the fragments that we are in.
};

// Measures the depth of selections. The fragments must have no cycles.
class DepthMeter {
 public:
  explicit DepthMeter(const Document& document) : document_(document) {}

  size_t depth_of(const std::vector<Selection>& selections) {
    size_t deepest = 0;
    for (const Selection& selection : selections) {
      const bool is_spread = selection.kind == Selection::Kind::fragment_spread;
      deepest = std::max(deepest,
                         is_spread ? depth_of(selection.name) : depth_of(selection.selections) + 1);
    }
    return deepest;
  }

 private:
  size_t depth_of(std::string_view name) {
    const Fragment* fragment = document_.find_fragment(name);
    if (fragment == nullptr) return 1;
    if (const auto known = known_.find(fragment); known != known_.end()) return known->second;
    return known_[fragment] = depth_of(fragment->selections) + 1;
  }

  const Document& document_;
  std::map<const Fragment*, size_t> known_;
};

}  // namespace

void check_fragments(const Document& document, QueryErrors& errors) {
  CycleSearch cycles(document, errors);
  for (const Fragment& fragment : document.fragments) cycles.follow(fragment);
  if (!errors.is_empty()) return;
  DepthMeter meter(document);
  const auto check = [&](const auto& part) {
    if (meter.depth_of(part.selections) > expanded_depth_max)
      errors.add(part.place, fmt::format("the query is nested more than {} levels deep once its "
                                         "fragments are in place",
                                         expanded_depth_max));
  };
  std::ranges::for_each(document.operations, check);
  if (errors.is_empty()) std::ranges::for_each(document.fragments, check);
}

}  // namespace alloy::graphql

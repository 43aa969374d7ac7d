#include "services/cost/readers.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "text/evaluation_budget.h"

namespace alloy::cost {
namespace {

// Returns a name of OTLP as Prometheus and Loki store it.
std::string stored_name(std::string_view name) {
  std::string stored(name.substr(name.starts_with(resource_prefix) ? resource_prefix.size() : 0));
  std::ranges::replace_if(stored, [](char c) { return !ascii::is_letter_or_digit(c); }, '_');
  return stored;
}

// Backends may join separators, and move the word "total" to the end.
std::string stem_of(std::string_view name) {
  const std::string stored = stored_name(name);
  std::string stem;
  for (const std::string_view word : split(stored, '_'))
    if (!word.empty() && word != "total") stem.append(word) += '_';
  return stem;
}

// Backends may add the unit and the type to the name.
bool reads_otlp_metric(const Use& use, std::string_view name) {
  const std::string stem = stem_of(name);
  for (const Matcher& matcher : use.matchers)
    if (matcher.label == metric_name_label && matcher.operation == LogSelector::Operation::equal)
      return stem_of(matcher.value).starts_with(stem) &&
             (!name.contains("total") || matcher.value.contains("total"));
  for (const std::string& base : {stored_name(name), std::string(trim(stem, "_"))})
    for (const char* unit : {"", "_seconds", "_milliseconds", "_nanoseconds", "_bytes", "_ratio"})
      for (const char* type : {"", "_total", "_bucket", "_sum", "_count"})
        if (use.accepts_name(base + unit + type)) return true;
  return use.accepts_name(name);
}

// Two selectors exclude each other if one demands a value that the other refuses.
enum class Overlap : uint8_t { unknown, same_value, none };
Overlap overlap_of(const Matchers& ours, const Matchers& theirs) {
  Overlap overlap = Overlap::unknown;
  const auto compare = [&](const Matcher& fixed, const Matcher& other) {
    if (fixed.operation != LogSelector::Operation::equal) return;
    if (!fixed.value.empty()) overlap = std::max(overlap, Overlap::same_value);
    if (!other.accepts(fixed.value)) overlap = Overlap::none;
  };
  for (const Matcher& own : ours) {
    if (own.label == metric_name_label || !has_time_for(theirs.size())) continue;
    for (const Matcher& other : theirs) {
      if (own.label != other.label) continue;
      compare(own, other);
      compare(other, own);
    }
  }
  return overlap;
}

// Returns the labels that alone keep a query's selector from matching the series.
std::vector<std::string> labels_that_exclude(const Matchers& series, const Use& use) {
  std::vector<std::string> labels;
  for (const Matcher& own : series) {
    if (overlap_of({own}, use.matchers) != Overlap::none) continue;
    const auto needs_label = [&](const Matcher& other) {
      return other.label == own.label && !other.accepts("");
    };
    if (std::ranges::any_of(use.matchers, needs_label)) return {};
    labels.push_back(own.label);
  }
  return labels;
}

// Tells whether the matcher accepts either all or none of the series in each sum of a query. The
// buckets of a histogram are read together, even if they are summed separately.
bool stays_whole(const Use& use, const Matcher& own) {
  if (own.label != metric_name_label && own.label != "le" && use.sum && use.sum->keeps(own.label))
    return true;
  return std::ranges::any_of(use.matchers, [&](const Matcher& other) {
    if (other.label != own.label) return false;
    if (other.operation == LogSelector::Operation::equal) return own.accepts(other.value);
    return other.operation == own.operation && other.value == own.value;
  });
}

// These labels say where a stream comes from. Any other may be taken from its lines, as a level is,
// and get a value tomorrow that an alert waits for.
bool names_origin(std::string_view label) {
  constexpr std::string_view places[] = {"cluster",   "container", "env",       "environment",
                                         "filename",  "host",      "hostname",  "instance",
                                         "namespace", "node",      "node_name", "pod",
                                         "region",    "service",   "unit",      "zone"};
  return label.starts_with("k8s_") || contains(places, label) || contains(stream_services, label);
}

// Charges the memory budget, since each of many remedies keeps its own lists of readers.
bool has_room_for_reader() {
  EvaluationBudget* const budget = ThreadBudget::current();
  return budget == nullptr || budget->take_bytes(128);
}

}  // namespace

Readers::Readers(const Usage& usage, Signal signal) : usage_(usage), signal_(signal) {
  for (const Use& use : usage.uses) {
    if (usage.may_read(use, signal) && !use.has_name && has_room_for_reader())
      nameless_.push_back(&use);
  }
}

// Some labels are unknown: the backend chooses those of OTLP data, and overflow sums have lost
// theirs.
void Readers::add_labels(std::span<const Label> labels) {
  if (nameless_.empty()) return;
  const bool is_otlp = value_of(labels, family_label) == otlp_family;
  const bool is_complete = !is_otlp && value_of(labels, overflow_label).empty();
  const auto may_accept = [&](const Matcher& matcher) {
    if (signal_ == Signal::logs && !names_origin(matcher.label)) return true;
    const bool is_service = matcher.label == "service_name" && signal_ == Signal::logs;
    const std::string_view value =
        value_of(labels, is_service && is_otlp ? otlp_service_label : matcher.label);
    if (matcher.accepts(value)) return true;
    if (!value.empty()) return false;
    // Loki takes a missing service from a label that its own configuration chooses.
    const auto is_source = [&](const Label& label) {
      return !is_about_sending(label.name) && matcher.accepts(label.value);
    };
    return !is_complete || (is_service && (matcher.accepts("unknown_service") ||
                                           std::ranges::any_of(labels, is_source)));
  };
  std::erase_if(nameless_, [&](const Use* use) {
    if (!has_time_for(use->matchers.size()) || !std::ranges::all_of(use->matchers, may_accept))
      return false;
    found_.insert(use);
    return true;
  });
}

// Alerts often wait for series that don't exist yet, so this compares the selectors themselves.
void Readers::add_branch(const Branch& branch) {
  for (const Use* use : nameless_) {
    const auto reads = [&](std::string_view name) { return use->accepts_name(name); };
    if (overlap_of(branch.matchers, use->matchers) == Overlap::same_value &&
        (signal_ == Signal::logs || std::ranges::any_of(branch.metrics, reads)))
      found_.insert(use);
  }
  if (signal_ != Signal::metrics) return;
  has_totals_ |= branch.family != otlp_family;
  const Use own{.matchers = branch.matchers};
  const bool has_own_name = std::ranges::any_of(own.matchers, [](const Matcher& each) {
    return each.label == metric_name_label && !each.accepts("");
  });
  for (const Use& use : usage_.uses) {
    if (!has_time_for(branch.metrics.size())) return;
    if (!use.has_name) continue;
    const Overlap overlap = overlap_of(branch.matchers, use.matchers);
    const auto reads = [&](std::string_view name) {
      return branch.family == otlp_family ? reads_otlp_metric(use, name) : use.accepts_name(name);
    };
    const auto names_unsent = [&](const Matcher& each) {
      return (has_own_name || overlap == Overlap::same_value) && each.label == metric_name_label &&
             each.operation == LogSelector::Operation::equal && each.value != "up" &&
             own.accepts_name(each.value);
    };
    // Backends create target_info for each resource that has any other metric.
    const bool reads_resource =
        branch.family == otlp_family && !has_own_name && use.accepts_name("target_info");
    const bool reads_metric = reads_resource || std::ranges::any_of(branch.metrics, reads) ||
                              std::ranges::any_of(use.matchers, names_unsent);
    if (!reads_metric || !has_room_for_reader()) continue;
    if (overlap != Overlap::none)
      found_.insert(&use);
    else if (auto labels = labels_that_exclude(branch.matchers, use); !labels.empty())
      excluding_.push_back({&use, std::move(labels)});
  }
  for (const Use* use : found_) {
    const auto is_whole = [&](const Matcher& each) { return stays_whole(*use, each); };
    if (has_time_for(own.matchers.size() * use->matchers.size()) &&
        !std::ranges::all_of(own.matchers, is_whole) && has_room_for_reader())
      split_.insert(use);
  }
}

bool Readers::is_uneven(const Use& use) const {
  const auto others = std::ranges::equal_range(usage_.uses, use.group, {}, &Use::group);
  if (use.has_offset) return false;
  // A quantile is only wrong if some of its own buckets lag behind the others.
  if (use.takes_rate && !use.feels_lag) return split_.contains(&use);
  return (use.takes_rate || use.reads_values) && std::ranges::any_of(others, [&](const Use& other) {
           return &other != &use &&
                  (other.has_offset || !found_.contains(&other) || split_.contains(&other));
         });
}

std::optional<std::string> Readers::objection(const Use& use, std::string_view label) const {
  const std::string& text = usage_.queries[use.query].text;
  if (!has_time_for(text.size() / 16)) return "wasn't checked in time";
  const std::string stored = stored_name(label);
  if (signal_ == Signal::metrics) {
    if (auto why = use.objection(text.contains(label) ? label : stored)) return why;
    if (!has_totals_) return std::nullopt;
    if (auto why = use.objection_to_totals()) return why;
    if (!is_uneven(use)) return std::nullopt;
    return "combines a sum, which will lag, with series that won't: add up all of them in one "
           "rule, or give all offset 3m";
  }
  if (text.contains(stored) || text.contains(label)) return "mentions " + quote_abridged(label);
  if (!usage_.queries[use.query].needs_single_streams) return std::nullopt;
  return "needs the single series, which " + quote_abridged(label) + " may tell apart";
}

bool Readers::can_spare(std::string_view label) const {
  const auto needs_it = [&](const Excluding& each) { return contains(each.labels, label); };
  return std::ranges::none_of(excluding_, needs_it) &&
         std::ranges::none_of(found_,
                              [&](const Use* use) { return objection(*use, label).has_value(); });
}

std::map<size_t, std::string> Readers::broken_by_drop() const {
  std::map<size_t, std::string> broken;
  for (const Use* use : found_) broken.emplace(use->query, "reads it");
  return with_dependents(std::move(broken));
}

std::map<size_t, std::string> Readers::broken_without(const Names& removed) const {
  std::map<size_t, std::string> broken;
  for (const Use* use : found_) {
    for (const std::string_view label : removed) {
      if (broken.contains(use->query)) break;
      if (auto why = objection(*use, label)) broken.emplace(use->query, *std::move(why));
    }
  }
  if (has_totals_) add_uneven_through_records(broken);
  for (const auto& [use, labels] : excluding_) {
    const auto misses_sum = [&](const Matcher& each) {
      return contains(removed, std::string_view(each.label)) && !each.accepts("");
    };
    if (std::ranges::none_of(use->matchers, misses_sum) &&
        std::ranges::all_of(labels, [&](std::string_view name) { return contains(removed, name); }))
      broken.emplace(
          use->query,
          fmt::format("leaves these series out by the label {}, and would read their sum",
                      quote_abridged(labels.front())));
  }
  return with_dependents(std::move(broken));
}

// Returns these selectors, plus all that inherit their delay through recording rules.
std::set<const Use*> Readers::with_later_readers(std::set<const Use*> uses) const {
  std::vector<const Use*> open(uses.begin(), uses.end());
  while (!open.empty() && has_time_for(1)) {
    const Use& read = *open.back();
    open.pop_back();
    const Query& source = usage_.queries[read.query];
    if (source.kind != recording_rule || read.has_offset || !(read.reads_values || read.feels_lag))
      continue;
    for (const Use& use : usage_.uses)
      if (use.has_name && use.accepts_name(source.name) && has_room_for_reader() &&
          uses.insert(&use).second)
        open.push_back(&use);
  }
  return uses;
}

void Readers::add_uneven_through_records(std::map<size_t, std::string>& broken) const {
  const std::set<const Use*> lagging = with_later_readers(found_);
  const std::set<const Use*> split = with_later_readers(split_);
  for (const Use* use : lagging) {
    const auto others = std::ranges::equal_range(usage_.uses, use->group, {}, &Use::group);
    const auto is_punctual = [&](const Use& other) {
      return &other != use && (!lagging.contains(&other) || split.contains(&other));
    };
    if (!found_.contains(use) && !use->has_offset && use->reads_values &&
        has_time_for(others.size()) && std::ranges::any_of(others, is_punctual))
      broken.emplace(use->query, "combines a recorded sum, which will lag, with series that won't");
  }
}

std::map<size_t, std::string> Readers::with_dependents(std::map<size_t, std::string> broken) const {
  std::vector<size_t> open;
  open.reserve(broken.size());
  for (const auto& [query, why] : broken) open.push_back(query);
  while (!open.empty() && has_time_for(usage_.uses.size())) {
    const Query& source = usage_.queries[open.back()];
    open.pop_back();
    if (source.kind != recording_rule) continue;
    for (const Use& use : usage_.uses) {
      if (!use.has_name || !use.accepts_name(source.name) || broken.contains(use.query) ||
          !has_room_for_reader())
        continue;
      broken.emplace(use.query, fmt::format("reads {}, whose rule breaks", source.name));
      open.push_back(use.query);
    }
  }
  return broken;
}

}  // namespace alloy::cost

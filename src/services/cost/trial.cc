#include "services/cost/trial.h"

#include <algorithm>
#include <unordered_set>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "component/named_components.h"
#include "services/cost/readers.h"

namespace alloy::cost {
namespace {

// The default interval of prometheus.aggregate.
constexpr double result_interval_seconds = 60;
constexpr size_t candidates_max = 200;

// Evaluates one remedy against all the data that it may match. The tables own the texts.
class Trial {
 public:
  Trial(Remedy remedy, const Usage& usage)
      : saving_{std::move(remedy)}, usage_(usage), readers_(usage, saving_.remedy.signal) {}

  void add_item(std::span<const Label> labels, const Amount& amount);
  void add_attribute(std::span<const Label> labels, const Amount& amount);
  Result<Saving> finish();
  // After finish(), this returns the labels that tell series apart, but that no query needs.
  std::vector<std::string> spare_labels() const;

 private:
  struct TriedBranch : Branch {
    using Branch::Branch;
    Result<SeriesSelector> rule = SeriesSelector::parse(selector_text(matchers));
    bool spares_up = false;
  };

  TriedBranch& branch_of(std::span<const Label> labels);
  bool takes(TriedBranch& branch, std::span<const Label> labels) const;
  void add_result(const Branch& branch, std::span<const Label> labels, const Amount& amount);

  Saving saving_;
  const Usage& usage_;
  Readers readers_;
  std::map<std::pair<std::string_view, size_t>, TriedBranch> branches_;
  std::unordered_set<uint64_t> results_;
  // Maps each label to its only value, or to an empty text once it has had two values.
  std::unordered_map<std::string_view, std::string_view> values_;
  std::vector<Label> last_labels_;
  const Branch* last_branch_ = nullptr;
};

Trial::TriedBranch& Trial::branch_of(std::span<const Label> labels) {
  const bool has_service = contains(saving_.remedy.matchers, service_label, &Matcher::label);
  const std::pair key(value_of(labels, family_label),
                      has_service ? service_sources(labels).size() : 0);
  return branches_.try_emplace(key, saving_.remedy, labels).first->second;
}

// Like an aggregation, a drop rule only affects the metric `up` if it names it.
bool Trial::takes(TriedBranch& branch, std::span<const Label> labels) const {
  if (branch.family != "prometheus") return true;
  const bool is_up = value_of(labels, metric_name_label) == "up";
  if (!saving_.remedy.grouping && !is_up) return true;
  const bool is_taken = branch.rule && branch.rule->aggregates(labels);
  branch.spares_up |= is_up && !is_taken;
  return is_taken;
}

void Trial::add_item(std::span<const Label> labels, const Amount& amount) {
  const Remedy& remedy = saving_.remedy;
  if (is_idle(amount) || !accepts_all(remedy.matchers, labels)) return;
  saving_.before += amount;
  TriedBranch& branch = branch_of(labels);
  const bool is_taken = takes(branch, labels);
  if (!is_taken || (remedy.grouping && remedy.signal != Signal::metrics)) saving_.after += amount;
  if (!is_taken) return;
  readers_.add_labels(labels);
  if (remedy.signal != Signal::metrics) return;
  if (std::exchange(last_branch_, &branch) != &branch) last_labels_.clear();
  last_labels_.resize(labels.size());
  for (size_t i = 0; i < labels.size(); ++i) {
    const auto& [name, value] = labels[i];
    // Consecutive series share most labels, so repeated ones are skipped.
    if (std::exchange(last_labels_[i], labels[i]).value.data() == value.data() ||
        is_about_sending(name))
      continue;
    if (name == metric_name_label) branch.metrics.insert(value);
    branch.labels.insert(name);
    std::string_view& known = values_.try_emplace(name, value).first->second;
    if (known != value) known = {};
  }
  if (remedy.grouping) add_result(branch, labels, amount);
}

void Trial::add_result(const Branch& branch, std::span<const Label> labels, const Amount& amount) {
  const bool is_otlp = branch.family == otlp_family;
  uint64_t hash = 0;
  // The constants approximate the encoded size of a sample and the overhead of a label.
  double whole = is_otlp ? 29 : 21;
  double removed = 0;
  for (const Label& label : labels) {
    const bool is_ours = is_about_sending(label.name);
    const bool is_kept = is_ours || saving_.remedy.grouping->keeps(label.name);
    if (is_kept) hash += hash_of(label);
    if (is_ours ||
        (is_otlp && (label.name.starts_with(resource_prefix) || label.name.starts_with("__"))))
      continue;
    const auto bytes = static_cast<double>(6 + label.name.size() + label.value.size());
    whole += bytes;
    if (!is_kept) removed += bytes;
  }
  if (amount.series == 0 || !results_.insert(hash).second) return;
  const double rate = is_otlp
                          ? amount.bytes_per_second
                          : amount.bytes / std::max(amount.items, 1.0) / result_interval_seconds;
  saving_.after += {.series = 1, .bytes_per_second = rate * (1 - removed / whole)};
}

void Trial::add_attribute(std::span<const Label> labels, const Amount& amount) {
  const Remedy& remedy = saving_.remedy;
  if (!remedy.grouping || !accepts_all(remedy.matchers, labels) ||
      remedy.grouping->keeps(value_of(labels, attribute_label)))
    return;
  branch_of(labels).labels.insert(value_of(labels, attribute_label));
  saving_.after.bytes_per_second =
      std::max(saving_.after.bytes_per_second - amount.bytes_per_second, 0.0);
}

Result<Saving> Trial::finish() {
  const Remedy& remedy = saving_.remedy;
  const bool is_metrics = remedy.signal == Signal::metrics;
  const auto has_nothing = [](const auto& each) { return each.second.labels.empty(); };
  if (remedy.grouping && !std::ranges::all_of(branches_, has_nothing))
    std::erase_if(branches_, has_nothing);
  const Label family{family_label, usual_families[static_cast<size_t>(remedy.signal)]};
  if (branches_.empty()) branch_of({&family, 1});
  std::string head;
  for (const Matcher& matcher : remedy.matchers)
    if (is_about_sending(matcher.label) && matcher.label != family_label)
      head += fmt::format(
          "// This takes all data that passes, not only that for {}.\n"
          "// If a label decides where data goes, select by that label too.\n",
          selector_text({matcher}));
  for (auto& [key, branch] : branches_) {
    if (branch.matchers.empty() && (is_metrics || !remedy.grouping))
      return fail("match needs a label of the data, since rules don't see where it goes");
    if (branch.family == "prometheus" && remedy.grouping && !branch.rule)
      return fail(fmt::format("{} can't select by this: {}", named::aggregator,
                              branch.rule.error().message()));
    if (branch.spares_up && !remedy.grouping)
      branch.matchers.push_back(
          {std::string(metric_name_label), LogSelector::Operation::not_equal, "up", {}});
    TRY(const std::string text, text_of(remedy, branch, usage_));
    saving_.text += (saving_.text.empty() ? head : "\n") + text;
    readers_.add_branch(branch);
    for (const std::string_view label : branch.labels)
      if (remedy.grouping && !remedy.grouping->keeps(label)) saving_.removed.insert(label);
  }
  Names removed = saving_.removed;
  if (remedy.grouping && remedy.grouping->without)
    removed.insert(remedy.grouping->without->begin(), remedy.grouping->without->end());
  saving_.breaks = remedy.grouping ? readers_.broken_without(removed) : readers_.broken_by_drop();
  return saving_;
}

std::vector<std::string> Trial::spare_labels() const {
  std::vector<std::string> spare;
  // OTTL only sums within one request, which is only safe for deltas, so OTLP has no spare labels.
  for (const auto& [key, branch] : branches_)
    if (branch.family == otlp_family) return spare;
  for (const auto& [name, value] : values_) {
    const bool must_stay = name == "job" || name == "le" || name.ends_with("replica") ||
                           name.starts_with("__") || name.starts_with(resource_prefix);
    if (value.empty() && !must_stay && spare.size() < names_max && readers_.can_spare(name))
      spare.emplace_back(name);
  }
  std::ranges::sort(spare);
  return spare;
}

// Each what-if estimate concerns one value of a label, so one scan of the data serves all.
using Trials = std::map<std::string_view, Trial>;

void run_trials(const Counted& counted, std::string_view label, Trials& trials) {
  if (trials.empty()) return;
  counted.items.visit(counted.times, [&](std::span<const Label> labels, const Amount& amount) {
    if (label == attribute_label) {
      for (auto& [key, trial] : trials) trial.add_item(labels, amount);
    } else if (const auto found = trials.find(value_in(labels, label)); found != trials.end()) {
      found->second.add_item(labels, amount);
    }
    return has_time_for(labels.size());
  });
  if (label != attribute_label) return;
  counted.attributes.visit(counted.times, [&](std::span<const Label> labels, const Amount& amount) {
    const auto found = trials.find(value_of(labels, label));
    if (found != trials.end()) found->second.add_attribute(labels, amount);
    return has_time_for(labels.size());
  });
}

Trials trials_of_largest(const Counted& counted, const Matchers& matchers, std::string_view label,
                         const Usage& usage) {
  Rows rows = rows_of(counted, matchers, label);
  sort_rows(rows.list, counted.signal == Signal::metrics ? Order::series : Order::bytes);
  Trials trials;
  for (const Row& row : rows.list) {
    if (trials.size() == candidates_max) break;
    if (row.name.empty() || (counted.signal == Signal::metrics && row.name == "up") ||
        row.name == otlp_service_label)
      continue;
    Remedy remedy{counted.signal, matchers};
    const std::string value(row.name);
    if (label == attribute_label) {
      remedy.grouping = {.by = {}, .without = std::vector{value}};
    } else {
      std::erase_if(remedy.matchers, [&](const Matcher& each) { return each.label == label; });
      remedy.matchers.push_back({std::string(label), LogSelector::Operation::equal, value, {}});
    }
    trials.try_emplace(row.name, std::move(remedy), usage);
  }
  run_trials(counted, label, trials);
  return trials;
}

}  // namespace

Result<Saving> try_remedy(const Counted& counted, Remedy remedy, const Usage& usage,
                          NeededLabels& needed) {
  Trial trial(std::move(remedy), usage);
  const auto show = [&](const Table& table, auto add) {
    table.visit(counted.times, [&](std::span<const Label> labels, const Amount& amount) {
      (trial.*add)(labels, amount);
      return has_time_for(labels.size());
    });
  };
  show(counted.items, &Trial::add_item);
  show(counted.attributes, &Trial::add_attribute);
  TRY(Saving saving, trial.finish());
  // A label that chooses the tenant is often dropped before the data is counted.
  Names removed = saving.removed;
  for (const std::string& label : needed.named())
    if (saving.remedy.grouping && !saving.remedy.grouping->keeps(label)) removed.insert(label);
  for (const std::string_view label : removed) {
    if (const std::string_view component = needed.by_whom(label); !component.empty())
      saving.text.insert(
          0, fmt::format("// Keep {}, unless this comes behind {}, which names it.\n", quote(label),
                         component));
  }
  return saving;
}

std::vector<Saving> rank_savings(const Counted& counted, const Matchers& matchers,
                                 const Usage& usage, NeededLabels& needed) {
  const bool is_metrics = counted.signal == Signal::metrics;
  const std::string_view label =
      is_metrics || counted.signal == Signal::traces ? metric_name_label : service_label;
  std::vector<Saving> savings;
  const auto is_needed = [&](std::string_view name) { return !needed.by_whom(name).empty(); };
  Trials gentler =
      is_metrics ? Trials() : trials_of_largest(counted, matchers, attribute_label, usage);
  std::erase_if(gentler, [&](const auto& trial) { return is_needed(trial.first); });
  for (auto& [name, trial] : trials_of_largest(counted, matchers, label, usage)) {
    auto drop = trial.finish();
    if (!drop) continue;
    auto spare = drop->breaks.empty() ? std::vector<std::string>() : trial.spare_labels();
    std::erase_if(spare, is_needed);
    if (!spare.empty())
      gentler.try_emplace(name, Remedy{counted.signal, drop->remedy.matchers, Grouping{{}, spare}},
                          usage);
    savings.push_back(*std::move(drop));
  }
  if (is_metrics) run_trials(counted, label, gentler);
  const auto gain = [is_metrics](const Saving& saving) {
    return is_metrics ? static_cast<double>(saving.before.series - saving.after.series)
                      : saving.before.bytes_per_second - saving.after.bytes_per_second;
  };
  for (auto& [name, trial] : gentler)
    if (auto saving = trial.finish(); saving && gain(*saving) > 0)
      savings.push_back(*std::move(saving));
  std::ranges::sort(savings, {}, [&](const Saving& saving) {
    return std::tuple(!saving.breaks.empty(), -gain(saving), std::string_view(saving.text));
  });
  return savings;
}

}  // namespace alloy::cost

#include "components/prometheus/aggregate/cluster/other_rules.h"

#include <algorithm>
#include <ranges>

#include "base/memory/memory_share.h"
#include "base/protobuf.h"
#include "components/prometheus/aggregate/progress.h"
#include "text/evaluation_budget.h"

namespace alloy::prometheus::aggregate {
namespace {

constexpr size_t other_rule_sets_max = 8;
constexpr uint64_t rule_set_steps_max = 5'000'000;
constexpr uint64_t rule_set_bytes_max = 64 << 20;
constexpr uint64_t rule_set_bytes_min = 16 << 20;
// A member may not have loaded all its modules yet, so it is asked a few times.
constexpr int ways_queries_max = 10;
constexpr int64_t ways_query_interval_ms = 2000;

// Announcements of present and departed members both have the rules in field 1 and a time in 2.
enum class Announced : uint8_t { rules = 1, time, gone, have_sent_raw };
enum class Written : uint8_t { match = 1, by, label, type, output, quantile, prefix, keep_input };

std::string encode_rules(std::span<const RuleArguments> rules) {
  ProtobufWriter all;
  for (const RuleArguments& rule : rules) {
    using enum Written;
    ProtobufWriter out;
    out.text(std::to_underlying(match), rule.match);
    out.number(std::to_underlying(by), rule.by.has_value());
    for (const std::string& name : rule.by ? *rule.by : *rule.without)
      out.text(std::to_underlying(label), name);
    out.text(std::to_underlying(type), rule.type);
    for (const std::string& name : rule.outputs) out.text(std::to_underlying(output), name);
    for (const double rank : rule.quantiles) out.real(std::to_underlying(quantile), rank);
    out.text(std::to_underlying(prefix), rule.prefix);
    out.number(std::to_underlying(keep_input), rule.keep_input);
    all.message(1, out);
  }
  return all.bytes();
}

Result<std::vector<RulePointer>> decode_rules(std::string_view encoded) {
  const uint64_t share = bytes_of_share({.parts = 16, .bytes_max = rule_set_bytes_max});
  EvaluationBudget budget(
      {.steps = rule_set_steps_max, .bytes = std::max(share, rule_set_bytes_min)});
  const ThreadBudget charged(&budget);
  std::vector<RulePointer> rules;
  ProtobufReader all(encoded);
  while (all.next() && budget.take_bytes(sizeof(Rule))) {
    RuleArguments arguments{.outputs = {}};
    std::vector<std::string> labels;
    bool is_by = false;
    ProtobufReader in(all.bytes());
    while (in.next()) {
      const auto is = [&](Written field) { return in.field() == std::to_underlying(field); };
      if (is(Written::match)) arguments.match = in.bytes();
      if (is(Written::by)) is_by = true;
      if (is(Written::label)) labels.emplace_back(in.bytes());
      if (is(Written::type)) arguments.type = in.bytes();
      if (is(Written::output)) arguments.outputs.emplace_back(in.bytes());
      if (is(Written::quantile)) arguments.quantiles.push_back(in.floating());
      if (is(Written::prefix)) arguments.prefix = in.bytes();
      if (is(Written::keep_input)) arguments.keep_input = true;
    }
    if (in.is_broken()) all.fail();
    (is_by ? arguments.by : arguments.without) = std::move(labels);
    TRY(Rule rule, Rule::create(arguments));
    rules.push_back(std::make_shared<const Rule>(std::move(rule)));
  }
  if (budget.is_spent()) return fail(budget.refusal());
  if (all.is_broken()) return fail("the rules are malformed");
  return rules;
}

// The fields are views into the message.
struct Announcement {
  explicit Announcement(std::string_view message) {
    for (ProtobufReader in(message); in.next();) {
      const auto is = [&](Announced field) { return in.field() == std::to_underlying(field); };
      if (is(Announced::rules)) rules = in.bytes();
      if (is(Announced::time))
        time_ms = static_cast<int64_t>(std::min<uint64_t>(in.number(), time_max_ms));
      if (is(Announced::gone)) gone.push_back(in.bytes());
      if (is(Announced::have_sent_raw)) have_sent_raw = true;
    }
  }
  static ProtobufWriter begin(std::string_view rules, int64_t time_ms) {
    ProtobufWriter out;
    out.text(std::to_underlying(Announced::rules), rules);
    out.number(std::to_underlying(Announced::time), static_cast<uint64_t>(time_ms));
    return out;
  }

  std::string_view rules;
  int64_t time_ms = 0;
  std::vector<std::string_view> gone;
  bool have_sent_raw = false;
};

}  // namespace

void OtherRules::set_own(std::span<const RuleArguments> rules, int64_t now_ms) {
  std::string encoded = encode_rules(rules);
  if (since_ms_ != 0 && encoded == own_) return;
  own_ = std::move(encoded);
  since_ms_ = now_ms;
  known_.clear();
  members_.clear();
}

auto OtherRules::follow(const MemberDescriptions& members, int64_t now_ms) -> std::vector<Query> {
  if (const auto names = std::views::keys(members); !std::ranges::equal(names, names_)) {
    names_.assign(names.begin(), names.end());
    names_changed_ms_ = now_ms;
  }
  std::erase_if(members_, [&](const auto& entry) { return !members.contains(entry.first); });
  for (auto& [rules, known] : known_) known.is_present = false;
  std::vector<Query> queries;
  for (const auto& [name, description] : members) {
    if (!description) continue;
    Member& member = members_[name];
    if (!read(*description, member, now_ms) || now_ms < member.next_query_ms ||
        member.queries == ways_queries_max)
      continue;
    ++member.queries;
    member.next_query_ms = now_ms + ways_query_interval_ms;
    queries.push_back({name});
  }
  // A member that started after our rules did is removing them; most series were never sent raw.
  for (Query& query : queries)
    query.since_ms = members_[query.member].rules == own_ ? INT64_MAX : since_ms_;
  std::erase_if(known_,
                [&](const auto& entry) { return now_ms - entry.second.seen_ms > lookback_ms; });
  return queries;
}

bool OtherRules::read(std::string_view description, Member& member, int64_t now_ms) {
  const Announcement announced(description);
  if (member.rules != announced.rules) member = {.rules = std::string(announced.rules)};
  bool is_open = false;
  if (announced.rules == own_) {
    if (announced.time_ms != 0) since_ms_ = std::min(since_ms_, announced.time_ms);
  } else if (Known* const known = note(announced.rules, now_ms)) {
    known->is_present = true;
    known->have_sent_raw = known->have_sent_raw || member.has_same_ways;
    is_open = !known->have_sent_raw;
  }
  for (const std::string_view message : announced.gone) {
    const Announcement gone(message);
    Known* const known = now_ms - gone.time_ms <= lookback_ms
                             ? note(gone.rules, std::min(gone.time_ms, now_ms))
                             : nullptr;
    if (known == nullptr || !gone.have_sent_raw || announced.rules != own_) continue;
    known->have_sent_raw = known->have_sent_raw || member.has_same_ways;
    is_open = is_open || !known->have_sent_raw;
  }
  return is_open && !own_.empty();
}

OtherRules::Known* OtherRules::note(std::string_view rules, int64_t seen_ms) {
  if (rules == own_) return nullptr;
  auto found = known_.find(rules);
  if (found == known_.end()) {
    if (known_.size() == other_rule_sets_max) return nullptr;
    auto decoded = decode_rules(rules);
    if (!decoded) refusal_ = decoded.error().message();
    found =
        known_.emplace(rules, Known{decoded.value_or(std::vector<RulePointer>()), !decoded}).first;
  }
  found->second.seen_ms = std::max(found->second.seen_ms, seen_ms);
  return found->second.is_refused ? nullptr : &found->second;
}

void OtherRules::confirm_ways(const std::string& member) {
  if (const auto found = members_.find(member); found != members_.end())
    found->second.has_same_ways = true;
}

// Targets only move when cluster members change. Later targets were never sent unaggregated.
std::vector<MemberRules> OtherRules::list(int64_t now_ms) const {
  std::vector<MemberRules> all;
  const bool has_changed = now_ms - names_changed_ms_ <= lookback_ms;
  for (const auto& [encoded, known] : known_)
    if (!known.is_refused) all.push_back({known.rules, known.have_sent_raw && has_changed});
  return all;
}

std::string OtherRules::describe() const {
  ProtobufWriter out = Announcement::begin(own_, since_ms_);
  for (const auto& [rules, known] : known_) {
    if (known.is_present || known.is_refused) continue;
    ProtobufWriter gone = Announcement::begin(rules, known.seen_ms);
    gone.number(std::to_underlying(Announced::have_sent_raw), known.have_sent_raw);
    out.message(std::to_underlying(Announced::gone), gone);
  }
  return out.bytes();
}

}  // namespace alloy::prometheus::aggregate

#include "cluster/coordinator.h"

#include <algorithm>

#include "cluster/limits.h"
#include "cluster/placement.h"

namespace alloy::cluster {
namespace {

constexpr Duration report_interval_min = 3s;
constexpr Duration report_interval_per_node = 20ms;
// A load report is outdated after this many report intervals.
constexpr int report_lifetime = 3;
// Plans are made without a node that hasn't answered for this long.
constexpr Duration first_report_timeout = 10s;
// Loads are balanced after this long even if some reports aren't usable.
constexpr Duration round_timeout = 1min;
// In a calm cluster, an overload must last this long to count, unless it reaches urgent_level.
constexpr Duration overload_timeout = 1min;
constexpr double urgent_level = 1.5;
// The interval of plans that move nothing and only update the loads.
constexpr Duration refresh_interval = 1min;
constexpr Duration letter_retry_pause = 300ms;
constexpr Duration query_pause = 2s;
constexpr int postponements_max = 2;
// A large change for many nodes goes out little by little, and gets more time for that.
constexpr size_t bytes_under_way_max = 16 << 20;
constexpr size_t sent_bytes_per_second = 30 << 20;
constexpr Duration sending_time_max = 50s;

}  // namespace

Duration report_interval(size_t nodes) {
  return std::max(report_interval_min, report_interval_per_node * static_cast<int64_t>(nodes));
}

Coordinator::Coordinator(Options options, const Clock& clock, PlanSchedule& schedule)
    : options_(std::move(options)),
      clock_(clock),
      schedule_(schedule),
      random_(options_.seed),
      last_round_(clock.steady()),
      last_plan_(clock.steady()) {}

void Coordinator::set_roster(Roster roster) {
  if (roster.participants != roster_.participants) is_calm_ = false;
  roster_ = std::move(roster);
  auto before = std::exchange(contacts_, {});
  for (const std::string& name : roster_.peers) {
    if (auto known = before.extract(name))
      contacts_.insert(std::move(known));
    else
      contacts_.emplace(name, Contact{.heard = clock_.steady()});
  }
}

void Coordinator::on_report(std::string_view node, LoadReport report) {
  const auto found = contacts_.find(node);
  if (found == contacts_.end()) return;
  Contact& contact = found->second;
  contact.heard = clock_.steady();
  contact.plan = report.latest_plan;
  if (!contact.report) contact.quiet_until = {};
  contact.report = std::move(report);
}

std::vector<Coordinator::Letter> Coordinator::tick() {
  schedule_.advance(clock_.wall());
  if (schedule_.next) {
    postpone_if_unconfirmed();
  } else if (auto with_members = plan_for_members()) {
    is_calm_ = false;
    publish(*std::move(with_members));
  } else if (auto with_loads = plan_for_loads()) {
    publish(*std::move(with_loads));
  }
  return write_letters();
}

// Returns a plan if there are new nodes, or if the cluster must switch to or from the plain ring.
std::optional<Plan> Coordinator::plan_for_members() const {
  const Plan& current = *schedule_.current;
  std::string ring_node = roster_.ring_node;
  std::map<std::string, NodeProfile> news;
  for (const auto& [name, contact] : contacts_) {
    const auto member = current.members.find(name);
    const bool is_member = member != current.members.end();
    if (contact.report) {
      if (!is_member || member->second.profile != contact.report->profile)
        news[name] = contact.report->profile;
      continue;
    }
    // A node that hasn't answered yet may share work by the hash ring rather than by load.
    if (roster_.ring_node.empty() && clock_.steady() < contact.heard + first_report_timeout)
      return std::nullopt;
    if (ring_node.empty() && name == current.ring_node) ring_node = name;
  }
  if (news.empty() && ring_node == current.ring_node && options_.zone_label == current.zone_label)
    return std::nullopt;
  Plan plan{.ring_node = ring_node,
            .zone_label = options_.zone_label,
            .members = current.members,
            .pins = current.pins,
            .largest = current.largest};
  for (const auto& [name, profile] : news) plan.members[name].profile = profile;
  // Departed nodes usually stay in the plan until the next balancing, as their load still counts.
  if (!ring_node.empty() || plan.members.size() > plan_members_max)
    std::erase_if(plan.members,
                  [this](const auto& member) { return !contacts_.contains(member.first); });
  return plan;
}

Balance::Reports Coordinator::usable_reports() const {
  const SteadyTime now = clock_.steady();
  const bool may_wait = now < last_round_ + round_timeout;
  const uint64_t participants = hash_of_participants(roster_.participants);
  const Duration lifetime = report_lifetime * report_interval(contacts_.size());
  Balance::Reports reports;
  for (const auto& [name, contact] : contacts_) {
    if (!std::ranges::binary_search(roster_.participants, name)) continue;
    const auto& report = contact.report;
    const bool is_usable = report && report->plan == schedule_.current->id && report->is_settled &&
                           now < contact.heard + lifetime &&
                           schedule_.current->members.contains(name) &&
                           (report->participants == participants || !may_wait);
    if (!is_usable && may_wait) return {};
    reports.emplace(name, is_usable ? &*report : nullptr);
  }
  return reports;
}

std::set<std::string> Coordinator::find_overloaded(const Balance& balance) {
  const SteadyTime now = clock_.steady();
  std::set<std::string> overloaded;
  for (const auto& [name, level] : balance.levels()) {
    std::optional<SteadyTime>& since = contacts_.at(name).overloaded_since;
    if (level <= overload_level) {
      since.reset();
      continue;
    }
    if (!since) since = now;
    if (!is_calm_ || level > urgent_level || now >= *since + overload_timeout)
      overloaded.insert(name);
  }
  return overloaded;
}

std::optional<Plan> Coordinator::plan_for_loads() {
  const Plan& current = *schedule_.current;
  const SteadyTime now = clock_.steady();
  if (current.id == 0 || !current.ring_node.empty() ||
      now < last_round_ + report_interval(contacts_.size()))
    return std::nullopt;
  const Balance::Reports reports = usable_reports();
  if (std::ranges::none_of(reports, [](const auto& entry) { return entry.second != nullptr; }))
    return std::nullopt;
  last_round_ = now;
  Balance balance(current, reports);
  balance.relieve(find_overloaded(balance));
  Plan plan = balance.plan();
  std::erase_if(plan.members,
                [this](const auto& member) { return !contacts_.contains(member.first); });
  for (auto& [name, member] : plan.members)
    if (!reports.contains(name)) member.load = 0;
  const bool was_calm = is_calm_;
  if (plan.moves.empty()) is_calm_ = true;
  const bool is_due = !was_calm || !plan.moves.empty() || now >= last_plan_ + refresh_interval;
  if (!is_due || (plan.members == current.members && plan.pins == current.pins))
    return std::nullopt;
  return plan;
}

void Coordinator::publish(Plan plan) {
  plan.id = random_() | 1U;
  schedule_.next = std::make_shared<const Plan>(std::move(plan));
  const size_t bytes = encode_update(schedule_.current->id).size() * contacts_.size();
  const Duration sending =
      std::min<Duration>(std::chrono::seconds(bytes / sent_bytes_per_second), sending_time_max);
  schedule_.next_from =
      std::chrono::floor<std::chrono::milliseconds>(clock_.wall() + plan_lead + sending);
  postponements_ = 0;
  last_plan_ = clock_.steady();
}

// A node that misses a plan would keep the old one, so the plan is postponed a little. Shortly
// before it takes effect, it is too late to tell the other nodes.
void Coordinator::postpone_if_unconfirmed() {
  const Duration left = schedule_.next_from - clock_.wall();
  if (left > plan_lead / 2 || left < plan_lead / 4 || postponements_ == postponements_max) return;
  const bool is_confirmed = std::ranges::all_of(contacts_, [this](const auto& entry) {
    const auto& [name, contact] = entry;
    return name == options_.name || contact.plan == schedule_.next->id ||
           !schedule_.next->members.contains(name);
  });
  if (is_confirmed) return;
  ++postponements_;
  schedule_.next_from += plan_lead;
}

std::string Coordinator::encode_update(uint64_t known_plan) const {
  const Plan& plan = schedule_.latest();
  const Plan none;
  const Plan* base = &none;
  if (known_plan == schedule_.current->id) base = schedule_.current.get();
  if (known_plan == plan.id) base = &plan;
  PlanUpdate update = PlanUpdate::between(*base, plan);
  const WallTime now = clock_.wall();
  const WallTime from = schedule_.next ? std::max(schedule_.next_from, now) : now;
  update.at_ms = to_unix_milliseconds(from);
  update.in_ms = (from - now) / 1ms;
  return encode(PlanMessage{.sender = options_.name, .update = std::move(update)});
}

std::vector<Coordinator::Letter> Coordinator::write_letters() {
  const SteadyTime now = clock_.steady();
  const Plan& plan = schedule_.latest();
  const Duration lifetime = report_lifetime * report_interval(contacts_.size());
  // The encoded plan updates, keyed by the id of the plan that a node has now.
  std::map<uint64_t, std::shared_ptr<const std::string>> updates;
  std::vector<Letter> letters;
  size_t under_way = 0;
  for (const auto& [name, contact] : contacts_) under_way += contact.bytes_under_way;
  for (auto& [name, contact] : contacts_) {
    if (under_way > bytes_under_way_max) break;
    if (name == options_.name || contact.bytes_under_way > 0 || now < contact.quiet_until) continue;
    const bool is_told =
        contact.plan == plan.id && (!schedule_.next || contact.from == schedule_.next_from);
    // After two clusters merge, an older plan must not be sent to nodes that it doesn't list.
    if (contact.report && !is_told && plan.members.contains(name)) {
      auto& body = updates[contact.plan];
      if (!body) body = std::make_shared<const std::string>(encode_update(contact.plan));
      letters.push_back({name, body, plan.id, schedule_.next_from});
    } else if (!contact.report || now >= contact.heard + lifetime) {
      letters.push_back(
          {name, std::make_shared<const std::string>(encode(PlanMessage{options_.name}))});
    } else {
      continue;
    }
    contact.bytes_under_way = letters.back().body->size();
    under_way += contact.bytes_under_way;
  }
  return letters;
}

void Coordinator::on_delivered(const Letter& letter) {
  const auto found = contacts_.find(letter.to);
  if (found == contacts_.end()) return;
  Contact& contact = found->second;
  contact.bytes_under_way = 0;
  if (letter.plan != 0) {
    contact.plan = letter.plan;
    contact.from = letter.from;
  } else if (!contact.report || clock_.steady() >= contact.heard + query_pause) {
    contact.quiet_until = clock_.steady() + query_pause;
  }
}

void Coordinator::on_failed(const Letter& letter) {
  const auto found = contacts_.find(letter.to);
  if (found == contacts_.end()) return;
  found->second.bytes_under_way = 0;
  found->second.quiet_until = clock_.steady() + (schedule_.next ? letter_retry_pause : query_pause);
}

}  // namespace alloy::cluster

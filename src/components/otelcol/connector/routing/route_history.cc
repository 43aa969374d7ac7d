#include "components/otelcol/connector/routing/route_history.h"

#include <algorithm>
#include <filesystem>

#include "base/contains.h"
#include "base/file.h"
#include "base/protobuf.h"
#include "base/system/private_storage.h"
#include "component/dry_run.h"
#include "components/shared/outgoing/storage/withholding.h"
#include "text/digest.h"

namespace alloy::otelcol::connector_routing {
namespace {

// Routes of earlier changes are forgotten beyond this number.
constexpr size_t former_routes_max = 1000;
// The file is a list of messages. Each has these texts, and then a field of numbers per signal.
constexpr std::array texts = {&RouteCondition::Source::context, &RouteCondition::Source::condition,
                              &RouteCondition::Source::statement};
constexpr uint32_t first_numbers_field = texts.size() + 1;
// The lists of outputs, in the order of otlp::Signal.
constexpr std::array lists = {&OutputArguments::traces, &OutputArguments::metrics,
                              &OutputArguments::logs};

std::set<uint64_t> numbers_behind(const std::vector<ConsumerPointer>& consumers, size_t signal) {
  std::set<uint64_t> numbers;
  for (const ConsumerPointer& consumer : consumers) {
    if (!consumer) continue;
    for (const auto& each : destinations_of(*consumer, otlp::all_signals[signal]))
      numbers.insert(number_of(each));
  }
  return numbers;
}

void find_destinations(KnownRoute& route) {
  for (size_t i = 0; i < lists.size(); ++i)
    route.destinations[i] = numbers_behind(route.output.*lists[i], i);
}

bool has_same_condition(const KnownRoute& one, const KnownRoute& other) {
  return one.source.context == other.source.context &&
         one.source.condition == other.source.condition;
}

// A route doesn't count as removed if current routes have its condition or all its destinations.
KnownRoute as_former(const KnownRoute& known, const std::vector<KnownRoute>& present) {
  KnownRoute former{.source = known.source, .destinations = known.destinations};
  for (size_t i = 0; i < lists.size() && known.action == Action::move; ++i) {
    const auto takes_its_items = [&](const KnownRoute& route) {
      return has_same_condition(route, known) && route.action == Action::move &&
             !route.destinations[i].empty();
    };
    if (std::ranges::any_of(present, takes_its_items)) continue;
    former.gone[i] = known.destinations[i];
    std::vector<ConsumerPointer>& remaining = former.output.*lists[i];
    for (const KnownRoute& route : present) {
      if (std::erase_if(former.gone[i],
                        [&](auto each) { return route.destinations[i].contains(each); }) == 0)
        continue;
      for (const ConsumerPointer& each : route.output.*lists[i])
        if (!contains(remaining, each) &&
            std::ranges::includes(known.destinations[i], numbers_behind({each}, i)))
          remaining.push_back(each);
    }
  }
  return former;
}

}  // namespace

RouteHistory::RouteHistory(const Options& component)
    : logger_(component.logger),
      stored_(DryRun::includes(component) ? nullptr
                                          : component.services.find<outgoing::StoredData>()),
      claim_(std::make_shared<outgoing::StoredData::Claim>(
          [] { return Result<>(); }, [this](outgoing::Settling) { follow_destinations(); })) {
  if (stored_ == nullptr) return;
  path_ = std::filesystem::path(stored_->crash_folder()).replace_filename("routes") /
          sha256_hex(component.global_id()).substr(0, 16);
  saved_ = read_file(path_, file_bytes_max).value_or("");
  for (ProtobufReader list(saved_); list.next();) {
    KnownRoute& route = routes_.emplace_back();
    for (ProtobufReader parts(list.bytes()); parts.next();) {
      if (const size_t i = parts.field() - 1; i < texts.size())
        route.source.*texts[i] = parts.bytes();
      if (const size_t i = parts.field() - first_numbers_field; i < lists.size())
        route.destinations[i].insert(parts.number());
    }
    route.gone = route.destinations;
  }
  claim_->note_settled();
  stored_->claim(path_, claim_);
}

std::vector<KnownRoute> RouteHistory::with_former(std::vector<KnownRoute> routes,
                                                  const OutputArguments& rest) const {
  routes.push_back({.source = {}, .output = rest});
  std::ranges::for_each(routes, find_destinations);
  std::vector<KnownRoute> all;
  auto next = routes.begin();
  const auto end = routes.end() - 1;
  const MutexLock lock(mutex_);
  size_t older = 0;
  for (const KnownRoute& known : routes_) {
    auto same = std::ranges::find_if(next, end, std::bind_front(has_same_condition, known));
    if (same == end && next != end && next->destinations == known.destinations) same = next;
    while (same != end && next <= same) all.push_back(*next++);
    KnownRoute former = as_former(known, routes);
    if (former.is_former() && (!known.is_former() || ++older <= former_routes_max))
      all.push_back(std::move(former));
  }
  all.insert(all.end(), next, end);
  return all;
}

void RouteHistory::set(std::vector<KnownRoute> routes) {
  const MutexLock lock(mutex_);
  routes_.swap(routes);
  save();
}

void RouteHistory::follow_destinations() {
  if (stored_ == nullptr || stored_->is_loading()) return;
  const uint64_t version = stored_->destinations_version();
  if (version_.exchange(version) == version) return;
  const MutexLock lock(mutex_);
  for (KnownRoute& route : routes_)
    if (!route.is_former()) find_destinations(route);
  save();
}

void RouteHistory::save() {
  if (stored_ == nullptr || stored_->sends_by_command()) return;
  std::string list;
  for (const KnownRoute& route : routes_) {
    std::string parts;
    for (uint32_t i = 0; i < texts.size(); ++i)
      protobuf::append_bytes_field(parts, i + 1, route.source.*texts[i]);
    for (uint32_t i = 0; i < lists.size() && route.action == Action::move; ++i)
      for (const uint64_t number : route.destinations[i])
        protobuf::append_varint_field(parts, first_numbers_field + i, number);
    protobuf::append_bytes_field(list, 1, parts);
  }
  if (list == saved_) return;
  Result<> written = make_private_folder(std::filesystem::path(path_).parent_path());
  if (written) written = replace_private_file(path_, list);
  if (!written) return logger_.warn("can't note the routes", {{"err", written.error()}});
  saved_ = std::move(list);
}

}  // namespace alloy::otelcol::connector_routing

#include "components/otelcol/shared/operators/chain.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "components/otelcol/shared/operators/container_parser.h"

namespace alloy::otelcol::operators {
namespace {

// Sorts the operators topologically and returns their indices. The result is shorter than the input
// if there is a cycle.
std::vector<size_t> sort_by_outputs(const std::vector<std::vector<size_t>>& outputs) {
  std::vector<std::vector<size_t>> inputs(outputs.size());
  std::vector<size_t> unsorted_outputs;
  std::vector<size_t> sorted;
  for (size_t i = 0; i < outputs.size(); ++i) {
    for (const size_t to : outputs[i]) inputs[to].push_back(i);
    unsorted_outputs.push_back(outputs[i].size());
    if (outputs[i].empty()) sorted.push_back(i);
  }
  for (size_t done = 0; done < sorted.size(); ++done)
    for (const size_t from : inputs[sorted[done]])
      if (--unsorted_outputs[from] == 0) sorted.push_back(from);
  std::ranges::reverse(sorted);
  return sorted;
}

}  // namespace

size_t Chain::bytes_base() {
  constexpr size_t bytes_min = 64 << 20;
  return std::max<size_t>(bytes_of_share({.bytes_max = Batch::operators_bytes_base}), bytes_min);
}

Result<std::unique_ptr<Chain>> Chain::create(const OperatorList& settings,
                                             const OperatorContext& around) {
  // Operators call each other recursively, so their number is limited.
  constexpr size_t operators_max = 5000;
  if (settings.size() > operators_max) return fail("there are more than 5000 operators");
  auto chain = std::make_unique<Chain>();
  chain->logger_ = around.logger;
  for (const auto& each : settings) {
    std::vector<Object::Member> members;
    for (const auto& [key, value] : each) members.push_back({key, value});
    TRY(auto made, make_operator(Object::sorted(std::move(members)), around));
    chain->has_state_ |= made->flush_interval().has_value();
    chain->operators_.push_back(std::move(made));
  }
  TRY(chain->name_operators());
  TRY(chain->connect());
  return chain;
}

// Of operators without an id of their own, the first one of a type is called "add", the next ones
// "add1", "add2".
Result<> Chain::name_operators() {
  std::set<std::string> ids;
  for (const OperatorPointer& each : operators_) ids.insert(each->id());
  std::set<std::string_view> types;
  std::map<std::string_view, int> last_numbers;
  for (const OperatorPointer& each : operators_) {
    if (each->id() != each->type() || types.insert(each->type()).second) continue;
    std::string id = each->type();
    while (ids.contains(id)) id = fmt::format("{}{}", each->type(), ++last_numbers[each->type()]);
    ids.insert(id);
    each->set_id(std::move(id));
  }
  std::set<std::string_view> known;
  for (const OperatorPointer& each : operators_) {
    if (known.insert(each->id()).second) continue;
    return fail(fmt::format("operator with id '{}' already exists in pipeline", each->id()),
                ErrorKind::invalid);
  }
  return {};
}

Result<> Chain::connect() {
  std::map<std::string_view, size_t> places;
  for (size_t i = 0; i < operators_.size(); ++i) places.emplace(operators_[i]->id(), i);
  std::vector<std::vector<size_t>> outputs(operators_.size());
  for (size_t i = 0; i < operators_.size(); ++i) {
    std::vector<Operator*> next;
    for (const std::string& output : operators_[i]->outputs()) {
      if (output.empty()) {
        next.push_back(i + 1 < operators_.size() ? operators_[i + 1].get() : nullptr);
        if (next.back() != nullptr) outputs[i].push_back(i + 1);
        continue;
      }
      const auto known = places.find(output);
      if (known == places.end())
        return fail(fmt::format("operator '{}' does not exist", output), ErrorKind::invalid);
      next.push_back(operators_[known->second].get());
      outputs[i].push_back(known->second);
    }
    operators_[i]->connect(next);
  }
  for (const size_t place : sort_by_outputs(outputs)) in_order_.push_back(operators_[place].get());
  if (in_order_.size() == operators_.size()) return {};
  return fail("pipeline has a circular dependency", ErrorKind::invalid);
}

void Chain::process(std::span<Entry> entries, Batch& batch) {
  if (operators_.empty()) {
    batch.entries.assign(entries.begin(), entries.end());
    return;
  }
  SerialLock lock(mutex_, std::defer_lock);
  if (has_state_) lock.lock();
  constexpr size_t operators_growth_max = 64;
  const size_t too_large = batch.too_large;
  batch.bytes_max = batch.scratch.bytes() + bytes_base();
  batch.entries.reserve(entries.size());
  size_t growth_left = bytes_of_share({.parts = 2});
  for (Entry& entry : entries) {
    const bool has_text = entry.body.is(AnyKind::text) || entry.body.is(AnyKind::bytes);
    const size_t text_bytes = has_text ? entry.body.as_text().size() : 0;
    const size_t growth =
        std::min(operators_growth_max * (sizeof(Entry) + text_bytes), growth_left);
    growth_left -= growth;
    batch.bytes_max += growth;
    Operator::pass(operators_.front().get(), entry, batch);
  }
  report_too_large(batch.too_large - too_large);
}

void Chain::flush(SteadyTime now, Batch& batch) {
  const SerialLock lock(mutex_);
  batch.bytes_max = batch.scratch.bytes() + bytes_base();
  const size_t too_large = batch.too_large;
  // The flush stops at an operator with records left, since they may join a group of the next.
  for (Operator* each : in_order_)
    if (!batch.has_more) each->flush(now, batch);
  report_too_large(batch.too_large - too_large);
}

void Chain::report_too_large(size_t records) const {
  if (records == 0) return;
  logger_.error(
      fmt::format("dropped records: the operators may take {} MiB for a batch, plus 64 times its "
                  "size up to half the memory limit, and half of what is left for one record",
                  bytes_base() >> 20),
      {{"records", records}});
}

void Chain::take_over(Chain& former) {
  for (const OperatorPointer& each : operators_) {
    auto* const parser = dynamic_cast<ContainerParser*>(each.get());
    for (const OperatorPointer& other : former.operators_) {
      auto* const before = dynamic_cast<ContainerParser*>(other.get());
      if (parser != nullptr && before != nullptr && each->id() == other->id())
        parser->take_over(*before);
    }
  }
}

std::optional<Duration> Chain::flush_interval() const {
  std::optional<Duration> shortest;
  for (const OperatorPointer& each : operators_)
    if (const auto interval = each->flush_interval();
        interval && (!shortest || *interval < *shortest))
      shortest = interval;
  return shortest;
}

bool Chain::is_cut_line(std::string_view line) const {
  return has_state_ && std::ranges::any_of(operators_, [&](const OperatorPointer& each) {
           return each->is_cut_line(line);
         });
}

std::vector<FieldError> check_strictly(std::string_view field, const OperatorList& settings) {
  std::vector<std::string> findings;
  (void)Chain::create(settings, {.clock = real_clock(), .logger = {}, .findings = &findings});
  std::vector<FieldError> errors;
  for (std::string& each : findings) errors.push_back({field, std::move(each)});
  return errors;
}

}  // namespace alloy::otelcol::operators

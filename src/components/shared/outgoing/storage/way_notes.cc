#include "components/shared/outgoing/storage/way_notes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/text.h"
#include "components/shared/outgoing/storage/withholding.h"

namespace alloy::outgoing {
namespace {

constexpr char uncounted_note = '+';  // Any other note is the number of a route.

std::string_view notes_of(const DestinationIdentity& each) {
  return std::string_view(each.name).substr(0, size_of_notes(each));
}

bool is_counted(const DestinationIdentity& each) {
  return !each.address.empty() && !notes_of(each).contains(uncounted_note);
}

}  // namespace

OutputIdentity as_one_backend(OutputIdentity destinations) {
  bool has_one = false;
  for (DestinationIdentity& each : destinations)
    if (is_counted(each) && std::exchange(has_one, true))
      each.name = std::string{uncounted_note, '\0'} + each.name;
  return destinations;
}

size_t count_backends(const OutputIdentity& destinations) {
  std::set<uint64_t> numbers;
  for (const DestinationIdentity& each : destinations)
    if (is_counted(each)) numbers.insert(number_of(each));
  return numbers.size();
}

OutputIdentity behind_route(uint64_t route, OutputIdentity destinations) {
  for (DestinationIdentity& each : destinations)
    if (!each.address.empty()) each.name.insert(0, std::to_string(route) + '\0');
  return destinations;
}

OutputIdentity gone_with_route(OutputIdentity former, const OutputIdentity& next) {
  std::set<uint64_t> numbers;
  std::set<std::string_view> notes = {"", {&uncounted_note, 1}};
  for (const DestinationIdentity& each : next) {
    numbers.insert(number_of(each));
    for (const std::string_view note : split(notes_of(each), '\0')) notes.insert(note);
  }
  const auto stays = [&](std::string_view note) { return notes.contains(note); };
  std::erase_if(former, [&](const DestinationIdentity& each) {
    return numbers.contains(number_of(each)) ||
           std::ranges::all_of(split(notes_of(each), '\0'), stays);
  });
  return former;
}

}  // namespace alloy::outgoing

#include "components/shared/outgoing/storage/other_customers.h"

#include <algorithm>

#include "base/contains.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "services/unowned_mark.h"

namespace alloy::outgoing {
namespace {

bool has_been_unowned(const QueueContext& context, const std::string& component_folder) {
  return !context.files->is_missing(component_folder + "/" + std::string(unowned_mark));
}

}  // namespace

// The folder of a component in a module is also without an owner while that module is switched off
// or hasn't come yet, so there the mark alone proves no removal.
bool was_removed(const QueueContext& context, const QueuePlace& place) {
  if (!context.component_id.contains('/')) return has_been_unowned(context, place.component);
  const auto mark = context.files->open(place.component + "/" + std::string(unowned_mark),
                                        queue::OpenMode::read_only);
  return mark && (*mark)->size() == removal_note.size();
}

std::vector<std::vector<size_t>> find_heirs_after_removal(const std::vector<std::string>& former,
                                                          const std::vector<NextOutput>& next) {
  auto heirs = find_heirs(former, next, Inheritance::same_owner);
  const auto certain = find_heirs(former, next, Inheritance::same_destination);
  for (size_t i = 0; i < former.size(); ++i) {
    const auto is_released_name = [&](size_t heir) {
      return contains(next[heir].released_keys, former[i]);
    };
    if (!destinations_of_reader(former[i]).empty() &&
        std::ranges::none_of(heirs[i], is_released_name))
      heirs[i] = certain[i];
  }
  return heirs;
}

bool was_of_another(const QueueContext& context, const QueuePlace& place, const std::string& former,
                    const std::string& heir) {
  const DestinationIdentity next = destination_of_reader(heir);
  const bool is_new_token =
      next.account.empty() && next.secret != destination_of_reader(former).secret;
  bool is_found = context.stored->has_former_owner(place, heir);
  std::vector<std::string> relatives = context.stored->relatives_of(place.component);
  // An item of another foreach that isn't running may only be late, and may still own its address.
  if (const auto own = foreach_prefix_of(place.component); is_new_token || !own.empty())
    for (std::string& relative : context.stored->relatives_across_items(place.component))
      if (is_new_token || relative.starts_with(own)) relatives.push_back(std::move(relative));
  for (std::string& relative : relatives) {
    if (relative.starts_with(place.component + std::string(removed_output_mark))) continue;
    // A backend may legitimately move to an address that a component stopped using earlier.
    const bool has_left_earlier =
        relative.contains(removed_output_mark) || has_been_unowned(context, relative);
    if (has_left_earlier && !is_new_token) continue;
    const std::string folder = QueuePlace{std::move(relative), place.inner}.own();
    context.stored->if_unclaimed(folder, [&] {
      is_found |= is_served_by(heir, QueueStore::peek_reader_keys(*context.files, folder));
    });
  }
  return is_found;
}

bool leads_to_other_writers(const StoredData& stored, const std::string& former,
                            const std::string& heir) {
  const OutputIdentity before = destinations_of_reader(former);
  const OutputIdentity after = destinations_of_reader(heir);
  return !stored.are_writers_changing() && stored.changes_pipeline(before, after) &&
         find_replaced(before, after, &stored) == Replaced::all;
}

}  // namespace alloy::outgoing

#include "runtime/reload/giving_way.h"

#include "runtime/reload/preparation.h"
#include "runtime/reload/text_changes.h"

namespace alloy::runtime {
namespace {

bool has_new_guard_text(const std::shared_ptr<Module>& root, const TextOffers& known) {
  std::set<std::string> ids;
  for (const auto& [id, offer] : text_offers_of(root)) {
    const auto found = known.find(id);
    if (!offer.is_refused && (found == known.end() || found->second.exports != offer.exports))
      ids.insert(id);
  }
  return !ids.empty() && may_change_guard(ids, nodes_of(root));
}

}  // namespace

Task<> stop_for_guard_text(std::shared_ptr<Module> root, TextOffers known, StopSource trial,
                           StopToken end) {
  // Most trial loads end before the first check.
  constexpr Duration pause = std::chrono::milliseconds(500);
  while (co_await sleep_for(pause, end) == Wake::elapsed)
    if (has_new_guard_text(root, known)) break;
  if (!end.stop_requested()) trial.request_stop();
}

}  // namespace alloy::runtime

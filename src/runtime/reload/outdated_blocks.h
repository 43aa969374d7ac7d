// Finds the running blocks that a ConfigMap no longer has. Its new files belong to the blocks that
// replace them: a new token must not be sent to an old block's URL.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "component/file_snapshot.h"
#include "runtime/environment.h"

namespace alloy::runtime {

// Fills in TextOffer::ties and is_urgent. Only the `config_files` count as the configuration. It
// blocks.
void tie_to_outdated_blocks(TextOffers& texts, const RunningNodes& all,
                            const std::set<std::string>& config_files, const FileSnapshot& files);

// Tells whether an import, or the main configuration if `id` is "", keeps its former blocks.
using StaysTest = std::function<bool(const std::string& id)>;
// Removes and returns the new file contents that belong to changed blocks which aren't loaded yet.
TextOffers take_held(TextOffers& texts, const StaysTest& stays);
inline constexpr std::string_view held_reason =
    "it belongs to changed blocks in its ConfigMap that haven't been loaded";

}  // namespace alloy::runtime

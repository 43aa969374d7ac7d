// Lets texts that change together enter the graph as one change. A URL and its token, or a port and
// its tenant, must not be used with only one of them new.
//
// Two texts are companions if they reach the same component, the same pipeline, or both a port.
#pragma once

#include <functional>

#include "base/task.h"
#include "runtime/environment.h"
#include "runtime/reload/text_offers.h"

namespace alloy::runtime {

// Files that change together are written and noticed one after another.
inline constexpr Duration offers_settle_time = std::chrono::milliseconds(100);

// Makes one change of each group of new texts that are companions, directly or through others. So a
// text that is refused holds back none of another pipeline.
void group_into_changes(TextOffers& offers, const RunningNodes& all);

// Returns those of the texts that are companions of any of these nodes.
std::set<std::string> companions_among(const std::set<std::string>& texts,
                                       const std::set<std::string>& ids, const RunningNodes& all);
// Tells whether one of the texts reaches a service, or a server that has a guard.
bool may_change_guard(const std::set<std::string>& texts, const RunningNodes& all);

// Returns the open offers, once the `readers` and the companions of the new texts have been read
// again and have stopped changing. Returns none after a stop. `catch_up` renews the snapshot.
Task<TextOffers> settled_offers_of(std::shared_ptr<Module> root, FileSnapshotPointer files,
                                   std::function<Task<>()> catch_up, std::set<std::string> readers,
                                   StopToken stop);

struct TextChange {
  TextOffers texts;
  // These imports have new content in a mount. The texts in `with_modules` change with a module.
  ModuleContents modules = {};
  std::set<std::string> with_modules = {};
  // These texts are the content or the path of a module, and change together with other texts.
  std::set<std::string> for_imports = {};
};

struct OrderedTexts {
  std::shared_ptr<Module> module;  // The module that contains all nodes that the texts reach.
  TextOffers texts = {};
  std::set<std::string> for_imports = {};  // The texts that are a module's content or path.
};
// Returns the texts whose users have to be evaluated in the order of a load.
OrderedTexts find_ordered_texts(const std::shared_ptr<Module>& root, const TextChange& change);

// Gives the texts to their users. No load may be in progress.
Task<> export_texts(std::shared_ptr<Module> root, TextChange change);

using MountTest = std::function<bool(const std::string& mount)>;
// Exports the offered texts that have no companion and need no order, so that they wait for no load
// and no server. Returns whether others are left.
bool export_lone_texts(const std::shared_ptr<Module>& root, const MountTest& must_wait);

}  // namespace alloy::runtime

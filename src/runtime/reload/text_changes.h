// Applies texts (of files, URLs, ...) that change together as one change. A URL and its token, or a
// port and its tenant, must not be used with only one of them new.
//
// Two texts are "companions" if they feed the same component or pipeline, or both feed a listener.
#pragma once

#include <functional>

#include "base/task.h"
#include "runtime/environment.h"
#include "runtime/reload/text_offers.h"

namespace alloy::runtime {

// Files that change together are written and noticed one after another.
inline constexpr Duration offers_settle_time = std::chrono::milliseconds(100);

// Groups new file contents that belong together, directly or through others, into one change each.
// So a refused content holds back none that belongs to another pipeline.
void group_into_changes(TextOffers& offers, const RunningNodes& all);

// Returns those of the new file contents that must change together with any of these nodes.
std::set<std::string> companions_among(const std::set<std::string>& texts,
                                       const std::set<std::string>& ids, const RunningNodes& all);
// Tells whether one of the texts feeds a service, or a server that has authentication settings.
bool may_change_guard(const std::set<std::string>& texts, const RunningNodes& all);

// Returns the pending text changes, once the `readers` and related files have been reread and have
// stopped changing. Returns none after a stop. `catch_up` renews the file snapshot.
Task<TextOffers> settled_offers_of(std::shared_ptr<Module> root, FileSnapshotPointer files,
                                   std::function<Task<>()> catch_up, std::set<std::string> readers,
                                   StopToken stop);

struct TextChange {
  TextOffers texts;
  // `modules` has mounted imports' new content. `with_modules` names texts that change with one.
  ModuleContents modules = {};
  std::set<std::string> with_modules = {};
  // These texts are the content or the path of a module, and change together with other texts.
  std::set<std::string> for_imports = {};
};

struct OrderedTexts {
  std::shared_ptr<Module> module;  // The module that contains all nodes that the new texts affect.
  TextOffers texts = {};
  std::set<std::string> for_imports = {};  // Texts that give a module's content or path.
};
// Returns the texts whose users have to be evaluated in the order of a load.
OrderedTexts find_ordered_texts(const std::shared_ptr<Module>& root, const TextChange& change);

// Exports changed texts, such as file contents, to the components that use them. No load may be in
// progress.
Task<> export_texts(std::shared_ptr<Module> root, TextChange change);

using MountTest = std::function<bool(const std::string& mount)>;
// Applies the changed texts that depend on no other change, so that they don't wait for a reload or
// a server. Returns whether other changes are left.
bool export_lone_texts(const std::shared_ptr<Module>& root, const MountTest& must_wait);

}  // namespace alloy::runtime

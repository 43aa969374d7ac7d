#include "components/shared/cursors/saved_positions.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <unistd.h>

#include <fmt/format.h>

#include "base/linux/file_info.h"
#include "base/system/private_storage.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "services/unowned_mark.h"

namespace alloy {
namespace {

constexpr Duration save_interval = 1s;
constexpr const char* positions_name = "/positions.yml";
// This file records when another component took over the positions beside it.
constexpr const char* handed_on_name = "/handed_on";

// Returns the folder whose position each log resumes from: the first one that has been reading the
// log, or else the one that has come furthest.
Result<std::map<std::string, std::string, std::less<>>> choose_folders(
    const std::vector<PositionsOwner::File>& files, const std::vector<std::string>& folders) {
  std::map<std::string, std::string, std::less<>> chosen;
  std::map<std::string, int64_t> ranks;
  for (const std::string& folder : folders) {
    for (const PositionsOwner::File& file : files) {
      if (file.explain == nullptr) continue;
      TRY(const auto former, PositionsFile::open(folder + "/" + file.name, nullptr));
      for (const auto& [key, value] : former->all()) {
        const auto [log, is_read] = file.explain(key);
        const int64_t rank = is_read ? INT64_MAX : std::strtoll(value.c_str(), nullptr, 10);
        const auto [best, is_first] = ranks.try_emplace(std::string(log), rank);
        if (!is_first && rank <= best->second) continue;
        best->second = rank;
        chosen[best->first] = folder;
      }
    }
  }
  return chosen;
}

}  // namespace

Task<Result<std::shared_ptr<PositionsFile>>> open_saved_positions(const Options& component) {
  return run_blocking(
      component.executor.blocking(),
      [folder = component.data_path, stored = component.services.find<outgoing::StoredData>()]()
          -> Result<std::shared_ptr<PositionsFile>> {
        TRY(make_private_folder(folder));
        return PositionsFile::open(folder + "/positions.yml", stored);
      });
}

PositionsOwner::PositionsOwner(const Options& component)
    : data_folder_(component.data_path),
      folder_(component.data_path),
      stored_(component.services.find<outgoing::StoredData>()),
      executor_(component.executor),
      logger_(component.logger),
      begun_ns_(file_time_now()) {
  claim();
}

void PositionsOwner::claim() {
  if (stored_ == nullptr || claim_ != nullptr) return;
  auto claim = std::make_shared<outgoing::StoredData::Claim>([] { return Result<>(); });
  claim->note_settled();
  stored_->claim(folder_ + positions_name, claim);
  claim_ = std::shared_ptr<void>(claim.get(), [claim](void*) { claim->end(); });
}

void PositionsOwner::set_folder(std::string folder, std::string prefix) {
  if (folder != folder_) leave();
  folder_ = std::move(folder);
  prefix_ = std::move(prefix);
}

Task<bool> PositionsOwner::inherit(std::vector<File> files, StopToken stop) {
  claim();
  const auto has_own = [this] {
    return inspect(folder_ + positions_name) && !inspect(folder_ + handed_on_name);
  };
  if (stored_ == nullptr || co_await run_blocking(executor_.blocking(), has_own)) co_return false;
  // The former reader may be in a module that the load hasn't stopped yet.
  while (stored_->is_loading())
    if (co_await sleep_for(10ms, stop) == Wake::stopped) co_return false;
  const auto take_over = [&] {
    const std::vector<std::string> folders = find_former_folders(files.back());
    if (const auto taken = take(files, folders); !taken)
      logger_.warn("can't take over the positions of another component", {{"err", taken.error()}});
    return !folders.empty();
  };
  co_return co_await run_blocking(executor_.blocking(), take_over);
}

std::set<std::string> PositionsOwner::find_relatives() const {
  stored_->note_new_folder();
  const std::vector<std::string> in_data_folder = stored_->relatives_of(data_folder_);
  std::set<std::string> folders(in_data_folder.begin(), in_data_folder.end());
  if (folder_ == data_folder_) return folders;
  folders.insert(data_folder_);
  const std::string parent = folder_.substr(0, folder_.rfind('/') + 1);
  std::error_code error;
  for (std::filesystem::directory_iterator entry(parent, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name.starts_with(prefix_)) folders.insert(parent + name);
  }
  folders.erase(folder_);
  return folders;
}

// Returns the folders in the order their components stopped, so a shared log loses no lines.
std::vector<std::string> PositionsOwner::find_former_folders(const File& file) const {
  std::multimap<int64_t, std::string> by_age;
  for (const std::string& folder : find_relatives()) {
    const auto saved = inspect(folder + positions_name);
    // One change of the configuration may give a log to several components.
    const auto handed_on = inspect(folder + handed_on_name);
    if (!saved || (handed_on && handed_on->modified_ns < begun_ns_)) continue;
    // A component that was removed before this one started can't be this one under a former name.
    const auto mark = inspect(folder + "/" + std::string(unowned_mark));
    if (mark && mark->born_ns >= saved->modified_ns && mark->born_ns < begun_ns_) continue;
    if (file.wanted) {
      const auto former = PositionsFile::open(folder + positions_name, nullptr);
      const auto has = [&](const PositionKey& key) { return (*former)->get(key).has_value(); };
      if (former && std::ranges::none_of(*file.wanted, has)) continue;
    }
    stored_->if_unclaimed(folder + positions_name,
                          [&] { by_age.emplace(saved->modified_ns, folder); });
  }
  std::vector<std::string> folders;
  for (const auto& [time, folder] : by_age) folders.push_back(folder);
  return folders;
}

// If a kill interrupts the takeover, the next start simply repeats it.
Result<> PositionsOwner::take(const std::vector<File>& files,
                              const std::vector<std::string>& folders) const {
  if (!folders.empty()) TRY(make_private_folder(folder_));
  TRY(const auto chosen, choose_folders(files, folders));
  for (const auto& [own, name, wanted, explain] : folders.empty() ? std::vector<File>() : files) {
    for (const auto& [key, position] : own->all()) own->remove(key);
    for (const std::string& folder : folders) {
      TRY(const auto former, PositionsFile::open(folder + "/" + name, nullptr));
      Positions taken = former->all();
      std::erase_if(taken, [&](const auto& each) {
        const PositionKey& key = each.first;
        if (explain != nullptr) {
          const auto found = chosen.find(explain(key).log);
          return found == chosen.end() || found->second != folder;
        }
        return wanted ? !wanted->contains(key) || own->get(key) : !own->all_of(key.path).empty();
      });
      for (const auto& [key, position] : taken) own->put(key, position);
    }
    TRY(own->save({}, PositionsFile::Origin::taken_over));
  }
  ::unlink((folder_ + handed_on_name).c_str());
  for (const std::string& folder : folders) {
    logger_.info("going on where another component has stopped", {{"positions", folder}});
    // Another component that inherits the positions may write this file at the same time.
    if (auto marked = replace_private_file(folder + handed_on_name, "");
        !marked && !inspect(folder + handed_on_name))
      return marked;
  }
  return {};
}

Task<> keep_saving(std::shared_ptr<PositionsFile> positions, Executor& executor, Clock& clock,
                   Logger logger, StopToken stop) {
  bool was_saved = true;
  while (co_await clock.sleep(save_interval, stop) == Wake::elapsed) {
    const Result<> saved =
        co_await run_blocking(executor.blocking(), [&] { return positions->save(); });
    if (std::exchange(was_saved, saved.has_value()) && !saved)
      logger.error("error writing positions file", {{"err", saved.error()}});
  }
}

Task<> save_at_last(std::shared_ptr<PositionsFile> positions, Executor& executor) {
  (void)co_await run_blocking(executor.blocking(), [positions] { return positions->save(); });
}

}  // namespace alloy

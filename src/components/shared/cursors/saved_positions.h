// The positions of a source that keeps cursors: in its data directory, saved while it runs.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "component/component.h"
#include "components/shared/positions.h"

namespace alloy {

// Makes the component's directory, and reads its positions.yml.
Task<Result<std::shared_ptr<PositionsFile>>> open_saved_positions(const Options& component);

// Lets a source without positions resume from those of a removed component of its type, so that it
// can be renamed or moved into a module. Each such source keeps one instance for its whole life.
class PositionsOwner {
 public:
  explicit PositionsOwner(const Options& component);

  // Describes an entry of a source that reads many logs. Such a source inherits all positions, also
  // of logs that it never reads, so its successor has to tell which ones are current.
  struct Entry {
    std::string_view log;  // The log's name, the same in all position files; points into the key.
    bool says_is_read = false;  // If false, the stored value begins with a growing position.
  };
  struct File {
    PositionsFile* positions;
    std::string name = "positions.yml";
    // If set, only these positions are inherited, and only from components that have one of them.
    std::optional<std::set<PositionKey>> wanted = std::nullopt;
    Entry (*explain)(const PositionKey& key) = nullptr;
  };
  // Takes over other components' positions, and returns whether there were any. A source calls it
  // before it reads, with positions.yml last in `files`.
  Task<bool> inherit(std::vector<File> files, StopToken stop);
  Task<bool> inherit(PositionsFile& positions, StopToken stop) {
    return inherit(std::vector{File{&positions}}, std::move(stop));
  }
  // Says where the positions are now. Outside of the data folder, those of other components of this
  // type are in the folders beside it whose names begin with `prefix`.
  void set_folder(std::string folder, std::string prefix);
  // A source calls this after its last save.
  void leave() { claim_.reset(); }

 private:
  void claim();
  std::set<std::string> find_relatives() const;
  std::vector<std::string> find_former_folders(const File& file) const;
  Result<> take(const std::vector<File>& files, const std::vector<std::string>& folders) const;

  const std::string data_folder_;
  std::string folder_;
  std::string prefix_;
  outgoing::StoredData* const stored_;
  Executor& executor_;
  const Logger logger_;
  const int64_t begun_ns_;
  std::shared_ptr<void> claim_;
};

// Saves what has changed every second until asked to stop, and logs when that begins to fail.
Task<> keep_saving(std::shared_ptr<PositionsFile> positions, Executor& executor, Clock& clock,
                   Logger logger, StopToken stop);
// Saves the positions one last time, when they no longer change.
Task<> save_at_last(std::shared_ptr<PositionsFile> positions, Executor& executor);

}  // namespace alloy

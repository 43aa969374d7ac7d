// This part of LogFile keeps a line that crashes the program from crashing every start.
//
// Only data that existed when the file was opened is watched, so tailing costs nothing. A batch
// that crashes the program makes its region of the file suspect, and the next start sends that
// region line by line. The lines that are in hand at another crash are set aside: the one that is
// being passed on, or those that a stage holds. Other kills don't count.
#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "base/linux/crash_note.h"
#include "base/memory/memory_share.h"
#include "component/component.h"
#include "components/shared/file_tail/log_file.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::file_tail {
namespace {

// Crashes are noted per region of this size. A batch's lines begin in at most two adjacent regions.
constexpr int64_t region_bytes = int64_t{256} << 10;
constexpr size_t example_bytes_max = 2 << 10;
// How much a crash counts against a line that has been passed on, and that a stage may still hold.
constexpr uint64_t held_line_weight = 2;

std::shared_ptr<CrashNote> note_of(const CrashWatch& watch, Inode file, int64_t place,
                                   std::string_view line = {}) {
  const std::string name = fmt::format("{} {} {} ", watch.component_id, file.number, place);
  const std::string_view parts[] = {name, line};
  return std::make_shared<CrashNote>(watch.stored->crash_folder(), queue::checksum(parts),
                                     watch.growth_bytes_max);
}

}  // namespace

CrashWatch CrashWatch::of(const Options& component) {
  CrashWatch watch{component.services.find<outgoing::StoredData>(), component.global_id()};
  watch.growth_bytes_max = bytes_of_share(component.services.find<MemoryBudget>(),
                                          {.parts = 4, .bytes_max = watch.growth_bytes_max});
  return watch;
}

// Binary files aren't watched for crashes, because none of their pieces can be left out.
void LogFile::watch_present_lines() {
  if (environment_.crashes.stored == nullptr || piece_bytes_ > 0) return;
  watched_until_ = compression_ == Compression::none ? size_ : std::numeric_limits<int64_t>::max();
}

// Returns whether the line at the position may have caused a crash, and so must be sent alone.
bool LogFile::find_suspect_region() {
  suspect_region_.reset();
  if (position_ >= watched_until_) return false;
  for (const int64_t region : {position_ / region_bytes - 1, position_ / region_bytes})
    if (region >= 0 && note_of(environment_.crashes, inode(), region)->crashes() > 0)
      suspect_region_ = region;
  return suspect_region_.has_value();
}

// While a crash note lives, it is blamed for crashes in stages that hold its lines (see
// DeferredWork). A region stays suspect until its last line is delivered.
void LogFile::keep_until_delivered(Range range, std::shared_ptr<const CrashNote> note) {
  const bool ends_region = suspect_region_ && (range.end >= watched_until_ ||
                                               range.end / region_bytes > *suspect_region_ + 1);
  auto region = ends_region ? note_of(environment_.crashes, inode(), *suspect_region_) : nullptr;
  ledger_->when_committed(range.end, [note = std::move(note), region = std::move(region)] {
    if (region) region->clear();
  });
}

Result<> LogFile::pass_to_receivers(Range range, std::string_view text, const LogBatch& batch,
                                    const std::string& owner) {
  const auto turn = environment_.turn_for(text.size());
  if (range.begin >= watched_until_) return environment_.route.pass(owner, batch);
  const CrashWatch& watch = environment_.crashes;
  const bool is_alone = suspect_region_ && batch.entries.size() == 1;
  const auto note = is_alone ? note_of(watch, inode(), range.begin, text)
                             : note_of(watch, inode(), range.begin / region_bytes);
  keep_until_delivered(range, note);
  Result<> result;
  note->watch([&] { result = environment_.route.pass(owner, batch); });
  if (is_alone) note->set_weight(held_line_weight);
  return result;
}

// Sets a line aside that has crashed the program twice. Returns nothing for any other line.
std::optional<LogFile::Progress> LogFile::set_aside_if_deadly(Range range, std::string_view line,
                                                              ReadCounters& counters) {
  if (!suspect_region_) return std::nullopt;
  const CrashWatch& watch = environment_.crashes;
  const auto note = note_of(watch, inode(), range.begin, line);
  if (note->crashes() == 0) return std::nullopt;
  // This line probably just made a stage release the lines that crashed, so it gets another try.
  if (note->crashes() < held_line_weight && set_aside_until_ == range.begin) {
    note->clear();
    return std::nullopt;
  }
  if (!is_confirmed(range, line)) return Progress::at_end;
  outgoing::RefusedRequests& refused = watch.stored->refused();
  const bool is_kept =
      refused.add(watch.component_id,
                  {.answer = "the program has ended twice while it worked on them",
                   .items_name = std::string(deadly_lines_name),
                   .example = watch.stored->masked(std::string(line)).substr(0, example_bytes_max),
                   .info = {.counts = {1}},
                   .payload = std::string(line)}) &&
      refused.sync(watch.component_id);
  counters.lost_bytes += line.size();
  environment_.logger.error("a line has ended the program twice, and is not sent",
                            {{"inode", inode().number},
                             {"offset", range.begin},
                             {"bytes", line.size()},
                             {"kept_in", is_kept ? "refused" : "its file"}});
  keep_until_delivered(range, nullptr);
  skip_to(range.end);
  set_aside_until_ = range.end;
  note->clear();
  return Progress::more;
}

}  // namespace alloy::file_tail

#include "components/shared/file_tail/tail.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "base/backoff.h"
#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/start_position.h"

namespace alloy::file_tail {
namespace {

// The number of chunks that are read from one target before others get their turn.
constexpr int chunks_a_turn = 4;
// A file is checked this often even without a notification, in case one was missed.
constexpr Duration sweep_interval = 10s;
constexpr Duration linger_interval = 1s;
constexpr Duration link_interval = 1s;
constexpr Duration rotated_interval = 1s;
constexpr Duration takeover_interval = 200ms;
constexpr Duration hindered_interval = 1s;
constexpr Duration doubtful_interval = 100ms;
constexpr Duration refused_pause_min = 100ms;
constexpr Duration refused_pause_max = 1s;
// How long a file must be quiet before its unfinished last line counts as complete, and before it
// is closed once it has left its path. Its writer may notice the rotation late.
constexpr Duration rest_timeout = 1s;
constexpr Duration deleted_timeout = 1s;
constexpr Duration rotated_timeout = 60s;
constexpr Duration rotated_timeout_short = 5s;
constexpr size_t rotated_many = 8;  // With more rotated files, the short timeout applies.
// A copy of a replaced file may contain more, so it is searched for during this time.
constexpr Duration continuation_timeout = 10s;

// A writer with a buffer may take this long to end a line that a truncation has cut.
constexpr Duration cut_line_timeout = 5min;

constexpr Duration closed_interval = 1s;
// Within this time, processing stages release the buffered lines of a source that has ended.
constexpr Duration held_lines_timeout = 3s;

// Tells whether reading has stopped before the end, for a reason that will pass.
bool is_interrupted(const LogFile& file) {
  return file.awaits_check() || (file.awaits_text() && file.text_size() == file.size());
}

}  // namespace

Tail::Tail(const TailEnvironment& environment, const PositionKey& key, SeriesRef labels,
           const std::shared_ptr<const TailSettings>& settings)
    : TargetState(environment, key, std::move(labels), settings),
      turn_{.environment = environment,
            .tail = *this,
            .state = *this,
            .key = key,
            .settings = settings},
      files_(turn_),
      path_(turn_, files_),
      begin_at_(turn_.now() + settings->read.initial_delay) {}

void Tail::load() { had_marks_ = files_.load() || stored_position(turn_) > 0; }

Tail::Next Tail::work(ReadBuffers& buffers) {
  // Fetch the route before the labels, so that the lines read now go to the matching tenant.
  buffers.owner = route().owner();
  const bool is_paused = buffers.owner == nullptr;
  if (route().is_cut_off()) turn_.environment.leave_rest(*this);
  if (!is_given_up() && stays_closed()) return {.after = closed_interval};
  if (!is_given_up() && !is_open_ && wants_open_.exchange(false)) open();
  const bool awaits_folder = wants_open_ && turn_.has_lost_folder;
  if (awaits_folder) begin_turn();
  if (is_given_up() && awaits_held_lines()) return {.after = doubtful_interval};
  if (is_given_up() || (awaits_folder && is_retired())) {
    if (!is_given_up() && turn_.now() >= lingers_until()) {
      ++turn_.counters.vanished;
      turn_.report_once("a file may have had more lines", "its folder is gone");
    }
    // The next reader may free the marks, so late acknowledgements must not update them.
    for (size_t i = 0; i < files_.size(); ++i) files_[i].ledger()->abandon();
    turn_.environment.unpacking->give_back(this, turn_.key.path, turn_.now());
    forget(Position::stays);
    return {.is_over = true};
  }
  if (!is_open_) return {.after = wants_open_ ? hindered_interval : takeover_interval};
  begin_turn();
  const SteadyTime looked_at = turn_.now();
  if (looked_at < begin_at_) return next(false);
  begin_look();
  const bool had_files = !files_.empty();
  path_.follow();
  if (!had_files) watch_unopened(turn_.is_hindered ? Opening::waits : Opening::was_tried);
  if (!had_files && close_unread()) return {.after = hindered_interval};
  // A stop cuts searches short. Nothing is read then, as the files they missed must come first.
  if (turn_.environment.is_stopped()) return next(false);
  if (!turn_.is_hindered && !path_.is_waiting() && (files_.empty() || !files_.last().is_doubtful()))
    complete_look();
  is_refused_ = is_paused;
  has_progress_ = awaits_unpacking_ = false;
  const bool has_more =
      !is_paused && (turn_.is_compressed() ? read_archives(buffers) : read_files(buffers));
  turn_.is_behind = has_more || is_refused_ || awaits_unpacking_;
  announce_end(looked_at);
  finish_files();
  path_.look_back();
  files_.show();
  show_problem();
  return give_way() ? Next{.after = closed_interval} : next(has_more);
}

// Stages still pass on the lines that they hold of a target that has lost its destination. The read
// positions must record that, or the file's next reader would repeat the lines.
bool Tail::awaits_held_lines() {
  if (!is_open_ || !route().is_cut_off()) return false;
  if (!cut_off_at_) {
    cut_off_at_ = turn_.now();
    for (size_t i = 0; i < files_.size(); ++i)
      files_[i].ledger()->set_source_state(SourceState::ended);
    const FileTable* table = turn_.environment.table;
    if (table != nullptr && table->is_awaited(turn_.key.path)) announce_pause();
  }
  bool is_held = false;
  for (size_t i = 0; i < files_.size(); ++i)
    is_held |= !files_[i].ledger()->is_settled() && !files_[i].ledger()->find_failed();
  return is_held && turn_.now() - *cut_off_at_ < held_lines_timeout;
}

void Tail::begin_turn() {
  // A log that was rotated without a successor has only lost its name, and is still wanted.
  if (is_lingering() && !route().last_owner() && files_.is_written() && !has_lost_link())
    linger_on();
  News news = take_news();
  turn_.is_hindered = turn_.has_lost_folder = false;
  turn_.settings = std::move(news.settings);
  series_ = std::move(news.labels);
  wanted_ = news.asked_for;
  if (!news.key) return;
  // The labels have changed, so the position moves to the new key.
  turn_.environment.positions.remove(turn_.key);
  turn_.key = *std::move(news.key);
  files_.move_to(turn_.key);
}

// Like read_files(), but only when it is this target's turn to decompress an archive.
bool Tail::read_archives(ReadBuffers& buffers) {
  UnpackingTurns& turns = *turn_.environment.unpacking;
  // A removed target that has nothing more to read ends without queueing for decompression.
  if (is_retired() && !files_.empty() && files_.last().is_open() && is_current(files_.last()))
    limit_last_read(files_.last());
  bool needs_turn = false;
  for (size_t i = 0; i < files_.size(); ++i) needs_turn |= files_[i].needs_reading();
  awaits_unpacking_ = needs_turn && !turns.take(this, turn_.key.path, turn_.now(), files_.waker());
  const bool has_more = !awaits_unpacking_ && read_files(buffers);
  if (has_more || is_refused_) return has_more;
  for (size_t i = 0; i < files_.size(); ++i) files_[i].drop_source();
  if (!awaits_unpacking_) turns.give_back(this, turn_.key.path, turn_.now());
  return false;
}

// Returns whether there may be more data to read at once.
bool Tail::read_files(ReadBuffers& buffers) {
  int budget = chunks_a_turn;
  const bool is_last_read = is_retired();
  for (size_t i = 0; i < files_.size(); ++i) {
    LogFile& file = files_[i];
    if (!file.is_open()) continue;
    if (!is_current(file)) {
      file.look();
      file.forget_check();
    }
    if (is_last_read && is_current(file)) limit_last_read(file);
    if (!read_file(file, buffers, budget)) return !is_refused_;
    LogFile* const successor = i + 1 < files_.size() ? &files_[i + 1] : nullptr;
    const LogFile::Joining joining = join_cut_line(file, successor, buffers);
    if (joining == LogFile::Joining::awaits_end) return false;
    if (joining == LogFile::Joining::none) read_rest(file, successor, buffers);
    if (is_refused_) return false;
    if (!is_last_read || is_interrupted(file)) continue;
    if (!file.has_ended() && file.links() > 0 && !is_at_path(file.open_inode()) &&
        has_writer(file.descriptor()) == true && !has_lost_link()) {
      ++turn_.counters.vanished;
      turn_.report_once("a rotated file may get more lines", "its target has ended");
    }
    file.end_here();
  }
  return false;
}

// Limits a removed target to the data that its file had at the time of the removal.
void Tail::limit_last_read(LogFile& file) {
  const bool is_rotated = size_at_retirement(file.inode()) < 0 && !is_at_path(file.inode());
  if (file.has_ended() || is_rotated) return;
  const int64_t rest =
      size_at_retirement(file.inode()) - (turn_.is_compressed() ? 0 : file.position());
  if (rest > last_read_bytes_max)
    files_.count_lost(file, rest, "a target was removed long before its file was read to its end");
  if (rest <= 0 || rest > last_read_bytes_max) file.end_here();
  if (!turn_.is_compressed()) file.end_at(file.position() + std::max<int64_t>(rest, 0));
}

// Tells stages when to stop waiting for the rest of a line. A rotation doesn't count as an end,
// because the line may continue in the next file.
void Tail::announce_end(SteadyTime looked_at) {
  if (files_.empty()) return;
  const bool is_all_read = !turn_.is_behind;
  const LogFile& last = files_.last();
  const bool is_gone = turn_.is_missing && last.links() == 0 &&
                       last.position() >= last.text_size() &&
                       (!last.is_open() || has_writer(last.descriptor()) != true);
  const bool has_ended = is_all_read && (is_gone || last.has_ended());
  is_held_back_ = is_refused_ || (is_held_back_ && !is_all_read);
  const SourceState state = is_held_back_ ? SourceState::held_back : SourceState::open;
  for (size_t i = 0; i < files_.size(); ++i) {
    files_[i].ledger()->set_source_state(has_ended ? SourceState::ended : state);
    if (is_all_read && !turn_.has_news && !last.awaits_check())
      files_[i].ledger()->set_caught_up(looked_at);
  }
}

// Removing a link is a way to end a target, and no rotation.
bool Tail::has_lost_link() const {
  std::error_code ignored;
  return path_.is_link() && !std::filesystem::is_symlink(turn_.key.path, ignored);
}

bool Tail::is_deleted() const {
  return !inspect(turn_.key.path) &&
         count_rotated(turn_.environment.directories, turn_.key.path) == 0;
}

int64_t Tail::abandon_deleted() {
  if (!is_open_ || !turn_.is_missing || !is_deleted()) return 0;
  int64_t lost = 0;
  for (size_t i = 0; i < files_.size(); ++i) {
    LogFile& file = files_[i];
    if (!file.is_open() || file.has_ended() || turn_.is_compressed()) continue;
    file.look();
    const int64_t rest = file.text_size() - (is_refused_ ? file.committed() : file.position());
    if (file.links() > 0 || rest <= 0) continue;
    files_.count_lost(file, rest, "a deleted file was not read to its end before its reader ended");
    // The next run counts as lost all text that the file's mark shows as not delivered.
    file.mark().set_print(Print::of_file(file.descriptor(), file.text_size()));
    lost += rest;
  }
  return lost;
}

void Tail::announce_pause() {
  bool is_settled = true;
  for (size_t i = 0; is_open_ && i < files_.size(); ++i) is_settled &= files_[i].is_settled();
  if (is_settled) return;
  const bool is_gone = is_deleted();
  SourceState state = SourceState::ended;
  for (size_t i = files_.size(); i-- > 0;) {
    LogFile& file = files_[i];
    if (file.is_open() && !file.has_ended() && !is_gone) {
      file.look();
      const bool is_behind =
          is_held_back_ || turn_.is_compressed() || file.position() < file.text_size();
      // After a rotation, a container runtime may be about to open the next file.
      const bool is_rotated = !is_at_path(file.open_inode());
      if (is_behind)
        state = SourceState::paused_behind;
      else if (state == SourceState::ended &&
               (is_rotated || has_writer(file.descriptor()) != false))
        state = SourceState::paused;
    }
    file.ledger()->set_source_state(state);
  }
}

// Returns whether the file was read to its end, rather than stopped by `budget` or refused data.
bool Tail::read_file(LogFile& file, ReadBuffers& buffers, int& budget) {
  const bool is_plain = !turn_.is_compressed();
  // An earlier run may have read the file with decompression.
  const bool is_unknown = !std::exchange(has_read_, true) || file.position() == 0;
  if (is_plain && is_unknown && file.size() > 0 && is_archive(file.descriptor())) {
    // Compressed bytes aren't lines, and the content was read before it was compressed.
    if (!is_past_of_a_target(turn_))
      turn_.report_once("left alone, since it is compressed", "no decompression is configured");
    file.end_here();
  }
  if (is_plain && file.position() == 0 && file.size() > 0 &&
      (!is_at_path(file.open_inode()) || is_past_of_a_target(turn_)) &&
      is_being_shredded(file.descriptor()))
    file.end_here();
  while (true) {
    switch (file.read_some(buffers, *series_, turn_.counters)) {
      case LogFile::Progress::more:
        has_progress_ = true;
        if (--budget == 0) return false;
        break;
      case LogFile::Progress::at_end:
        return true;
      case LogFile::Progress::refused:
        is_refused_ = true;
        return false;
      case LogFile::Progress::failed:
        turn_.report_once("failed to tail file", file.error());
        turn_.is_hindered = true;
        // Other files are still read. A file that can't be decompressed is skipped until it
        // changes.
        if (is_plain) return true;
        if (is_current(file))
          if (const auto info = inspect(file.descriptor())) turn_.failed = *info;
        file.end_here();
        return true;
    }
  }
}

// With copytruncate, a line can be split: it begins in the copy and ends in the next file.
LogFile::Joining Tail::join_cut_line(LogFile& file, LogFile* successor, ReadBuffers& buffers) {
  using enum LogFile::Joining;
  if (file.settle_joined_rest()) return joined;
  if (successor == nullptr || file.has_ended() || is_retired() || turn_.is_compressed())
    return none;
  const ReadMark log = files_.last().mark();
  const bool was_truncated = log.born_ns() != 0 && log.begun_ns() > log.born_ns();
  if (!was_truncated || file.mark().born_ns() <= log.born_ns()) return none;
  const LogFile::Joining joining = file.join_rest_to(*successor, buffers);
  if (joining != awaits_end) return joining;
  Duration timeout = turn_.settings->partial_line_timeout;
  if (timeout == Duration::zero())
    timeout = has_writer(successor->descriptor()) == false ? rest_timeout : cut_line_timeout;
  return is_current(*successor) && turn_.now() - file.grown_at() < timeout ? awaits_end : none;
}

// The data after the last newline becomes a line when nothing more will follow.
void Tail::read_rest(LogFile& file, const LogFile* successor, ReadBuffers& buffers) {
  const bool is_compressed = turn_.is_compressed();
  if (file.has_ended() || (!is_compressed && file.awaits_text() && is_interrupted(file))) return;
  const Duration quiet = turn_.now() - file.grown_at();
  if (is_current(file) && !is_compressed) {
    const Duration timeout = turn_.settings->partial_line_timeout;
    if (timeout == Duration::zero() || quiet < timeout) return;
  } else if (!is_compressed && quiet < rest_timeout && !is_retired() &&
             (successor == nullptr || successor->size() == 0)) {
    return;
  }
  const auto progress = file.read_rest(buffers, *series_, turn_.counters);
  is_refused_ = progress == LogFile::Progress::refused;
  // A compressed file doesn't grow, so it is ended here, which frees its decompressor.
  if (!is_compressed || is_refused_) return;
  file.end_here();
  files_.mark_text(file);
}

bool Tail::is_current(const LogFile& file) const {
  return &file == &files_.last() && !turn_.is_missing && !path_.is_waiting();
}

// Tells whether a file that has left its path will get no more lines.
bool Tail::is_over(LogFile& file) const {
  if (is_current(file) || !file.is_open() || file.has_ended() || !file.is_settled()) return false;
  if (turn_.is_compressed()) return false;
  if (file.position() < file.text_size()) return false;
  const SteadyTime now = turn_.now();
  // The last file stays open for a while, so that its replacement can be compared with it.
  const bool is_last = &file == &files_.last();
  if (is_last && (path_.is_waiting() || now - file.changed_at() < deleted_timeout)) return false;
  const Duration quiet = now - file.grown_at();
  const auto is_written = has_writer(file.descriptor());
  // If the path is a link that now points elsewhere, later lines may be another target's.
  const bool is_promoted = !is_last && is_written != false &&
                           turn_.environment.open_files.is_log_of_other(file.open_inode(), *this) &&
                           !file.has_moved();
  if (is_written == false || is_promoted) {
    const int64_t modified_before = file.modified_ns();
    file.look();  // The last lines may have been written just before the writer closed it.
    return file.position() >= file.text_size() &&
           (!file.awaits_text() || file.modified_ns() == modified_before);
  }
  if (files_.size() > rotated_many) return quiet >= rotated_timeout_short;
  // A writer that hasn't used the next log yet may not know of the rotation at all.
  const bool may_be_unaware =
      !is_last && file.links() > 0 && file.size() > 0 && files_.last().size() == 0;
  if (is_written == true || may_be_unaware) return false;
  return quiet >= (file.links() == 0 ? deleted_timeout : rotated_timeout);
}

bool Tail::is_finished(const LogFile& file) const {
  if (!file.is_settled()) return false;
  const bool is_last = &file == &files_.last();
  // The last file is finished last, or another one would count as the file under the path.
  if (is_retired())
    return (file.has_ended() || !file.is_open() || is_given_away(file)) &&
           (!is_last || files_.size() == 1);
  if (is_current(file)) return false;
  if (file.has_ended() || is_given_away(file)) return true;
  const SteadyTime now = turn_.now();
  // A new file under the path may continue the last one, and a copy of a replaced file may appear
  // later. The files are remembered until then.
  if (file.is_let_go())
    return !is_last && (file.links() > 0 || file.is_handed_over() ||
                        now - file.grown_at() >= continuation_timeout);
  if (file.failed_since()) return now - *file.failed_since() >= rotated_timeout;
  return turn_.is_compressed() && !turn_.is_behind && now - file.grown_at() >= rotated_timeout;
}

// Tells whether another target now reads the file under its own path, while this target's path has
// no file. A copy of the file may still appear here soon.
bool Tail::is_given_away(const LogFile& file) const {
  if (!turn_.is_missing || is_held_back_ || !(file.inode() == wanted_)) return false;
  const SteadyTime now = turn_.now();
  return file.is_let_go() || now >= lingers_until() - (linger_time - deleted_timeout);
}

void Tail::finish_files() {
  for (size_t i = 0; i < files_.size();) {
    LogFile& file = files_[i];
    if (is_over(file)) files_.let_go(file);
    if (is_finished(file))
      files_.finish(file);
    else
      ++i;
  }
}

// Reports why the file can't be read. A folder or a missing file isn't reported, unless the missing
// path looks like an unexpanded pattern.
void Tail::show_problem() {
  const bool has_failed = turn_.failed && turn_.failed->is_regular && !turn_.is_missing;
  const bool is_stuck =
      (turn_.is_hindered && !turn_.has_lost_folder) || path_.is_locked_out() || has_failed;
  const std::string& path = turn_.key.path;
  const std::string_view hint = turn_.settings->pattern_hint;
  if (turn_.is_missing && !has_begun() && !hint.empty() &&
      path.find_first_of("*?[{") != std::string::npos)
    return set_problem(fmt::format("there is no file {}; {}", path, hint));
  const std::string& error = turn_.reported;
  if (!is_stuck || error.empty()) return set_problem({});
  set_problem(error.contains(path) ? error : path + ": " + error);
}

Tail::Next Tail::next(bool has_more) {
  if (is_retired() && files_.empty()) {
    files_.leave();
    return {.is_over = true};
  }
  if (std::exchange(turn_.has_news, false) || has_more) return {.at_once = true};
  return {.after = next_pause()};
}

Duration Tail::next_pause() {
  const SteadyTime now = turn_.now();
  if (now < begin_at_) return begin_at_ - now;
  if (path_.is_skipped()) return sweep_interval;
  bool has_open = false;
  bool is_polled = false;
  for (size_t i = 0; i < files_.size(); ++i) {
    has_open |= files_[i].is_open();
    is_polled |= files_[i].is_open() && (!files_[i].is_watched() || files_[i].awaits_text());
  }
  set_notified(has_open && !is_polled);
  // If the missing file reappears, a file notification arrives.
  if (is_lingering() && turn_.is_missing && !has_open) return lingers_until() - now;
  const TailSettings& settings = *turn_.settings;
  const LogFile* last = files_.empty() ? nullptr : &files_.last();
  Duration after = sweep_interval;
  const auto at_most = [&](Duration limit) { after = std::min(after, limit); };
  refused_pause_ = is_refused_ ? grown_pause(refused_pause_, refused_pause_min, refused_pause_max)
                               : Duration::zero();
  if (is_refused_) at_most(refused_pause_);
  if (turn_.is_hindered || path_.awaits_permission()) at_most(hindered_interval);
  if (has_scarce_descriptor()) at_most(takeover_interval);
  if (last != nullptr && last->is_doubtful()) at_most(doubtful_interval);
  poll_pause_ = has_progress_ ? settings.poll_min
                              : grown_pause(poll_pause_, settings.poll_min, settings.poll_max);
  const bool has_partial_line = last != nullptr && last->position() < last->text_size();
  if (has_partial_line && settings.partial_line_timeout > Duration::zero())
    at_most(settings.partial_line_timeout);
  if (is_lingering()) poll_pause_ = linger_interval;
  if (is_polled || turn_.is_missing || last == nullptr)
    at_most(std::max<Duration>(poll_pause_, 10ms));
  if (path_.is_link()) at_most(link_interval);
  if (path_.is_waiting() || path_.awaits_delivery()) at_most(takeover_interval);
  if (files_.size() > 1 || (turn_.is_missing && last != nullptr) || is_retired())
    at_most(rotated_interval);
  return after;
}

}  // namespace alloy::file_tail

// Lets a stage hold back single lines of a file's batch. If it held the delivery of the whole
// batch, every line forwarded since then would be repeated after a kill.
//
// The file's reader attaches the text of the batch to its delivery. A line is found in that text by
// its address, so the components in between need no support for this.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "signals/delivery.h"

namespace alloy {

enum class SourceState : unsigned char {
  unknown,
  open,
  held_back,  // The source has more lines, but its receivers are full.
  // A paused source has stopped, and its next run rereads the undelivered lines.
  paused,         // The file may still get more lines.
  paused_behind,  // The file already has unread lines.
  ended,
};

// Says where a batch lies in its file, for receivers that need to know what came before it.
struct FilePlace {
  // Identifies the file across renames, and expires once the file is gone.
  std::weak_ptr<const void> file;
  int64_t begin = 0;
  int64_t end = 0;
  // read_earlier() visits the lines from the offset `from` up to `begin`, until `visit` returns
  // false. It blocks, and returns `begin`, or the offset to resume from if it has taken long.
  using Visit = std::function<bool(std::string_view line)>;
  std::function<int64_t(int64_t from, const Visit& visit)> read_earlier;
};

// Creates the delivery of a batch from a file, whose reader keeps `state` up to date. All files of
// one log share `log`; if it is null, the file counts as a log of its own.
DeliveryPointer make_file_delivery(Delivery::Settled settled,
                                   std::shared_ptr<const std::atomic<SourceState>> state,
                                   std::function<bool(SteadyTime)> catch_up = {},
                                   std::shared_ptr<const void> log = nullptr);
// Makes the lines of such a batch available to hold_line(). The text and the place have to stay
// valid until detach_held_lines() is called.
void offer_lines(const DeliveryPointer& batch, std::string_view text, const FilePlace& place);
// Returns null unless the batch is being offered.
const FilePlace* place_of(const DeliveryPointer& batch);
// Ends the offer. Each stretch of the text that is still held gets a delivery of its own.
void detach_held_lines(const DeliveryPointer& batch,
                       const std::function<DeliveryPointer(std::string_view lines)>& begin);

// Creates the delivery of a source that stores the whole batch while a receiver keeps any of it,
// and then goes on. It never reads these lines again, and can't repeat only some of them.
DeliveryPointer make_storing_delivery(Delivery::Settled settled);
bool is_storing(const DeliveryPointer& delivery);

// Describes where a line came from. The caller of a stage owns the data of both members.
struct LineOrigin {
  std::string_view line = {};  // The line's original text within the batch.
  // A line that was held back has these holds instead of `line`.
  std::span<const DeliveryPointer> parts = {};
};

// Adds a hold for the line to `holds`. It covers only the line if possible, or else its whole
// batch.
void hold_line(const DeliveryPointer& batch, LineOrigin origin,
               std::vector<DeliveryPointer>& holds);
// Moves the holds to `released`, except those that `batch` covers.
void release_holds(std::vector<DeliveryPointer> holds, const DeliveryPointer& batch,
                   std::vector<DeliveryPointer>& released);
// Returns one delivery for the output of `batch` (which may be null) and the released lines. If
// lines were released, the delivery is new, so that they aren't mistaken for a retried batch.
DeliveryPointer with_released(const DeliveryPointer& batch, std::vector<DeliveryPointer> released);

// Identifies the log of a batch across rotations and changes of labels. It is null unless the batch
// comes from a file.
std::shared_ptr<const void> log_of(const DeliveryPointer& batch);
SourceState source_state(const DeliveryPointer& hold);
// Returns whether the hold's reader has passed on all lines that its log had at this time, which
// must not be in the future. Otherwise, the reader is asked to do so. Other sources count as done.
bool catch_up(const DeliveryPointer& hold, SteadyTime time);
// Tells whether no more lines will come in this run.
inline bool has_stopped(SourceState state) { return state >= SourceState::paused; }

enum class TextEnd : unsigned char { missing, unknown };
// Fails the holds of a possibly incomplete text if the next run will reread exactly their lines,
// and returns whether it did. As there may be no next run, a text that may be complete is only left
// if later lines are left too.
bool leave_to_next_run(std::span<const DeliveryPointer> holds, TextEnd end);

}  // namespace alloy

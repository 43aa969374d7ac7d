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
  // In the next two states, the source has stopped and will reread its undelivered lines.
  paused,         // The file may still get more lines.
  paused_behind,  // Paused, and the file already has unread lines.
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
// Makes a file batch's lines available to hold_line(). `text` and `place` have to stay valid until
// detach_held_lines() is called.
void offer_lines(const DeliveryPointer& batch, std::string_view text, const FilePlace& place);
// Returns the batch's location in its file, or null unless offer_lines() is in effect.
const FilePlace* place_of(const DeliveryPointer& batch);
// Ends offer_lines(). Each range of lines that is still held gets a Delivery of its own.
void detach_held_lines(const DeliveryPointer& batch,
                       const std::function<DeliveryPointer(std::string_view lines)>& begin);

// Creates the acknowledgement for a source that stores the whole batch while a receiver holds any
// of it, and then reads on. Such a source never rereads these lines, and can't repeat only some.
DeliveryPointer make_storing_delivery(Delivery::Settled settled);
bool is_storing(const DeliveryPointer& delivery);

// Describes where a line came from. The caller of a stage owns the data of both members.
struct LineOrigin {
  std::string_view line = {};  // The line's original text within the batch.
  // For a line that was held back, the acknowledgements of its parts replace `line`.
  std::span<const DeliveryPointer> parts = {};
};

// Adds a hold for the line to `holds`. It covers only the line if possible, or else its whole
// batch.
void hold_line(const DeliveryPointer& batch, LineOrigin origin,
               std::vector<DeliveryPointer>& holds);
// Moves the acknowledgements of held lines to `released`, except those that `batch` covers.
void release_holds(std::vector<DeliveryPointer> holds, const DeliveryPointer& batch,
                   std::vector<DeliveryPointer>& released);
// Returns one acknowledgement (Delivery) for the output of `batch`, which may be null, and the
// released lines. It is a new one if lines were released, so they aren't taken for a retried batch.
DeliveryPointer with_released(const DeliveryPointer& batch, std::vector<DeliveryPointer> released);

// Identifies the log of a batch across rotations and changes of labels. It is null unless the batch
// comes from a file.
std::shared_ptr<const void> log_of(const DeliveryPointer& batch);
SourceState source_state(const DeliveryPointer& hold);
// Tells whether the reader of the held line has passed on all lines that its log had at `time`,
// which must not be in the future. If not, it is asked to. Sources without files count as done.
bool catch_up(const DeliveryPointer& hold, SteadyTime time);
// Tells whether the source has stopped, and sends no more lines until it is started again.
inline bool has_stopped(SourceState state) { return state >= SourceState::paused; }

enum class TextEnd : unsigned char { missing, unknown };
// Fails the acknowledgements of a possibly incomplete text if exactly its lines will be reread
// after a restart, and returns whether it did. As there may be no restart, a text that may be
// complete is only given up if later lines are too.
bool leave_to_next_run(std::span<const DeliveryPointer> holds, TextEnd end);

}  // namespace alloy

// Lets a stage wait with single lines of a file's batch. If it kept the batch's delivery instead, a
// kill would repeat every line that has gone on since.
//
// The file's reader attaches the text of the batch to its delivery. A line is found in that text by
// its address, so components in between need to know nothing of this.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "signals/delivery.h"

namespace alloy {

enum class SourceState : unsigned char {
  unknown,
  open,
  held_back,  // It has more lines, but its receivers are full.
  // It has stopped, and its next run reads again what hasn't been delivered:
  paused,         // Its file may still get more lines.
  paused_behind,  // Its file has more lines already.
  ended,
};

// Says where a batch lies in its file, for receivers that need to know what came before it.
struct FilePlace {
  std::weak_ptr<const void> file;  // It stays the same under any name, and expires after the file.
  int64_t begin = 0;
  int64_t end = 0;
  // Shows the lines from an offset up to `begin`, until `visit` returns false. Returns `begin`, or
  // the offset to go on from if it has taken long. Blocks.
  using Visit = std::function<bool(std::string_view line)>;
  std::function<int64_t(int64_t from, const Visit& visit)> read_earlier;
};

// Creates the delivery of a batch from a file, whose reader keeps `state` up to date.
DeliveryPointer make_file_delivery(Delivery::Settled settled,
                                   std::shared_ptr<const std::atomic<SourceState>> state);
// Makes the lines of such a batch available to hold_line(). The text and the place have to stay
// valid until detach_held_lines() is called.
void offer_lines(const DeliveryPointer& batch, std::string_view text, const FilePlace& place);
// Returns null unless the batch is being offered.
const FilePlace* place_of(const DeliveryPointer& batch);
// Ends the offer. Each stretch of the text that is still held gets a delivery of its own.
void detach_held_lines(const DeliveryPointer& batch,
                       const std::function<DeliveryPointer(std::string_view lines)>& begin);

// Says what a line was made of. The caller of a stage owns both.
struct LineOrigin {
  std::string_view line = {};                   // This is the text that came in the batch.
  std::span<const DeliveryPointer> parts = {};  // A line that was held back has these instead.
};

// Adds to `holds` what has to wait for the line: the line alone if possible, or else its batch.
void hold_line(const DeliveryPointer& batch, LineOrigin origin,
               std::vector<DeliveryPointer>& holds);
// Moves the holds to `released`, except those that `batch` covers.
void release_holds(std::vector<DeliveryPointer> holds, const DeliveryPointer& batch,
                   std::vector<DeliveryPointer>& released);

SourceState source_state(const DeliveryPointer& hold);
// Tells whether no more lines will come in this run.
inline bool has_stopped(SourceState state) { return state >= SourceState::paused; }

enum class TextEnd : unsigned char { missing, unknown };
// Fails the holds of a text that may go on, if the next run will then read exactly their lines
// again. Returns whether it has. There may be no next run, so a text that may be complete is only
// left if later lines are left too.
bool leave_to_next_run(std::span<const DeliveryPointer> holds, TextEnd end);

}  // namespace alloy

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
  paused,     // It has stopped, and its next run reads again what hasn't been delivered.
  ended,
};

// Creates the delivery of a batch from a file, whose reader keeps `state` up to date.
DeliveryPointer make_file_delivery(Delivery::Settled settled,
                                   std::shared_ptr<const std::atomic<SourceState>> state);
// Makes the lines of such a batch available to hold_line(). The text has to stay valid until
// detach_held_lines() is called.
void offer_lines(const DeliveryPointer& batch, std::string_view text);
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
// Fails the holds if the next run will then read exactly their lines again. Returns whether it has.
bool leave_to_next_run(std::span<const DeliveryPointer> holds);

}  // namespace alloy

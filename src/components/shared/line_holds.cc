#include "components/shared/line_holds.h"

#include <algorithm>
#include <utility>

#include "base/mutex.h"

namespace alloy {
namespace {

struct LineHold {
  // The ranges of the batch's text that stages hold back. Empty once the batch has been passed on.
  std::vector<std::string_view> stretches;
  // The acknowledgements that wait for these lines: first the batch's, then one per held range.
  std::vector<DeliveryPointer> waiting;
  bool is_shared = false;  // True if other receivers got the same lines.
};

struct OfferedLines {
  std::shared_ptr<const std::atomic<SourceState>> state;
  std::function<bool(SteadyTime)> catch_up;
  std::shared_ptr<const void> log;
  Mutex mutex;  // The mutex also guards the `stretches` of the holds.
  std::string_view text GUARDED_BY(mutex);
  const FilePlace* place GUARDED_BY(mutex) = nullptr;
  std::vector<std::weak_ptr<Delivery>> holds GUARDED_BY(mutex);
};

// This is the deleter of a delivery's shared_ptr, so every copy of the pointer can reach it.
struct LinesAttachment {
  std::shared_ptr<OfferedLines> lines;
  // This is null for the batch's own acknowledgement. The acknowledgement's callback owns it.
  LineHold* hold = nullptr;
  void operator()(Delivery* delivery) const { delete delivery; }
};

struct StoringMark : std::default_delete<Delivery> {};

const LinesAttachment* attachment_of(const DeliveryPointer& delivery) {
  return std::get_deleter<LinesAttachment>(delivery);
}

DeliveryPointer make_attached(Delivery::Settled settled, LinesAttachment attachment) {
  DeliveryPointer delivery(new Delivery(std::move(settled)), std::move(attachment));
  delivery->mark_stored();
  return delivery;
}

DeliveryPointer make_line_hold(const DeliveryPointer& batch) {
  auto hold = std::make_unique<LineHold>();
  hold->waiting.push_back(batch);
  hold->is_shared = batch->is_shared();
  LinesAttachment attachment{.lines = attachment_of(batch)->lines, .hold = hold.get()};
  return make_attached(
      [hold = std::move(hold)](const Delivery::Settlement& settlement) {
        if (settlement.outcome == Delivery::Outcome::delivered) return;
        for (const DeliveryPointer& delivery : hold->waiting) delivery->fail(settlement.refusal);
      },
      std::move(attachment));
}

// Returns the line of the text in which `part` lies, with its newline, or nothing.
std::string_view line_around(std::string_view part, std::string_view text) {
  const size_t at =
      reinterpret_cast<uintptr_t>(part.data()) - reinterpret_cast<uintptr_t>(text.data());
  if (at >= text.size()) return {};
  const size_t begin = text.substr(0, at).rfind('\n') + 1;
  const size_t newline = text.find('\n', at + part.size());
  return text.substr(begin, newline == text.npos ? newline : newline + 1 - begin);
}

bool hold_single_line(const DeliveryPointer& batch, std::string_view part,
                      std::vector<DeliveryPointer>& holds) {
  const LinesAttachment* source = attachment_of(batch);
  if (source == nullptr || source->hold != nullptr) return false;
  OfferedLines& lines = *source->lines;
  const MutexLock lock(lines.mutex);
  const std::string_view line = line_around(part, lines.text);
  if (line.empty()) return false;
  const LinesAttachment* last = holds.empty() ? nullptr : attachment_of(holds.back());
  if (last == nullptr || last->lines != source->lines || last->hold == nullptr ||
      last->hold->stretches.empty()) {
    if (!lines.holds.empty() && lines.holds.back().expired()) lines.holds.pop_back();
    lines.holds.push_back(holds.emplace_back(make_line_hold(batch)));
    last = attachment_of(holds.back());
  }
  std::vector<std::string_view>& stretches = last->hold->stretches;
  if (!stretches.empty() && stretches.back().end() == line.begin())
    stretches.back() = {stretches.back().begin(), line.end()};
  else
    stretches.push_back(line);
  return true;
}

}  // namespace

DeliveryPointer make_file_delivery(Delivery::Settled settled,
                                   std::shared_ptr<const std::atomic<SourceState>> state,
                                   std::function<bool(SteadyTime)> catch_up,
                                   std::shared_ptr<const void> log) {
  auto lines = std::make_shared<OfferedLines>();
  lines->log = log != nullptr ? std::move(log) : state;
  lines->state = std::move(state);
  lines->catch_up = std::move(catch_up);
  return make_attached(std::move(settled), {.lines = std::move(lines)});
}

DeliveryPointer make_storing_delivery(Delivery::Settled settled) {
  return {new Delivery(std::move(settled)), StoringMark()};
}

bool is_storing(const DeliveryPointer& delivery) {
  return std::get_deleter<StoringMark>(delivery) != nullptr;
}

void offer_lines(const DeliveryPointer& batch, std::string_view text, const FilePlace& place) {
  OfferedLines& lines = *attachment_of(batch)->lines;
  const MutexLock lock(lines.mutex);
  lines.text = text;
  lines.place = &place;
}

const FilePlace* place_of(const DeliveryPointer& batch) {
  const LinesAttachment* attachment = attachment_of(batch);
  if (attachment == nullptr) return nullptr;
  OfferedLines& lines = *attachment->lines;
  const MutexLock lock(lines.mutex);
  return lines.place;
}

void detach_held_lines(const DeliveryPointer& batch,
                       const std::function<DeliveryPointer(std::string_view lines)>& begin) {
  OfferedLines& lines = *attachment_of(batch)->lines;
  std::vector<std::weak_ptr<Delivery>> holds;
  {
    const MutexLock lock(lines.mutex);
    lines.text = {};  // With the text cleared, no other thread can access the held ranges.
    lines.place = nullptr;
    holds.swap(lines.holds);
  }
  for (const auto& each : holds) {
    const DeliveryPointer alive = each.lock();
    if (alive == nullptr) continue;
    LineHold& hold = *attachment_of(alive)->hold;
    hold.waiting.clear();
    for (const std::string_view stretch : std::exchange(hold.stretches, {}))
      hold.waiting.push_back(begin(stretch));
  }
}

void hold_line(const DeliveryPointer& batch, LineOrigin origin,
               std::vector<DeliveryPointer>& holds) {
  if (origin.parts.empty() && hold_single_line(batch, origin.line, holds)) return;
  for (const DeliveryPointer& each : origin.parts.empty() ? std::span(&batch, 1) : origin.parts)
    if (each != nullptr && (holds.empty() || holds.back() != each)) holds.push_back(each);
}

void release_holds(std::vector<DeliveryPointer> holds, const DeliveryPointer& batch,
                   std::vector<DeliveryPointer>& released) {
  const LinesAttachment* source = attachment_of(batch);
  for (DeliveryPointer& hold : holds) {
    const LinesAttachment* held = attachment_of(hold);
    const bool is_within = source != nullptr && source->hold == nullptr && held != nullptr &&
                           held->lines == source->lines;
    if (hold != batch && !is_within) released.push_back(std::move(hold));
  }
}

DeliveryPointer with_released(const DeliveryPointer& batch, std::vector<DeliveryPointer> released) {
  std::erase(released, nullptr);
  std::erase(released, batch);
  if (released.empty()) return batch;
  if (batch != nullptr) released.push_back(batch);
  // The released lines keep their batches' rule that a full writer must not hold back the others.
  const bool is_stored = std::ranges::all_of(released, &Delivery::is_stored);
  const bool are_storing = std::ranges::all_of(released, is_storing);
  const DeliveryPointer first = released.front();
  DeliveryPointer all = Delivery::join(std::move(released));
  if (all == first || are_storing) {
    const auto pass_failure = [joined = all](const Delivery::Settlement& settlement) {
      if (settlement.outcome == Delivery::Outcome::failed) joined->fail(settlement.refusal);
    };
    const LinesAttachment* attachment = attachment_of(first);
    all = are_storing  ? make_storing_delivery(pass_failure)
          : attachment ? make_attached(pass_failure, *attachment)
                       : Delivery::create(pass_failure);
  }
  if (is_stored) all->mark_stored();
  return all;
}

std::shared_ptr<const void> log_of(const DeliveryPointer& batch) {
  const LinesAttachment* attachment = attachment_of(batch);
  return attachment == nullptr ? nullptr : attachment->lines->log;
}

SourceState source_state(const DeliveryPointer& hold) {
  const LinesAttachment* attachment = attachment_of(hold);
  if (attachment == nullptr) return SourceState::unknown;
  return *attachment->lines->state;
}

bool catch_up(const DeliveryPointer& hold, SteadyTime time) {
  const LinesAttachment* attachment = attachment_of(hold);
  return attachment == nullptr || !attachment->lines->catch_up || attachment->lines->catch_up(time);
}

bool leave_to_next_run(std::span<const DeliveryPointer> holds, TextEnd end) {
  const auto is_read_again = [end](const DeliveryPointer& hold) {
    const SourceState state = source_state(hold);
    if (state != SourceState::paused && state != SourceState::paused_behind) return false;
    const LineHold* lines = attachment_of(hold)->hold;
    return lines != nullptr &&
           (end == TextEnd::missing || (state == SourceState::paused_behind && !lines->is_shared));
  };
  if (holds.empty() || !std::ranges::all_of(holds, is_read_again)) return false;
  for (const DeliveryPointer& hold : holds) hold->fail();
  return true;
}

}  // namespace alloy

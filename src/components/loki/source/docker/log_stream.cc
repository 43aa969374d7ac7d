#include "components/loki/source/docker/log_stream.h"

#include <cstring>
#include <optional>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"

namespace alloy::loki::source_docker {
namespace {

// A frame's head: the kind of output, three zeros, the size of what follows (big endian).
constexpr size_t head_size = 8;
constexpr size_t frame_size_max = 16 << 20;
// The engine splits lines that are longer; each part is a frame with a time of its own.
constexpr size_t part_size = 16 << 10;
constexpr size_t time_size_max = 64;
constexpr std::string_view engine_time = "2006-01-02T15:04:05.000000000Z ";
constexpr Duration engine_clock_lead_max = 1min;
// An unfinished line keeps no file open here, so it may wait longer than in a pipeline stage.
constexpr JoinLimits line_limits = {.quiet_max = 60s, .age_max = 60s, .bytes_max = 1 << 20};
// Docker 20.10 was seen to repeat 5,000 lines when it rotates its file.
constexpr size_t recent_parts_max = 16384;
// For a container with a terminal, Docker writes its own errors into the log stream.
constexpr std::string_view engine_error = "Error grabbing logs: ";
// Docker 20.10 may go back to the start of a new file of the driver `local` in the middle of a
// record. Its file is intact, so the next answer has the whole line.
constexpr std::string_view local_record_start = "\n\x06std";

enum class Kind : unsigned char { standard_input, standard_output, standard_error, system_error };

struct TimedText {
  int64_t timestamp_ns = 0;
  std::string_view text;
};

std::optional<TimedText> split_timestamp(std::string_view line) {
  static const TimeLayout layout("2006-01-02T15:04:05.999999999Z07:00");
  const size_t blank = line.substr(0, time_size_max).find(' ');
  if (blank == line.npos) return std::nullopt;
  const auto time = layout.parse(line.substr(0, blank));
  if (!time) return std::nullopt;
  return TimedText{.timestamp_ns = time->unix_nanoseconds(), .text = line.substr(blank + 1)};
}

// Returns the size of the first part, or 0 if that isn't known yet. A terminal's parts have no
// frames, so only the time of the next one shows where a part ends.
size_t terminal_part_size(std::string_view text, const std::optional<int64_t>& open_since) {
  // The engine replaces each byte of an invalid or cut character by three.
  constexpr size_t size_max = 3 * part_size + 2 * time_size_max;
  text = text.substr(0, size_max);
  const size_t newline = text.find('\n');
  if (newline == text.npos && text.size() < size_max) return 0;
  if (newline != text.npos) text = text.substr(0, newline + 1);
  // The last part of a long line may lack its line feed.
  for (size_t at = open_since ? text.find('\r') : text.npos; at != text.npos;
       at = text.find('\r', at + 1)) {
    const auto next = split_timestamp(text.substr(at + 1));
    if (next && next->timestamp_ns > *open_since && at < part_size + text.find(' ') &&
        text.substr(at + 1).find(' ') == text.find(' '))
      return at + 1;
  }
  const auto timed = text.size() > part_size ? split_timestamp(text) : std::nullopt;
  if (!timed || timed->text.size() <= part_size) return text.size();
  const std::string_view time = text.substr(0, text.size() - timed->text.size());
  if (split_timestamp(timed->text.substr(part_size))) return time.size() + part_size;
  const size_t from = time.size() + part_size;
  return std::min({text.find(time, from), text.find(engine_error, from), text.size()});
}

// Tells whether a text repeats itself, as a row of dots does.
bool is_periodic(std::string_view text) {
  return !text.empty() &&
         memmem(text.data() + 1, text.size() - 1, text.data(), text.size() / 2) != nullptr;
}

size_t size_in(std::string_view head) {
  const auto byte = [&](size_t i) { return static_cast<size_t>(static_cast<uint8_t>(head[i])); };
  return byte(4) << 24 | byte(5) << 16 | byte(6) << 8 | byte(7);
}

}  // namespace

LogStream::LogStream(Form form, MemoryBudget* memory, Engine engine)
    : form_(form), engine_(engine), joiner_(line_limits, memory) {}

void LogStream::set_latest_run(const LatestRun& run) {
  if (const auto timed = split_timestamp(run.started_at + ' '))
    run_started_ns_ = timed->timestamp_ns;
  clock_ = run.clock;
}

// A container's unterminated last line ends at the first timestamp after its restart. Unlike a time
// that the container printed itself, that timestamp lies between those of its neighbours.
size_t LogStream::next_part_size(std::string_view text) const {
  const size_t size = terminal_part_size(text, open_since());
  const std::string_view part = text.substr(0, size);
  constexpr std::string_view time_end = "Z ";
  constexpr size_t end_offset = engine_time.size() - time_end.size();
  for (size_t end = part.find(time_end, engine_time.size() + end_offset); end != part.npos;
       end = part.find(time_end, end + 1)) {
    const auto own = split_timestamp(part);
    if (!own || !run_started_ns_ || own->timestamp_ns >= *run_started_ns_) break;
    const auto inner = split_timestamp(part.substr(end - end_offset, engine_time.size()));
    if (!inner || !inner->text.empty() || inner->timestamp_ns <= own->timestamp_ns) continue;
    const auto next = split_timestamp(text.substr(size));
    const WallTime latest =
        next ? WallTime(Duration(next->timestamp_ns)) : clock_->wall() + engine_clock_lead_max;
    if (WallTime(Duration(inner->timestamp_ns)) <= latest) return end - end_offset;
  }
  return size;
}

Result<> LogStream::feed(std::string_view bytes, std::vector<LogLine>& lines, SteadyTime now) {
  now_ = now;
  unframed_ += bytes;
  std::string_view rest = unframed_;
  if (form_ == Form::frames) {
    TRY(take_frames(rest, lines));
  } else {
    while (const size_t size = next_part_size(rest)) {
      if (rest.starts_with(engine_error)) {
        auto failure = fail(fmt::format("error from daemon in stream: {}", rest.substr(0, size)));
        unframed_.clear();
        return failure;
      }
      take_part(Output::standard, rest.substr(0, size), lines);
      rest.remove_prefix(size);
    }
  }
  // Hundreds of readers may be waiting at once, so their buffers keep no spare capacity.
  if (rest.size() < unframed_.size())
    unframed_.erase(0, unframed_.size() - rest.size()).shrink_to_fit();
  return {};
}

Result<> LogStream::take_frames(std::string_view& rest, std::vector<LogLine>& lines) {
  while (rest.size() >= head_size) {
    const auto kind = static_cast<Kind>(rest[0]);
    const size_t size = size_in(rest);
    if (kind > Kind::system_error)
      return fail(fmt::format("unrecognized stream: {}", static_cast<int>(kind)));
    if (size > frame_size_max) return fail(fmt::format("a frame of {} bytes", size));
    if (rest.size() < head_size + size) break;
    std::string_view payload = rest.substr(head_size, size);
    if (kind == Kind::system_error)
      return fail(fmt::format("error from daemon in stream: {}", payload));
    if (engine_ == Engine::old_follower && payload.contains(local_record_start))
      return fail("the engine has sent a damaged line");
    while (!payload.empty()) {
      const size_t end = std::min(payload.find('\n'), payload.size() - 1) + 1;
      take_part(kind == Kind::standard_error ? Output::error : Output::standard,
                payload.substr(0, end), lines);
      payload.remove_prefix(end);
    }
    rest.remove_prefix(head_size + size);
  }
  return {};
}

void LogStream::take_part(Output output, std::string_view part, std::vector<LogLine>& lines) {
  std::optional<OpenLine>& line = open(output);
  const auto timed = split_timestamp(part);
  if (timed && engine_ == Engine::old_follower && is_repeated(output, timed->timestamp_ns, part))
    return;
  if (timed && observer_) observer_(timed->timestamp_ns, part.size());
  // The process that wrote the unfinished line has exited without a line break.
  if (line && timed && !line->is_split) end_line(output, {}, lines);
  if (!line)
    line = OpenLine{.timestamp_ns = timed ? std::optional(timed->timestamp_ns) : std::nullopt};
  if (timed) part = timed->text;
  if (part.ends_with('\n')) return end_line(output, part.substr(0, part.size() - 1), lines);
  const bool was_split =
      std::exchange(line->is_split, part.size() >= part_size || engine_ == Engine::podman);
  // Before Docker 23, the driver `local` sends the last part without its line break.
  if (was_split && !line->is_split && (form_ == Form::frames || (part.ends_with('\r') && !is_cut_)))
    return end_line(output, part, lines);
  if (line->timestamp_ns && !joiner_.append(joiner_.open(output), {.text = part}, now_))
    pass_piece(output, lines);
}

std::string LogStream::take_text(Output output) {
  auto* group = joiner_.find(output);
  if (group == nullptr) return {};
  std::string text = joiner_.take(*group).text;
  joiner_.close(output);
  return text;
}

void LogStream::pass_piece(Output output, std::vector<LogLine>& lines) {
  OpenLine& line = *open(output);
  lines.push_back({.output = output,
                   .timestamp_ns = *line.timestamp_ns,
                   .text = take_text(output),
                   .is_open = true});
}

void LogStream::end_line(Output output, std::string_view last, std::vector<LogLine>& lines) {
  const OpenLine ended = *std::exchange(open(output), std::nullopt);
  if (!ended.timestamp_ns) {
    ++untimed_;
    return;
  }
  LogLine line{.output = output, .timestamp_ns = *ended.timestamp_ns, .text = take_text(output)};
  line.text += last;
  line.other_held_bytes = held_bytes(other_than(output));
  if (line.text.ends_with('\r')) line.text.pop_back();
  lines.push_back(std::move(line));
}

// Detects line fragments that Docker sends again, in their original order. An older time isn't
// proof, as the clock may have been set back, nor is equal text, as a line may repeat itself.
bool LogStream::is_repeated(Output output, int64_t timestamp_ns, std::string_view part) {
  const size_t hash = std::hash<std::string_view>()(part) + static_cast<size_t>(output);
  if (repeats_left_ > 0 && recent_[recent_.size() - repeats_left_--] == hash) return true;
  repeats_left_ = 0;
  LastPart& last = last_[static_cast<size_t>(output)];
  const bool is_continuation = open(output) && timestamp_ns >= last.timestamp_ns;
  const bool is_old =
      timestamp_ns < std::max(last_[0].timestamp_ns, last_[1].timestamp_ns) ||
      (timestamp_ns == last.timestamp_ns &&
       (last.is_continuation || has_fine_clock_ || (has_nanoseconds_ && !has_coarse_clock_)));
  if (is_old || is_continuation) {
    const auto found = std::ranges::find(recent_, hash);
    if (found != recent_.end() &&
        !(is_continuation && is_periodic(part.substr(part.find(' ') + 1)))) {
      repeats_left_ = static_cast<size_t>(recent_.end() - found) - 1;
      return true;
    }
  }
  const Duration step(timestamp_ns > last.timestamp_ns && last.timestamp_ns > 0
                          ? timestamp_ns - last.timestamp_ns
                          : 0);
  // Only a busy log reveals a fine clock. Windows' coarse clock counts in units of 100 ns.
  has_coarse_clock_ |= !is_continuation && timestamp_ns == last.timestamp_ns;
  has_fine_clock_ |= step < 500us && step % 1us != 0ns;
  has_nanoseconds_ |= step % 100ns != 0ns;
  last = {.timestamp_ns = timestamp_ns, .is_continuation = is_continuation};
  recent_.push_back(hash);
  if (recent_.size() > recent_parts_max) recent_.pop_front();
  return false;
}

size_t LogStream::held_bytes(Output output) {
  const auto* group = joiner_.find(output);
  return group == nullptr ? 0 : group->bytes();
}

std::optional<int64_t> LogStream::open_since() const {
  std::optional<int64_t> oldest;
  for (const auto& line : open_)
    if (line && line->timestamp_ns && (!oldest || line->timestamp_ns < oldest))
      oldest = line->timestamp_ns;
  return oldest;
}

bool LogStream::is_within_long_line() const {
  return unframed_.size() >= part_size ||
         std::ranges::any_of(open_, [](const auto& line) { return line && line->is_split; });
}

void LogStream::flush(SteadyTime now, std::vector<LogLine>& lines) {
  for (const Output output : {Output::standard, Output::error})
    if (const auto* group = joiner_.find(output); group != nullptr && joiner_.is_due(*group, now))
      pass_piece(output, lines);
}

void LogStream::take_rest(std::vector<LogLine>& lines) {
  if (form_ == Form::terminal) {
    // feed() only splits records at a line break, so one is added.
    unframed_ += '\n';
    for (std::string_view rest = unframed_; rest.size() > 1;) {
      const size_t size = std::min(next_part_size(rest), rest.size() - 1);
      if (split_timestamp(rest)) take_part(Output::standard, rest.substr(0, size), lines);
      rest.remove_prefix(size);
    }
    unframed_.clear();
  }
}

void LogStream::cut_off(std::vector<LogLine>& lines) {
  is_cut_ = true;
  take_rest(lines);
  flush(SteadyTime::max(), lines);
}

void LogStream::finish(std::vector<LogLine>& lines) {
  if (form_ == Form::terminal && !unframed_.empty()) (void)feed("\n", lines, now_);
  for (const Output output : {Output::standard, Output::error})
    if (open(output)) end_line(output, {}, lines);
}

}  // namespace alloy::loki::source_docker

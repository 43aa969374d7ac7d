#include "components/loki/shared/pod_tail/pod_log_reader.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/kubernetes/times.h"

namespace alloy::loki {
namespace {

// Longer lines are handed on in pieces of this length.
constexpr size_t line_bytes_max = size_t{1} << 20;
constexpr size_t file_starts_max = 16;
constexpr size_t hashed_bytes_max = 1024;
constexpr int64_t microsecond_ns = 1000;

std::optional<int64_t> time_of_line(std::string_view line) {
  const size_t blank = line.find(' ');
  return blank == std::string_view::npos ? std::nullopt
                                         : kubernetes::parse_time(line.substr(0, blank));
}

// The kubelet writes its error right behind a line that has no newline.
size_t size_before_error(std::string_view line) {
  constexpr std::string_view errors[] = {
      "unable to retrieve container logs for ",
      "failed to create fsnotify watcher: ", "failed to watch file \"/",
      "failed to read log file \"/",
      "rpc error: code = NotFound desc = an error occurred when try to "};
  size_t size = line.size();
  for (const std::string_view error : errors) size = std::min(size, line.rfind(error));
  return size;
}

}  // namespace

std::string format_exact_position(const PodLogPosition& position) {
  const std::string open = position.open_bytes > 0 ? fmt::format("/{}", position.open_bytes) : "";
  const std::string older =
      position.older_lines > 0 ? fmt::format("+{}", position.older_lines) : "";
  return fmt::format("{}+{}{}{}", position.last_ns, position.lines_at_last, open, older);
}

std::optional<PodLogPosition> parse_exact_position(std::string_view text) {
  PodLogPosition position;
  const char* end = text.data() + text.size();
  const auto time = std::from_chars(text.data(), end, position.last_ns);
  if (time.ec != std::errc() || time.ptr == end || *time.ptr != '+') return std::nullopt;
  auto count = std::from_chars(time.ptr + 1, end, position.lines_at_last);
  if (count.ec == std::errc() && count.ptr != end && *count.ptr == '/')
    count = std::from_chars(count.ptr + 1, end, position.open_bytes);
  if (count.ec == std::errc() && count.ptr != end && *count.ptr == '+')
    count = std::from_chars(count.ptr + 1, end, position.older_lines);
  if (count.ec != std::errc() || count.ptr != end) return std::nullopt;
  return position;
}

size_t PodLogReader::read(std::string_view text, Part part, int64_t now_ns,
                          std::vector<PodLogLine>& lines) {
  size_t begin = 0;
  while (begin < text.size()) {
    const size_t end = text.find('\n', begin);
    const bool is_last_text = end == std::string_view::npos || end + 1 == text.size();
    if (is_last_text && !continues_ && text.size() - begin <= line_bytes_max &&
        !time_of_line(text.substr(begin))) {
      // Trailing text without a timestamp is a server error, unless more data follows it.
      if (part != Part::last) break;
      server_error_ = trim(text.substr(begin));
      return text.size();
    }
    if (end != std::string_view::npos) {
      add(text.substr(begin, end + 1 - begin), now_ns, lines);
      begin = end + 1;
      continue;
    }
    const bool is_too_long = text.size() - begin > line_bytes_max;
    if (part == Part::more_to_come && !is_too_long) break;
    const std::string_view open = text.substr(begin);
    const size_t size = part == Part::last ? size_before_error(open) : open.size();
    server_error_ = open.substr(size);
    add(open.substr(0, size), now_ns, lines);
    begin = text.size();
  }
  return begin;
}

void PodLogReader::add(std::string_view line, int64_t now_ns, std::vector<PodLogLine>& lines) {
  if (!continues_) begin_line(line, now_ns);
  continues_ = !line.ends_with('\n');
  const size_t begin = std::exchange(line_bytes_, line_bytes_ + line.size());
  if (!line_ns_) return;
  size_t known = begin;
  if (time_bytes_ > 0) {
    known = std::max(position_.open_bytes, time_bytes_);
    position_.open_bytes = continues_ ? std::max(known, line_bytes_) : 0;
  }
  line.remove_prefix(std::min(known - begin, line.size()));
  // A line whose text was already passed on in pieces leaves no empty entry.
  if (!line.empty() && (line != "\n" || known == time_bytes_)) lines.push_back({*line_ns_, line});
}

// Decides whether the line is passed on, and moves the position to it.
void PodLogReader::begin_line(std::string_view line, int64_t now_ns) {
  line_bytes_ = time_bytes_ = 0;
  const std::optional<int64_t> time = time_of_line(line);
  const bool is_first = !std::exchange(has_begun_, true);
  line_ns_.reset();
  if (!time) {
    // If a line began before the requested time, the kubelet sends its rest without a timestamp.
    const bool is_known = replayed_until_ && (is_first || replayed_until_->lines_at_last > 0);
    // A line without a timestamp gets the current time, but doesn't move the read position.
    if (!is_known) line_ns_ = now_ns;
    if (is_whole_log_) untimed_ns_ = now_ns;
    return;
  }
  time_bytes_ = line.find(' ') + 1;
  if (!first_ns_) first_ns_ = time;
  note_file_start(line, *time);
  const Known known = replayed_until_ ? replay(*time) : Known::no;
  if (known == Known::in_part) line_ns_ = time;
  if (known != Known::no) return;
  replayed_until_.reset();
  if (*time < std::max(position_.last_ns, untimed_ns_) - disorder_max_ns) {
    ++dropped_;
    return;
  }
  if (*time < position_.last_ns) {
    ++position_.older_lines;
    position_.open_bytes = 0;
  } else {
    position_ = {.last_ns = *time,
                 .lines_at_last = *time == position_.last_ns ? position_.lines_at_last + 1 : 1};
  }
  line_ns_ = time;
}

// A kubelet that has skipped files sends the newest one again for each of them.
void PodLogReader::note_file_start(std::string_view line, int64_t time_ns) {
  const auto hash = [&] { return std::hash<std::string_view>()(line.substr(0, hashed_bytes_max)); };
  if (time_ns > position_.last_ns) {
    if (time_ns == first_ns_ || Duration(time_ns - position_.last_ns) < file_life_min) return;
    if (file_starts_.size() == file_starts_max) file_starts_.erase(file_starts_.begin());
    file_starts_.push_back(hash());
    return;
  }
  // Equal lines may share the latest timestamp, and replayed lines may contain further pauses.
  const bool is_replaying = replayed_until_ && replayed_until_->lines_at_last > 0;
  if (time_ns < position_.last_ns && !is_replaying &&
      std::ranges::find(file_starts_, hash()) != file_starts_.end())
    replayed_until_ = position_;
}

// A line's place in the log, not only its time, says whether it was already passed on.
PodLogReader::Known PodLogReader::replay(int64_t time_ns) {
  PodLogPosition& left = *replayed_until_;
  if (position_.lines_at_last == 0)
    return time_ns / microsecond_ns <= left.last_ns / microsecond_ns ? Known::wholly : Known::no;
  if (time_ns > left.last_ns) {
    has_gap_ = left == position_;
    return Known::no;
  }
  if (time_ns < left.last_ns - disorder_max_ns) return Known::wholly;
  if (time_ns < left.last_ns && left.lines_at_last > 0) return Known::wholly;
  uint64_t& count = time_ns == left.last_ns ? left.lines_at_last : left.older_lines;
  if (count == 0) return Known::no;
  --count;
  const bool is_last = left.lines_at_last == 0 && left.older_lines == 0;
  return is_last && left.open_bytes > 0 ? Known::in_part : Known::wholly;
}

}  // namespace alloy::loki

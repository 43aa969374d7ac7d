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
// Two tasks of the container's runtime write standard output and standard error into one log, so
// that a line may be a little older than the one before it.
constexpr int64_t disorder_max_ns = 1'000'000'000;

std::optional<int64_t> time_of_line(std::string_view line) {
  const size_t blank = line.find(' ');
  return blank == std::string_view::npos ? std::nullopt
                                         : kubernetes::parse_time(line.substr(0, blank));
}

// The kubelet writes its error right behind a line that has no newline.
size_t size_before_error(std::string_view line) {
  return std::min({line.size(), line.rfind("unable to retrieve container logs for "),
                   line.rfind("rpc error: code = NotFound desc = an error occurred when try to ")});
}

}  // namespace

std::string format_exact_position(const PodLogPosition& position) {
  const std::string open = position.open_bytes > 0 ? fmt::format("/{}", position.open_bytes) : "";
  return fmt::format("{}+{}{}", position.last_ns, position.lines_at_last, open);
}

std::optional<PodLogPosition> parse_exact_position(std::string_view text) {
  PodLogPosition position;
  const char* end = text.data() + text.size();
  const auto time = std::from_chars(text.data(), end, position.last_ns);
  if (time.ec != std::errc() || time.ptr == end || *time.ptr != '+') return std::nullopt;
  auto count = std::from_chars(time.ptr + 1, end, position.lines_at_last);
  if (count.ec == std::errc() && count.ptr != end && *count.ptr == '/')
    count = std::from_chars(count.ptr + 1, end, position.open_bytes);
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
      // It is a line of the container only if something follows it.
      if (part == Part::more_to_come) break;
      server_error_ = trim(text.substr(begin));
      return text.size();
    }
    if (end != std::string_view::npos) {
      add(text.substr(begin, end + 1 - begin), now_ns, lines);
      continues_ = false;
      begin = end + 1;
      continue;
    }
    const bool is_too_long = text.size() - begin > line_bytes_max;
    if (part == Part::more_to_come && !is_too_long) break;
    const std::string_view open = text.substr(begin);
    const size_t size = part == Part::last ? size_before_error(open) : open.size();
    server_error_ = open.substr(size);
    add(open.substr(0, size), now_ns, lines);
    continues_ = part == Part::more_to_come;
    begin = text.size();
  }
  return begin;
}

void PodLogReader::add(std::string_view line, int64_t now_ns, std::vector<PodLogLine>& lines) {
  if (continues_) {
    if (line_ns_) lines.push_back({*line_ns_, line});
    return;
  }
  const std::optional<int64_t> time = time_of_line(line);
  if (!time) {
    // Only the server's times move the position.
    line_ns_ = untimed_ns_ = now_ns;
    lines.push_back({now_ns, line});
    return;
  }
  line_ns_.reset();
  const size_t open_bytes = line.ends_with('\n') || line.size() > line_bytes_max ? 0 : line.size();
  const int64_t time_ns = *time;
  if (replayed_until_) {
    if (time_ns < replayed_until_->last_ns) return;
    if (time_ns == replayed_until_->last_ns && replayed_until_->lines_at_last > 0) {
      const size_t known = --replayed_until_->lines_at_last == 0 ? position_.open_bytes : 0;
      if (known == 0 || known >= line.size() || line.substr(known) == "\n") return;
      line_ns_ = time_ns;
      lines.push_back({time_ns, line.substr(known)});
      position_.open_bytes = open_bytes;
      return;
    }
    has_gap_ = position_.lines_at_last > 0 && *replayed_until_ == position_;
    replayed_until_.reset();
  }
  if (time_ns < std::max(position_.last_ns, untimed_ns_) - disorder_max_ns) {
    ++dropped_;
    return;
  }
  if (time_ns == position_.last_ns) {
    ++position_.lines_at_last;
  } else if (time_ns > position_.last_ns) {
    position_ = {.last_ns = time_ns, .lines_at_last = 1};
  }
  if (time_ns == position_.last_ns) position_.open_bytes = open_bytes;
  line_ns_ = time_ns;
  lines.push_back({time_ns, line.substr(line.find(' ') + 1)});
}

}  // namespace alloy::loki

// Finds the borders of syslog messages in a stream whose sender strays from RFC 6587.
#pragma once

#include <algorithm>
#include <string_view>

#include "base/ascii.h"

namespace alloy {

// Some senders end their messages with a null byte. A null byte inside a message is no end.
inline bool is_syslog_end(std::string_view text, size_t at, char delimiter) {
  return text[at] == delimiter ||
         (text[at] == '\0' && (at + 1 == text.size() || text[at + 1] == '<'));
}

inline size_t find_syslog_end(std::string_view text, char delimiter, size_t from = 0) {
  for (size_t at = from; at < text.size(); ++at)
    if (is_syslog_end(text, at, delimiter)) return at;
  return text.npos;
}

// Some senders state a length that is too small, such as the number of characters.
// Returns where the first "LENGTH <PRIORITY>" behind the first byte begins, or npos if the line
// ends before it. The first `searched` bytes are known to contain neither.
inline size_t find_counted_frame(std::string_view text, char delimiter, size_t searched = 0) {
  constexpr size_t mark_size_max = std::string_view(" <191>").size();
  for (size_t at = searched - std::min(searched, mark_size_max); at < text.size(); ++at) {
    if (at >= searched && is_syslog_end(text, at, delimiter)) break;
    const std::string_view mark = text.substr(at, mark_size_max);
    if (!mark.starts_with(" <")) continue;
    const size_t end = mark.find_first_not_of("0123456789", 2);
    if (end == mark.npos || end == 2 || mark[end] != '>') continue;
    size_t begin = at;
    while (begin > 0 && ascii::is_digit(text[begin - 1])) --begin;
    if (begin > 0 && begin < at) return begin;
  }
  return text.npos;
}

}  // namespace alloy

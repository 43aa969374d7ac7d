// Finds the borders of syslog messages in a stream whose sender strays from RFC 6587.
#pragma once

#include <algorithm>
#include <string_view>

#include "base/ascii.h"

namespace alloy {

// Some senders end their messages with a null byte. One in the middle of a text doesn't count.
inline size_t find_syslog_end(std::string_view text, char delimiter, size_t from = 0) {
  for (size_t i = from; i < text.size(); ++i) {
    if (text[i] == delimiter) return i;
    if (text[i] == '\0' && (i + 1 == text.size() || text[i + 1] == '<')) return i;
  }
  return text.npos;
}

// Some senders state a length that is too small, such as the number of characters.
// Returns where the first "LENGTH <PRIORITY>" behind the first byte begins, or npos if the line
// ends before it. The first `searched` bytes are known to contain neither.
inline size_t find_counted_frame(std::string_view text, char delimiter, size_t searched = 0) {
  constexpr size_t mark_size_max = std::string_view(" <191>").size();
  size_t at = searched - std::min(searched, mark_size_max);
  for (; (at = text.find(" <", at)) != text.npos; ++at) {
    const std::string_view mark = text.substr(at, mark_size_max);
    const size_t end = mark.find_first_not_of("0123456789", 2);
    if (end == mark.npos || end == 2 || mark[end] != '>') continue;
    size_t begin = at;
    while (begin > 0 && ascii::is_digit(text[begin - 1])) --begin;
    if (begin == 0 || begin == at) continue;
    // The end of the line may be far behind countless frames.
    return find_syslog_end(text.substr(0, at), delimiter, searched) == text.npos ? begin
                                                                                 : text.npos;
  }
  return text.npos;
}

}  // namespace alloy

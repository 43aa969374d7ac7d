// The format of RFC 3164, section 4, as far as senders keep to it.
#include <fmt/format.h>

#include "wire/syslog.h"
#include "wire/syslog_text.h"
#include "wire/syslog_time.h"

namespace alloy::wire {
namespace {

constexpr size_t hostname_bytes_max = 255;
constexpr size_t tag_bytes_max = 48;

class Rfc3164Parser {
 public:
  Rfc3164Parser(std::string_view text, const Rfc3164Options& options, SyslogMessage& message)
      : text_(text), options_(options), message_(message) {}

  Result<> parse() {
    message_.priority = text_.take_priority();
    if (!message_.priority) return refuse("expecting a priority value within angle brackets");
    text_.take_spaces();
    if (!(options_.is_cisco ? take_cisco_head() : take_time()))
      return refuse("expecting a Stamp timestamp");
    text_.take(':');
    if (!text_.take_spaces()) return refuse("expecting a Stamp timestamp");
    parse_rest();
    if (message_.message.empty()) return refuse("parsing error");
    return {};
  }

 private:
  bool take_time() {
    const SyslogTime time = read_syslog_time(text_.rest(), options_.now_ns);
    text_.skip(time.size);
    message_.timestamp_ns = time.nanoseconds;
    return time.size > 0;
  }

  // "237: router1: 000042: *Nov 23 20:01:51": numbers and the name of the device, in any order, and
  // a mark that says how far the time can be trusted.
  bool take_cisco_head() {
    constexpr size_t parts_max = 4;
    for (size_t i = 0; i <= parts_max; ++i) {
      while (text_.take(':') || text_.take(' ')) continue;
      const SyslogText before = text_;
      if (!text_.take('*')) text_.take('.');
      if (take_time()) return true;
      text_ = before;
      if (!take_cisco_number() && !take_cisco_hostname()) return false;
    }
    return false;
  }

  bool take_cisco_number() {
    SyslogText rest = text_;
    const auto number = rest.take_number(10);
    if (!number || !rest.take(':')) return false;
    const bool is_second = message_.message_counter || !message_.hostname.empty();
    const bool is_sequence = options_.sequence_number && (!options_.message_counter || is_second);
    (is_sequence ? message_.sequence : message_.message_counter) = number;
    text_ = rest;
    return true;
  }

  bool take_cisco_hostname() {
    SyslogText rest = text_;
    const std::string_view name =
        rest.take_while([](char c) { return c > ' ' && c < '\x7f' && c != ':'; });
    if (name.empty() || !rest.take(':')) return false;
    message_.hostname = name;
    text_ = rest;
    return true;
  }

  // A word without a colon is the name of the host; what follows may begin with a tag.
  void parse_rest() {
    SyslogText rest = text_;
    const std::string_view word = rest.take_word();
    if (message_.hostname.empty() && !word.empty() && word.size() <= hostname_bytes_max &&
        !word.contains(':') && rest.take_spaces() && !rest.at_end()) {
      message_.hostname = word;
      // Cisco devices put a colon after the host: "fw1 : %ASA-6-302013: Built".
      if (rest.rest().starts_with(": %")) rest.skip(2);
      text_ = rest;
    }
    message_.message = text_.rest();
    parse_tag();
  }

  // Parses the tag and the process id, as in "cron[8]: text".
  void parse_tag() {
    SyslogText rest = text_;
    const std::string_view tag =
        rest.take_while([](char c) { return c > ' ' && c < '\x7f' && c != ':' && c != '['; });
    if (tag.empty() || tag.size() > tag_bytes_max) return;
    if (rest.peek() == ':' || rest.peek() == '[') message_.app_name = tag;
    if (rest.take('[')) {
      const std::string_view content =
          rest.take_while([](char c) { return c > ' ' && c < '\x7f' && c != '[' && c != ']'; });
      if (!rest.take(']')) return;
      message_.proc_id = content;
    }
    if (!rest.take(':') || !rest.take(' ') || rest.at_end()) return;
    message_.message = rest.rest();
  }

  std::unexpected<Error> refuse(std::string_view why) const {
    return fail(fmt::format("{} [col {}]", why, text_.position()), ErrorKind::invalid);
  }

  SyslogText text_;
  const Rfc3164Options& options_;
  SyslogMessage& message_;
};

}  // namespace

Result<> parse_rfc3164(std::string_view text, const Rfc3164Options& options,
                       SyslogMessage& message) {
  message = {};
  return Rfc3164Parser(text, options, message).parse();
}

}  // namespace alloy::wire

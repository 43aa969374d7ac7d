// Reads syslog messages: RFC 5424, RFC 3164 (and what devices make of it), and lines that are only
// marked with a priority.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::wire {

struct SyslogParameter {
  std::string_view element;  // The element's id, such as "example@32473".
  std::string_view name;
  std::string value;
};

// The parts of a message. Texts are views into the original message, and missing ones are empty.
struct SyslogMessage {
  std::optional<uint8_t> priority;
  uint16_t version = 0;
  std::optional<int64_t> timestamp_ns;
  int32_t zone_offset = 0;  // The timestamp's offset from UTC, in seconds.
  std::string_view hostname;
  std::string_view app_name;
  std::string_view proc_id;
  std::string_view msg_id;
  std::optional<uint32_t> message_counter;
  std::optional<uint32_t> sequence;
  bool has_structured_data = false;
  std::vector<std::string_view> elements;  // The structured data ids, in order.
  std::vector<SyslogParameter> parameters;
  std::string_view message;

  uint8_t facility() const { return static_cast<uint8_t>(priority.value_or(0) / 8); }
  uint8_t severity() const { return static_cast<uint8_t>(priority.value_or(0) % 8); }
  // These return names such as "local4" and "notice".
  std::string_view facility_name() const;
  std::string_view severity_name() const;
};

// RFC 5424. On failure the message has what came before the error: priority and version, if the
// front was one of a syslog message at all.
Result<> parse_rfc5424(std::string_view text, SyslogMessage& message);
// The message as RFC 5424 has it: absent parts as "-".
std::string format_rfc5424(const SyslogMessage& message);

struct Rfc3164Options {
  // Devices of Cisco put numbers and their name in front of the time. These say what a number is.
  bool is_cisco = false;
  bool message_counter = false;
  bool sequence_number = false;
  // Timestamps without a year get the year that brings them closest to this time.
  int64_t now_ns = 0;
};
Result<> parse_rfc3164(std::string_view text, const Rfc3164Options& options,
                       SyslogMessage& message);

// Any line is accepted: a leading priority and the blanks around the rest are removed.
void parse_syslog_line(std::string_view text, SyslogMessage& message);

}  // namespace alloy::wire

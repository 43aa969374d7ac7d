// Reads syslog messages, also for otelcol.receiver.syslog.
#pragma once

#include "base/time/time_zone.h"
#include "components/otelcol/shared/operators/parser.h"

namespace alloy::otelcol::operators {

class SyslogParser final : public Parser {
 public:
  SyslogParser(Settings& settings, const OperatorContext& around);

 private:
  Result<AnyValue> parse(const AnyValue& value, Scratch& scratch) override;
  Result<> finish(Entry& entry, Scratch& scratch) override;

  enum class Protocol : uint8_t { rfc5424, rfc3164, none };

  // Removes the length prefix of RFC 6587 from the text.
  Result<> take_length(std::string_view& text) const;
  // RFC 3164 has times without a year and a zone.
  int64_t time_of_stamp(int64_t time_ns) const;

  Clock& clock_;
  Protocol protocol_ = Protocol::rfc5424;
  bool counts_octets_ = false;
  size_t octets_max_ = 8192;
  bool allows_no_priority_ = false;
  std::string trailer_;
  TimeZonePointer zone_ = TimeZone::utc();
};

}  // namespace alloy::otelcol::operators

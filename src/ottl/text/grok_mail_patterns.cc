// Grok patterns for the log of Exim, a mail server.
#include "ottl/text/grok_patterns.h"

namespace alloy::ottl {

std::span<const GrokDefinition> grok_mail_patterns() {
  static constexpr GrokDefinition patterns[] = {
      {"EXIM_MSGID", "[0-9A-Za-z]{6}-[0-9A-Za-z]{6}-[0-9A-Za-z]{2}"},
      {"EXIM_FLAGS", R"(<=|=>|->|>>|\*>|\*\*|==|<>)"},
      {"EXIM_DATE", "%{YEAR}-%{MONTHNUM}-%{MONTHDAY} %{TIME}"},
      {"EXIM_PID", R"(\[%{POSINT:process.pid:int}\])"},
      {"EXIM_QT", R"((?:\d+y)?(?:\d+w)?(?:\d+d)?(?:\d+h)?(?:\d+m)?(?:\d+s)?)"},
      {"EXIM_EXCLUDE_TERMS",
       "Message is frozen|(?:Start|End) queue run| Warning: | retry time not reached | no (?:IP "
       "address|host name) found for (?:IP address|host) | unexpected disconnection while reading "
       "SMTP command | no immediate delivery: |another process is handling this message"},
      {"EXIM_REMOTE_HOST",
       R"(H=(?:\(?%{DATA:source.host.name}\)? )?(?:\(%{DATA:exim.log.remote_address}\) )?)"
       R"(\[%{IP:source.address}\](?::%{POSINT:source.port:int})?)"},
      {"EXIM_INTERFACE", R"(I=\[%{IP:destination.address}\](?::%{NUMBER:destination.port:int})?)"},
      {"EXIM_PROTOCOL", "P=%{NOTSPACE:network.protocol.name}"},
      {"EXIM_MSG_SIZE", "S=%{NUMBER:exim.log.message.body.size:int}"},
      {"EXIM_HEADER_ID", "id=%{NOTSPACE:exim.log.header_id}"},
      {"EXIM_QUOTED_CONTENT", R"((?:\\.|[^\\"])*)"},
      {"EXIM_SUBJECT", R"(T="%{EXIM_QUOTED_CONTENT:exim.log.message.subject}")"},
      {"EXIM_UNKNOWN_FIELD", "[0-9A-Za-z]{1,4}=(?:%{QUOTEDSTRING}|%{NOTSPACE})"},
      {"EXIM_NAMED_FIELDS",
       "(?: (?:%{EXIM_REMOTE_HOST}|%{EXIM_INTERFACE}|%{EXIM_PROTOCOL}|%{EXIM_MSG_SIZE}|"
       "%{EXIM_HEADER_ID}|%{EXIM_SUBJECT}|%{EXIM_UNKNOWN_FIELD}))*"},
      {"_EXIM_ARRIVAL_FLAG", "<="},
      {"EXIM_MESSAGE_ARRIVAL",
       "%{EXIM_DATE:timestamp} (?:%{EXIM_PID} )?%{EXIM_MSGID:exim.log.message.id} "
       "%{_EXIM_ARRIVAL_FLAG:exim.log.flags} %{NOTSPACE:exim.log.sender.email}%{EXIM_NAMED_FIELDS}"
       "(?: from <%{DATA:exim.log.sender.original}>)?"
       "(?: for %{NOTSPACE:exim.log.recipient.email})?"},
      {"EXIM", "%{EXIM_MESSAGE_ARRIVAL}"}};
  return patterns;
}

}  // namespace alloy::ottl

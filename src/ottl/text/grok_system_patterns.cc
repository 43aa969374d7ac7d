// Grok patterns for syslog, cron, PAM, BIND and MCollective.
#include "ottl/text/grok_patterns.h"

namespace alloy::ottl {

std::span<const GrokDefinition> grok_system_patterns() {
  static constexpr GrokDefinition patterns[] = {
      {"SYSLOGTIMESTAMP", "%{MONTH} +%{MONTHDAY} %{TIME}"},
      {"PROG", R"([\x21-\x5a\x5c\x5e-\x7e]+)"},
      {"SYSLOGPROG", R"(%{PROG}(?:\[%{POSINT}\])?)"},
      {"SYSLOGHOST", "%{IPORHOST}"},
      {"SYSLOGFACILITY",
       "<%{NONNEGINT:log.syslog.facility.code:int}.%{NONNEGINT:log.syslog.priority:int}>"},
      {"SYSLOGBASE",
       "%{SYSLOGTIMESTAMP:timestamp} (?:%{SYSLOGFACILITY} )?%{SYSLOGHOST:host.name} "
       "%{SYSLOGPROG}:"},
      {"SYSLOGBASE2", R"((?:%{SYSLOGTIMESTAMP:timestamp}|%{TIMESTAMP_ISO8601:timestamp}) )"
                      R"((?:%{SYSLOGFACILITY} )?%{SYSLOGHOST:host.name}(?:\s+%{SYSLOGPROG}:)?)"},
      {"SYSLOGLINE", "%{SYSLOGBASE2} %{GREEDYDATA:message}"},
      // These follow the header of RFC 5424, in which a dash stands for a missing field.
      {"SYSLOG5424PRINTASCII", "[!-~]+"},
      {"SYSLOG5424PRI", "<%{NONNEGINT:log.syslog.priority:int}>"},
      {"SYSLOG5424SD", R"(\[%{DATA}\]+)"},
      {"_5424TIME", "-|%{TIMESTAMP_ISO8601:timestamp}"},
      {"_5424HOST", "-|%{IPORHOST:host.name}"},
      {"_5424APP", "-|%{SYSLOG5424PRINTASCII:process.command}"},
      {"_5424PROCID", "-|%{POSINT:process.pid:int}"},
      {"_5424MSGID", "-|%{SYSLOG5424PRINTASCII:event.code}"},
      {"_5424DATA", "-|%{SYSLOG5424SD:system.syslog.structured_data}"},
      {"SYSLOG5424BASE",
       "%{SYSLOG5424PRI}%{NONNEGINT:system.syslog.version} +%{_5424TIME} +%{_5424HOST} "
       "+%{_5424APP} +%{_5424PROCID} +%{_5424MSGID} +%{_5424DATA}?"},
      {"SYSLOG5424LINE", "%{SYSLOG5424BASE} +%{GREEDYDATA:message}"},
      {"SYSLOGPAMSESSION",
       R"(%{SYSLOGBASE} %{WORD:system.auth.pam.module}\(%{DATA:system.auth.pam.origin}\): )"
       R"(session %{WORD:system.auth.pam.session_state} for user %{USERNAME:user.name})"
       R"((?: by %{GREEDYDATA})?)"},
      {"CRON_ACTION", "[A-Z ]+"},
      {"CRONLOG", R"(%{SYSLOGBASE} \(%{USER:user.name}\) %{CRON_ACTION:system.cron.action} )"
                  R"(\(%{DATA:message}\))"},
      {"MCOLLECTIVE", R"(., \[%{TIMESTAMP_ISO8601:timestamp} #%{POSINT:process.pid:int}\]\s*)"
                      "%{LOGLEVEL:log.level}"},
      {"MCOLLECTIVEAUDIT", "%{TIMESTAMP_ISO8601:timestamp}:"},
      {"BIND9_TIMESTAMP", "%{MONTHDAY}-%{MONTH}-%{YEAR} %{TIME}"},
      {"BIND9_DNSTYPE",
       "(?:A|AAAA|CAA|CDNSKEY|CDS|CERT|CNAME|CSYNC|DLV|DNAME|DNSKEY|DS|HINFO|LOC|MX|NAPTR|NS|NSEC|"
       R"(NSEC3|OPENPGPKEY|PTR|RRSIG|RP|SIG|SMIMEA|SOA|SRV|TSIG|TXT|URI)\b)"},
      {"BIND9_CATEGORY", "queries"},
      {"BIND9_QUERYLOGBASE",
       R"(client(?: @0x[[:xdigit:]]+)? %{IP:client.address}#%{POSINT:client.port:int} )"
       R"(\(%{DATA:bind.log.question.name}\): query: %{NOTSPACE:dns.question.name} )"
       R"(%{WORD:dns.question.class} %{BIND9_DNSTYPE:dns.question.type})"
       R"((?: %{DATA:bind.log.question.flags})? \(%{IP:server.address}\))"},
      // The category's field name ("bing", not "bind") is spelled as in Grafana Alloy.
      {"BIND9_QUERYLOG",
       "%{BIND9_TIMESTAMP:timestamp} %{BIND9_CATEGORY:bing.log.category}: "
       "%{LOGLEVEL:log.level}: %{BIND9_QUERYLOGBASE}"},
      {"BIND9", "%{BIND9_QUERYLOG}"}};
  return patterns;
}

}  // namespace alloy::ottl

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
      {"SYSLOG5424PRINTASCII", "[!-~]+"},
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
      // The name of the category's field is Grafana Alloy's.
      {"BIND9_QUERYLOG",
       "%{BIND9_TIMESTAMP:timestamp} %{BIND9_CATEGORY:bing.log.category}: "
       "%{LOGLEVEL:log.level}: %{BIND9_QUERYLOGBASE}"},
      {"BIND9", "%{BIND9_QUERYLOG}"}};
  return patterns;
}

}  // namespace alloy::ottl

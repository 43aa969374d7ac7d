// The patterns that grok knows by name: numbers, texts, addresses, times and the lines of common
// programs. Fields are named as in the Elastic Common Schema.
#include "ottl/text/grok_patterns.h"

#include <algorithm>
#include <iterator>

#include "ottl/text/grok.h"

namespace alloy::ottl {
namespace {

constexpr GrokDefinition general[] = {
    {"USERNAME", R"([\w.-]+)"},
    {"USER", "%{USERNAME}"},
    {"EMAILLOCALPART", R"([A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+(?:\.[A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+)*)"},
    {"EMAILADDRESS", "%{EMAILLOCALPART}@%{HOSTNAME}"},
    {"INT", R"([+-]?\d+)"},
    {"BASE10NUM", R"([+-]?(?:\d+(?:\.\d+)?|\.\d+))"},
    {"NUMBER", "%{BASE10NUM}"},
    {"BASE16NUM", "[+-]?(?:0x)?[[:xdigit:]]+"},
    {"BASE16FLOAT", R"([+-]?(?:0x)?(?:[[:xdigit:]]+(?:\.[[:xdigit:]]*)?|\.[[:xdigit:]]+)\b)"},
    {"POSINT", R"(\b[1-9]\d*\b)"},
    {"NONNEGINT", R"(\b\d+\b)"},
    {"WORD", R"(\b\w+\b)"},
    {"NOTSPACE", R"(\S+)"},
    {"SPACE", R"(\s*)"},
    {"DATA", ".*?"},
    {"GREEDYDATA", ".*"},
    {"QUOTEDSTRING", R"("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`(?:[^`\\]|\\.)*`)"},
    {"QS", "%{QUOTEDSTRING}"},
    {"UUID", "[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}"},
    {"URN", R"(urn:[0-9A-Za-z][0-9A-Za-z-]{0,31}:(?:%[[:xdigit:]]{2}|[\w()+,.:=@;$!*'/?#-])+)"}};

constexpr GrokDefinition addresses[] = {
    {"CISCOMAC", R"((?:[[:xdigit:]]{4}\.){2}[[:xdigit:]]{4})"},
    {"WINDOWSMAC", "(?:[[:xdigit:]]{2}-){5}[[:xdigit:]]{2}"},
    {"COMMONMAC", "(?:[[:xdigit:]]{2}:){5}[[:xdigit:]]{2}"},
    {"MAC", "%{CISCOMAC}|%{WINDOWSMAC}|%{COMMONMAC}"},
    {"IPV4", R"(\b(?:(?:25[0-5]|2[0-4]\d|1?\d?\d)\.){3}(?:25[0-5]|2[0-4]\d|1?\d?\d)\b)"},
    {"IPV6",
     "(?:(?:[[:xdigit:]]{1,4}:){7}[[:xdigit:]]{1,4}"
     "|(?:[[:xdigit:]]{1,4}:){6}%{IPV4}"
     "|(?:[[:xdigit:]]{1,4}(?::[[:xdigit:]]{1,4})*)?::"
     "(?:(?:[[:xdigit:]]{1,4}:)*(?:%{IPV4}|[[:xdigit:]]{1,4}))?)(?:%[0-9A-Za-z]+)?"},
    {"IP", "%{IPV6}|%{IPV4}"},
    {"HOSTNAME", R"(\b[0-9A-Za-z][0-9A-Za-z-]{0,62}(?:\.[0-9A-Za-z][0-9A-Za-z-]{0,62})*\.?)"},
    {"HOST", "%{HOSTNAME}"},
    {"IPORHOST", "%{IP}|%{HOSTNAME}"},
    {"HOSTPORT", "%{IPORHOST}:%{POSINT}"},
    {"PATH", "%{UNIXPATH}|%{WINPATH}"},
    {"UNIXPATH", R"((?:/[\w%!$@:.,+~-]*)+)"},
    {"TTY", R"(/dev/(?:pts|tty(?:[pq])?)(?:\w+)?/?\d+)"},
    {"WINPATH", R"((?:[A-Za-z]+:|\\)(?:\\[^\\?*]*)+)"},
    {"URIPROTO", R"([A-Za-z][\w+.-]+)"},
    {"URIHOST", "%{IPORHOST}(?::%{POSINT})?"},
    {"URIPATH", R"((?:/[\w$.+!*'(){},~:;=@#%&|-]*)+)"},
    {"URIQUERY", R"([\w$.+!*'|(){},~@#%&/=:;?[\]<>-]*)"},
    {"URIPARAM", R"(\?%{URIQUERY})"},
    {"URIPATHPARAM", "%{URIPATH}(?:%{URIPARAM})?"},
    {"URI",
     "%{URIPROTO}://(?:%{USER}(?::[^@]*)?@)?(?:%{URIHOST})?(?:%{URIPATH}(?:%{URIPARAM})?)?"}};

constexpr GrokDefinition times[] = {
    {"MONTH",
     R"(\b(?:[Jj]an(?:uary)?|[Ff]eb(?:ruary)?|[Mm]ar(?:ch)?|[Aa]pr(?:il)?|[Mm]ay|[Jj]une?|)"
     R"([Jj]uly?|[Aa]ug(?:ust)?|[Ss]ep(?:tember)?|[Oo]ct(?:ober)?|[Nn]ov(?:ember)?|)"
     R"([Dd]ec(?:ember)?)\b)"},
    {"MONTHNUM", "0?[1-9]|1[0-2]"},
    {"MONTHNUM2", "0[1-9]|1[0-2]"},
    {"MONTHDAY", R"(3[01]|[12]\d|0?[1-9])"},
    {"DAY",
     "Mon(?:day)?|Tue(?:sday)?|Wed(?:nesday)?|Thu(?:rsday)?|Fri(?:day)?|Sat(?:urday)?|Sun(?:day)?"},
    {"YEAR", R"(\d\d(?:\d\d)?)"},
    {"HOUR", R"(2[0-3]|[01]?\d)"},
    {"MINUTE", R"([0-5]\d)"},
    {"SECOND", R"((?:[0-5]?\d|60)(?:[:.,]\d+)?)"},
    {"TIME", "%{HOUR}:%{MINUTE}:%{SECOND}"},
    {"DATE_US", "%{MONTHNUM}[/-]%{MONTHDAY}[/-]%{YEAR}"},
    {"DATE_EU", "%{MONTHDAY}[./-]%{MONTHNUM}[./-]%{YEAR}"},
    {"DATE", "%{DATE_US}|%{DATE_EU}"},
    {"ISO8601_TIMEZONE", "Z|[+-]%{HOUR}(?::?%{MINUTE})"},
    {"ISO8601_SECOND", "%{SECOND}"},
    {"TIMESTAMP_ISO8601",
     "%{YEAR}-%{MONTHNUM}-%{MONTHDAY}[T ]%{HOUR}:?%{MINUTE}(?::?%{SECOND})?%{ISO8601_TIMEZONE}?"},
    {"DATESTAMP", "%{DATE}[- ]%{TIME}"},
    {"TZ", "[APMCE][SD]T|UTC"},
    {"DATESTAMP_RFC822", "%{DAY} %{MONTH} %{MONTHDAY} %{YEAR} %{TIME} %{TZ}"},
    {"DATESTAMP_RFC2822", "%{DAY}, %{MONTHDAY} %{MONTH} %{YEAR} %{TIME} %{ISO8601_TIMEZONE}"},
    {"DATESTAMP_OTHER", "%{DAY} %{MONTH} %{MONTHDAY} %{TIME} %{TZ} %{YEAR}"},
    {"DATESTAMP_EVENTLOG", "%{YEAR}%{MONTHNUM2}%{MONTHDAY}%{HOUR}%{MINUTE}%{SECOND}"},
    {"HTTPDATE", "%{MONTHDAY}/%{MONTH}/%{YEAR}:%{TIME} %{INT}"}};

constexpr GrokDefinition levels[] = {
    {"LOGLEVEL",
     "(?i:alert|trace|debug|notice|info(?:rmation)?|warn(?:ing)?|err(?:or)?|crit(?:ical)?|fatal|"
     "severe|emerg(?:ency)?)"}};

const std::string_view* find(std::span<const GrokDefinition> definitions, std::string_view name) {
  const auto found = std::ranges::find(definitions, name, &GrokDefinition::name);
  return found == definitions.end() ? nullptr : &found->pattern;
}

}  // namespace

std::string_view built_in_grok_pattern(std::string_view name) {
  const std::span<const GrokDefinition> tables[] = {general,
                                                    addresses,
                                                    times,
                                                    levels,
                                                    grok_system_patterns(),
                                                    grok_mail_patterns(),
                                                    grok_java_patterns(),
                                                    grok_httpd_patterns(),
                                                    grok_haproxy_patterns(),
                                                    grok_ruby_patterns(),
                                                    grok_cloud_patterns(),
                                                    grok_column_patterns(),
                                                    grok_database_patterns(),
                                                    grok_firewall_patterns(),
                                                    grok_juniper_patterns(),
                                                    grok_cisco_words(),
                                                    grok_cisco_messages()};
  for (const std::span<const GrokDefinition> table : tables) {
    if (const std::string_view* pattern = find(table, name)) return *pattern;
  }
  return {};
}

}  // namespace alloy::ottl

// Grok patterns for the messages of Cisco's ASA firewalls, which have a number each.
#include "ottl/text/grok_patterns.h"

namespace alloy::ottl {
namespace {

constexpr GrokDefinition asa_words[] = {
    {"CISCOTIMESTAMP", "%{MONTH} +%{MONTHDAY}(?: %{YEAR})? %{TIME}"},
    {"CISCOTAG", "[0-9A-Z]+-%{INT}-[0-9A-Z_]+"},
    {"CISCO_TAGGED_SYSLOG",
     "^<%{POSINT:log.syslog.priority:int}>%{CISCOTIMESTAMP:timestamp}"
     "(?: %{SYSLOGHOST:host.name})? ?: %%{CISCOTAG:cisco.asa.tag}:"},
    {"CISCO_ACTION",
     "Built|Teardown|Deny|Denied|denied by ACL|denied|requested|permitted|discarded|est-allowed|"
     "Dropping|created|deleted"},
    {"CISCO_REASON", R"([\w-]+(?: [\w-]+)*)"},
    {"CISCO_DIRECTION", "[Ii]nbound|[Oo]utbound"},
    {"CISCO_INTERVAL", "first hit|%{INT}-second interval"},
    {"CISCO_XLATE_TYPE", "static|dynamic"},
    {"CISCO_HITCOUNT_INTERVAL",
     "hit-cnt %{INT:cisco.asa.hit_count:int} "
     "(?:first hit|%{INT:cisco.asa.interval:int}-second interval)"},
    {"_CISCO_INTERFACE", R"([^\s:/]+)"},
    {"CISCO_SRC_IP_USER",
     R"(%{_CISCO_INTERFACE:observer.ingress.interface.name}:%{IP:source.address})"
     R"((?:\(%{DATA:source.user.name}\))?)"},
    {"CISCO_DST_IP_USER",
     R"(%{_CISCO_INTERFACE:observer.egress.interface.name}:%{IP:destination.address})"
     R"((?:\(%{DATA:destination.user.name}\))?)"},
    {"CISCO_SRC_HOST_PORT_USER",
     R"(%{_CISCO_INTERFACE:observer.ingress.interface.name}:%{IPORHOST:source.address})"
     R"((?:/%{INT:source.port:int})?(?:\(%{DATA:source.user.name}\))?)"},
    {"CISCO_DST_HOST_PORT_USER",
     R"(%{_CISCO_INTERFACE:observer.egress.interface.name}:%{IPORHOST:destination.address})"
     R"((?:/%{INT:destination.port:int})?(?:\(%{DATA:destination.user.name}\))?)"},
    // Parts that many messages share.
    {"_CISCO_UNIT", R"(\((?:Primary|Secondary)\))"},
    {"_CISCO_OUTCOME", "%{CISCO_ACTION:cisco.asa.outcome}"},
    {"_CISCO_WAY", "%{CISCO_DIRECTION:cisco.asa.network.direction}"},
    {"_CISCO_TRANSPORT", "%{WORD:cisco.asa.network.transport}"},
    {"_CISCO_SOURCE", "%{IP:source.address}/%{INT:source.port:int}"},
    {"_CISCO_DESTINATION", "%{IP:destination.address}/%{INT:destination.port:int}"},
    {"_CISCO_ON_INTERFACE", "on interface %{NOTSPACE:observer.egress.interface.name}"},
    {"_CISCO_ICMP", "%{INT:cisco.asa.icmp_type:int}, code ?=? ?%{INT:cisco.asa.icmp_code:int}"},
    {"_CISCO_HASHES",
     R"(\[%{DATA:metadata.cisco.asa.hashcode1},? %{DATA:metadata.cisco.asa.hashcode2}\])"}};

constexpr GrokDefinition asa_messages[] = {
    {"CISCOFW104001", "%{_CISCO_UNIT} Switching to ACTIVE - %{GREEDYDATA:event.reason}"},
    {"CISCOFW104002", "%{_CISCO_UNIT} Switching to STANDBY - %{GREEDYDATA:event.reason}"},
    {"CISCOFW104003", R"(\((?:Primary|Secondary)\) Switching to FAILED\.)"},
    {"CISCOFW104004", R"(\((?:Primary|Secondary)\) Switching to OK\.)"},
    {"CISCOFW105003",
     "%{_CISCO_UNIT} Monitoring on interface %{NOTSPACE:network.interface.name} waiting"},
    {"CISCOFW105004",
     "%{_CISCO_UNIT} Monitoring on interface %{NOTSPACE:network.interface.name} normal"},
    {"CISCOFW105005",
     "%{_CISCO_UNIT} Lost Failover communications with mate on interface "
     "%{NOTSPACE:network.interface.name}"},
    {"CISCOFW105008", "%{_CISCO_UNIT} Testing interface %{NOTSPACE:network.interface.name}"},
    {"CISCOFW105009",
     "%{_CISCO_UNIT} Testing on interface %{NOTSPACE:network.interface.name} (?:Passed|Failed)"},
    {"CISCOFW106001",
     "%{_CISCO_WAY} %{_CISCO_TRANSPORT} connection %{_CISCO_OUTCOME} from %{_CISCO_SOURCE} to "
     "%{_CISCO_DESTINATION} flags %{DATA:cisco.asa.tcp_flags} %{_CISCO_ON_INTERFACE}"},
    {"CISCOFW106006_106007_106010",
     "%{_CISCO_OUTCOME} %{_CISCO_WAY} %{_CISCO_TRANSPORT} (?:from|src) %{_CISCO_SOURCE}"
     R"((?:\(%{DATA:source.user.name}\))? (?:to|dst) %{_CISCO_DESTINATION})"
     R"((?:\(%{DATA:destination.user.name}\))? )"
     "(?:%{_CISCO_ON_INTERFACE}|due to %{CISCO_REASON:event.reason})"},
    {"CISCOFW106014",
     "%{_CISCO_OUTCOME} %{_CISCO_WAY} %{_CISCO_TRANSPORT} src %{CISCO_SRC_IP_USER} dst "
     R"(%{CISCO_DST_IP_USER} \(type %{_CISCO_ICMP}\))"},
    {"CISCOFW106015",
     R"(%{_CISCO_OUTCOME} %{_CISCO_TRANSPORT} \(%{DATA:cisco.asa.rule_name}\) )"
     "from %{_CISCO_SOURCE} to %{_CISCO_DESTINATION} flags %{DATA:cisco.asa.tcp_flags} "
     "%{_CISCO_ON_INTERFACE}"},
    {"CISCOFW106021",
     "%{_CISCO_OUTCOME} %{_CISCO_TRANSPORT} reverse path check from %{IP:source.address} to "
     "%{IP:destination.address} %{_CISCO_ON_INTERFACE}"},
    {"CISCOFW106023",
     "%{_CISCO_OUTCOME}(?: protocol)? %{_CISCO_TRANSPORT} src %{CISCO_SRC_HOST_PORT_USER} dst "
     R"-(%{CISCO_DST_HOST_PORT_USER}(?: \(type %{_CISCO_ICMP}\))? by access-group )-"
     R"-("?%{DATA:cisco.asa.rule_name}"? %{_CISCO_HASHES})-"},
    {"CISCOFW106100_2_3",
     "access-list %{NOTSPACE:cisco.asa.rule_name} %{_CISCO_OUTCOME} %{_CISCO_TRANSPORT} for user "
     "'%{DATA:user.name}' %{_CISCO_FLOW} %{CISCO_HITCOUNT_INTERVAL} %{_CISCO_HASHES}"},
    {"CISCOFW106100",
     "access-list %{NOTSPACE:cisco.asa.rule_name} %{_CISCO_OUTCOME} %{_CISCO_TRANSPORT} "
     "%{_CISCO_FLOW} hit-cnt %{INT:cisco.asa.hit_count:int} %{CISCO_INTERVAL} %{_CISCO_HASHES}"},
    {"_CISCO_FLOW",
     R"(%{_CISCO_INTERFACE:observer.ingress.interface.name}/%{IP:source.address})"
     R"(\(%{INT:source.port:int}\)(?:\(%{DATA:source.user.name}\))? -> )"
     R"(%{_CISCO_INTERFACE:observer.egress.interface.name}/%{IP:destination.address})"
     R"(\(%{INT:destination.port:int}\)(?:\(%{DATA:destination.user.name}\))?)"},
    {"CISCOFW110002",
     "%{CISCO_REASON:event.reason} for %{_CISCO_TRANSPORT} from "
     "%{_CISCO_INTERFACE:observer.ingress.interface.name}:%{_CISCO_SOURCE} to "
     "%{_CISCO_DESTINATION}"},
    {"CISCOFW302010",
     "%{INT:cisco.asa.connections.in_use:int} in use, "
     "%{INT:cisco.asa.connections.most_used:int} most used"},
    {"CISCOFW302013_302014_302015_302016",
     "%{_CISCO_OUTCOME}(?: %{_CISCO_WAY})? %{_CISCO_TRANSPORT} connection "
     "%{INT:cisco.asa.connection_id} for %{CISCO_SRC_HOST_PORT_USER}"
     R"((?: \(%{IP:source.nat.ip}/%{INT:source.nat.port:int}\))?(?:\(%{DATA:source.user.name}\))?)"
     R"( to %{CISCO_DST_HOST_PORT_USER})"
     R"((?: \(%{IP:destination.nat.ip}/%{INT:destination.nat.port:int}\))?)"
     R"((?:\(%{DATA:destination.user.name}\))?)"
     "(?: duration %{NOTSPACE:cisco.asa.duration} bytes %{INT:network.bytes:int})?"
     R"((?: %{CISCO_REASON:event.reason})?(?: \(%{DATA:user.name}\))?)"},
    {"CISCOFW302020_302021",
     "%{_CISCO_OUTCOME}(?: %{_CISCO_WAY})? %{_CISCO_TRANSPORT} connection for faddr "
     R"(%{IP:destination.address}/%{INT:cisco.asa.icmp_seq:int})"
     R"((?:\(%{DATA:destination.user.name}\))? gaddr )"
     "%{IP:source.nat.ip}/%{INT:cisco.asa.icmp_type:int} laddr %{IP:source.address}/%{INT}"
     R"((?: ?\(%{DATA:source.user.name}\))?)"},
    {"CISCOFW304001", R"(%{IP:source.address}(?:\(%{DATA:source.user.name}\))? Accessed URL )"
                      "%{IP:destination.address}:%{GREEDYDATA:url.original}"},
    {"CISCOFW305011",
     "%{_CISCO_OUTCOME} %{CISCO_XLATE_TYPE} %{_CISCO_TRANSPORT} translation from "
     "%{CISCO_SRC_HOST_PORT_USER} to %{CISCO_DST_HOST_PORT_USER}"},
    {"CISCOFW313001_313004_313008",
     "%{_CISCO_OUTCOME} %{_CISCO_TRANSPORT} type=%{_CISCO_ICMP} from %{IP:source.address} "
     "%{_CISCO_ON_INTERFACE}(?: to %{IP:destination.address})?"},
    {"CISCOFW313005",
     R"(%{CISCO_REASON:event.reason} for %{_CISCO_TRANSPORT} error message: \w+ src )"
     R"(%{CISCO_SRC_IP_USER} dst %{CISCO_DST_IP_USER} \(type %{_CISCO_ICMP}\) on \S+ )"
     R"(interface\.\s+Original IP payload: )"
     "%{WORD:cisco.asa.original_ip_payload.network.transport} src "
     "%{IP:cisco.asa.original_ip_payload.source.address}/"
     "%{INT:cisco.asa.original_ip_payload.source.port:int}"
     R"((?:\(%{DATA:cisco.asa.original_ip_payload.source.user.name}\))? dst )"
     "%{IP:cisco.asa.original_ip_payload.destination.address}/"
     "%{INT:cisco.asa.original_ip_payload.destination.port:int}"
     R"((?:\(%{DATA:cisco.asa.original_ip_payload.destination.user.name}\))?)"},
    {"CISCOFW321001",
     "Resource '%{DATA:cisco.asa.resource.name}' limit of %{POSINT:cisco.asa.resource.limit:int} "
     "reached for system"},
    {"CISCOFW402117",
     "%{WORD:cisco.asa.network.type}: Received a non-IPSec packet "
     R"(\(protocol= ?%{_CISCO_TRANSPORT}\) from %{IP:source.address} to )"
     "%{IP:destination.address}"},
    {"CISCOFW402119",
     "%{WORD:cisco.asa.network.type}: Received an %{WORD:cisco.asa.ipsec.protocol} packet "
     R"(\(SPI= ?%{DATA:cisco.asa.ipsec.spi}, sequence number= ?%{DATA:cisco.asa.ipsec.seq_num}\) )"
     R"(from %{IP:source.address} \(user= ?%{DATA:source.user.name}\) to )"
     "%{IP:destination.address} that failed anti-replay checking"},
    {"CISCOFW419001",
     "%{_CISCO_OUTCOME} %{_CISCO_TRANSPORT} packet from "
     "%{_CISCO_INTERFACE:observer.ingress.interface.name}:%{_CISCO_SOURCE} to "
     "%{_CISCO_INTERFACE:observer.egress.interface.name}:%{_CISCO_DESTINATION}, "
     "reason: %{GREEDYDATA:event.reason}"},
    {"CISCOFW419002",
     "%{CISCO_REASON:event.reason} from "
     "%{_CISCO_INTERFACE:observer.ingress.interface.name}:%{_CISCO_SOURCE} to "
     "%{_CISCO_INTERFACE:observer.egress.interface.name}:%{_CISCO_DESTINATION} "
     "with different initial sequence number"},
    {"CISCOFW500004",
     "%{CISCO_REASON:event.reason} for protocol=%{_CISCO_TRANSPORT}, from %{_CISCO_SOURCE} to "
     "%{_CISCO_DESTINATION}"},
    {"CISCOFW602303_602304",
     "%{WORD:cisco.asa.network.type}: An %{_CISCO_WAY} %{DATA:cisco.asa.ipsec.tunnel_type} SA "
     R"(\(SPI= ?%{DATA:cisco.asa.ipsec.spi}\) between %{IP:source.address} and )"
     R"(%{IP:destination.address} \(user= ?%{DATA:source.user.name}\) has been %{_CISCO_OUTCOME})"},
    {"CISCOFW710001_710002_710003_710005_710006",
     "%{_CISCO_TRANSPORT} (?:request|access) %{_CISCO_OUTCOME} from %{_CISCO_SOURCE} to "
     "%{_CISCO_INTERFACE:observer.egress.interface.name}:%{_CISCO_DESTINATION}"}};

}  // namespace

std::span<const GrokDefinition> grok_cisco_words() { return asa_words; }
std::span<const GrokDefinition> grok_cisco_messages() { return asa_messages; }

}  // namespace alloy::ottl

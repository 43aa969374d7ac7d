// Grok patterns for the logs of firewalls: iptables and what builds on it, NetScreen and SRX.
#include "ottl/text/grok_patterns.h"

namespace alloy::ottl {
namespace {

constexpr GrokDefinition kernel_patterns[] = {
    {"IPTABLES_TCP_FLAGS", "(?:(?:CWR|ECE|URG|ACK|PSH|RST|SYN|FIN) )+"},
    {"IPTABLES_TCP_PART",
     "(?:SEQ=%{INT:iptables.tcp.seq:int} )?(?:ACK=%{INT:iptables.tcp.ack:int} )?"
     "WINDOW=%{INT:iptables.tcp.window:int} RES=(?:0x)?%{BASE16NUM:iptables.tcp_reserved_bits} "
     "%{IPTABLES_TCP_FLAGS:iptables.tcp.flags}"},
    {"IPTABLES4_FRAG", "(?:CE|DF|MF)(?: (?:CE|DF|MF))*"},
    {"IPTABLES4_PART",
     "SRC=%{IPV4:source.address} DST=%{IPV4:destination.address} LEN=%{INT:iptables.length:int} "
     "TOS=(?:0x)?%{BASE16NUM:iptables.tos} PREC=(?:0x)?%{BASE16NUM:iptables.precedence_bits} "
     "TTL=%{INT:iptables.ttl:int} ID=%{INT:iptables.id}"
     "(?: %{IPTABLES4_FRAG:iptables.fragment_flags})?"
     "(?: FRAG: ?%{INT:iptables.fragment_offset:int})?"},
    {"IPTABLES6_PART",
     "SRC=%{IPV6:source.address} DST=%{IPV6:destination.address} LEN=%{INT:iptables.length:int} "
     "TC=(?:0x)?%{BASE16NUM:iptables.tos} HOPLIMIT=%{INT:iptables.ttl:int} "
     "FLOWLBL=%{INT:iptables.flow_label}"},
    {"IPTABLES", R"(IN=%{NOTSPACE:observer.ingress.interface.name}? )"
                 R"(OUT=%{NOTSPACE:observer.egress.interface.name}? )"
                 R"((?:MAC=%{COMMONMAC:destination.mac}?(?::%{COMMONMAC:source.mac})?\S* )?)"
                 R"((?:%{IPTABLES4_PART}|%{IPTABLES6_PART}))"
                 R"((?:.*? PROTO=%{NOTSPACE:network.transport})?)"
                 R"((?: SPT=%{INT:source.port:int} DPT=%{INT:destination.port:int})?)"
                 R"((?: %{IPTABLES_TCP_PART})?)"},
    {"SHOREWALL",
     "%{SYSLOGTIMESTAMP:timestamp} %{SYSLOGHOST:observer.hostname} .*?Shorewall:"
     "%{WORD:shorewall.firewall.type}?:%{WORD:shorewall.firewall.action}?.*?%{IPTABLES}"},
    {"SFW2_LOG_PREFIX", R"(SFW2-\w+-%{NOTSPACE:suse.firewall.action})"},
    {"SFW2",
     "(?:%{SYSLOGTIMESTAMP:timestamp}|%{TIMESTAMP_ISO8601:timestamp}) "
     "%{HOSTNAME:observer.hostname} .*?%{SFW2_LOG_PREFIX:suse.firewall.log_prefix} %{IPTABLES}"}};

constexpr GrokDefinition juniper_patterns[] = {
    {"_NETSCREENPRODUCT", "NetScreen"},
    {"NETSCREENSESSIONLOG",
     R"-(%{SYSLOGTIMESTAMP:timestamp} %{IPORHOST:observer.hostname} %{NOTSPACE:observer.name}: )-"
     R"-(%{_NETSCREENPRODUCT:observer.product} device_id=%{WORD:netscreen.device_id}\s+\S*?)-"
     R"-(%{NONNEGINT:event.code}\(%{WORD:netscreen.session.type}\): )-"
     R"-(start_time="%{DATA:netscreen.session.start_time}" )-"
     R"-(duration=%{INT:netscreen.session.duration:int} policy_id=%{INT:netscreen.policy_id} )-"
     R"-(service=%{DATA:netscreen.service} proto=%{INT:netscreen.protocol_number:int} )-"
     R"-(src zone=%{WORD:observer.ingress.zone} dst zone=%{WORD:observer.egress.zone} )-"
     R"-(action=%{WORD:event.action} sent=%{INT:source.bytes:int} )-"
     R"-(rcvd=%{INT:destination.bytes:int} src=%{IPORHOST:source.address} )-"
     R"-(dst=%{IPORHOST:destination.address})-"
     R"-((?: src_port=%{INT:source.port:int} dst_port=%{INT:destination.port:int})?)-"
     R"-((?: src-xlated ip=%{IP:source.nat.ip} port=%{INT:source.nat.port:int})?)-"
     R"-((?: dst-xlated ip=%{IP:destination.nat.ip} port=%{INT:destination.nat.port:int})?)-"
     R"-((?: session_id=%{INT:netscreen.session.id})?)-"
     R"-((?: reason=%{GREEDYDATA:netscreen.session.reason})?)-"},
    {"RT_FLOW_TAG", "RT_FLOW_SESSION_(?:CREATE|CLOSE|DENY)"},
    {"RT_FLOW_EVENT", "%{RT_FLOW_TAG}"},
    {"_RT_FLOW_ADDRESSES",
     "%{IP:source.address}/%{INT:source.port:int}->"
     "%{IP:destination.address}/%{INT:destination.port:int} %{DATA:juniper.srx.service_name}"},
    {"_RT_FLOW_TRANSLATION",
     "%{IP:source.nat.ip}/%{INT:source.nat.port:int}->"
     "%{IP:destination.nat.ip}/%{INT:destination.nat.port:int} "
     "(?:None|%{NOTSPACE:juniper.srx.src_nat_rule_name}) "
     "(?:None|%{NOTSPACE:juniper.srx.dst_nat_rule_name})"},
    {"_RT_FLOW_POLICY",
     "%{NOTSPACE:rule.name} %{NOTSPACE:observer.ingress.zone} %{NOTSPACE:observer.egress.zone}"},
    {"RT_FLOW1",
     R"(%{RT_FLOW_TAG:juniper.srx.tag}: %{GREEDYDATA:juniper.srx.reason}: %{_RT_FLOW_ADDRESSES} )"
     R"(%{_RT_FLOW_TRANSLATION} %{INT:network.iana_number} %{_RT_FLOW_POLICY} )"
     R"(%{INT:juniper.srx.session_id} \d+\(%{INT:source.bytes:int}\) )"
     R"(\d+\(%{INT:destination.bytes:int}\) %{INT:juniper.srx.elapsed_time:int})"},
    {"RT_FLOW2",
     "%{RT_FLOW_TAG:juniper.srx.tag}: session created %{_RT_FLOW_ADDRESSES} "
     "%{_RT_FLOW_TRANSLATION} %{INT:network.iana_number} %{_RT_FLOW_POLICY} "
     "%{INT:juniper.srx.session_id}"},
    {"RT_FLOW3", R"(%{RT_FLOW_TAG:juniper.srx.tag}: session denied %{_RT_FLOW_ADDRESSES} )"
                 R"(%{INT:network.iana_number}\(\d+\) %{_RT_FLOW_POLICY})"}};

}  // namespace

std::span<const GrokDefinition> grok_firewall_patterns() { return kernel_patterns; }
std::span<const GrokDefinition> grok_juniper_patterns() { return juniper_patterns; }

}  // namespace alloy::ottl

#include "ottl/text/grok.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace alloy::ottl {
namespace {

// "name=value" of all that was captured, separated by "; "; numbers with "#" before them.
std::string captured(std::string_view pattern, std::string_view text,
                     GrokNames names = GrokNames::given) {
  const auto grok = GrokPattern::create(pattern, names, {});
  REQUIRE_MESSAGE(grok, (grok ? "" : grok.error().message()));
  const auto captures = grok->match(text);
  REQUIRE_MESSAGE(captures, (captures ? "" : captures.error().message()));
  std::string all;
  for (const GrokCapture& capture : *captures) {
    if (!all.empty()) all += "; ";
    all.append(capture.name).append("=");
    if (const auto* found = std::get_if<std::string_view>(&capture.value)) all += *found;
    if (const auto* found = std::get_if<int64_t>(&capture.value)) all += fmt::format("#{}", *found);
    if (const auto* found = std::get_if<double>(&capture.value)) all += fmt::format("#{}", *found);
  }
  return all;
}

}  // namespace

TEST_CASE("grok reads the lines of servers") {
  CHECK(captured("%{HAPROXYTCP}",
                 "Jul  3 04:05:06 lb haproxy[12]: 10.1.1.9:4711 [03/Jul/2025:04:05:06.001] front "
                 "back/<NOSRV> 0/-1/5000 0 SC 3/2/1/0/0 0/4") ==
        "timestamp=Jul  3 04:05:06; host.name=lb; source.address=10.1.1.9; source.port=#4711; "
        "haproxy.request_date=03/Jul/2025:04:05:06.001; haproxy.frontend_name=front; "
        "haproxy.backend_name=back; haproxy.total_waiting_time_ms=#0; "
        "haproxy.connection_wait_time_ms=#-1; haproxy.total_time_ms=5000; source.bytes=#0; "
        "haproxy.termination_state=SC; haproxy.connections.active=#3; "
        "haproxy.connections.frontend=#2; haproxy.connections.backend=#1; "
        "haproxy.connections.server=#0; haproxy.connections.retries=#0; haproxy.server_queue=#0; "
        "haproxy.backend_queue=#4");
  CHECK(captured("%{HTTPD_ERRORLOG}",
                 "[Thu Jul 03 04:05:06.123456 2025] [proxy:warn] [pid 7] AH01144: No handler") ==
        "timestamp=Thu Jul 03 04:05:06.123456 2025; apache.error.module=proxy; log.level=warn; "
        "process.pid=#7; error.code=AH01144; message=No handler");
  CHECK(captured("%{RAILS3}",
                 "Started POST \"/a\" for ::1 at 2025-07-03 04:05:06 +0000\nProcessing by "
                 "Admin::UsersController#create as JSON\nCompleted 500 Internal Server Error in "
                 "3ms") ==
        "http.request.method=POST; url.original=/a; source.address=::1; timestamp=2025-07-03 "
        "04:05:06 +0000; rails.controller.class=Admin::UsersController; "
        "rails.controller.action=create; rails.request.format=JSON; "
        "http.response.status_code=#500; rails.request.duration.total=#3");
}

TEST_CASE("grok reads whole lines of syslog") {
  CHECK(captured("%{SYSLOGLINE}", "Jul  3 04:05:06 web sshd[12]: Accepted key") ==
        "timestamp=Jul  3 04:05:06; host.name=web; message=Accepted key");
  CHECK(captured("%{SYSLOG5424LINE}",
                 R"(<13>1 2025-07-03T04:05:06Z web shop 12 ID7 [a b="c"][d] Sold)") ==
        "log.syslog.priority=#13; system.syslog.version=1; timestamp=2025-07-03T04:05:06Z; "
        "host.name=web; process.command=shop; process.pid=#12; event.code=ID7; "
        R"(system.syslog.structured_data=[a b="c"][d]; message=Sold)");
  CHECK(captured("%{SYSLOG5424LINE}", "<13>1 - - - - - - Sold") ==
        "log.syslog.priority=#13; system.syslog.version=1; message=Sold");
}

TEST_CASE("grok reads the lines of firewalls") {
  CHECK(captured("%{IPTABLES}",
                 "IN=eth0 OUT= MAC=02:00:00:00:00:01:02:00:00:00:00:02:08:00 SRC=192.0.2.1 "
                 "DST=192.0.2.2 LEN=60 TOS=0x00 PREC=0x20 TTL=63 ID=7 PROTO=UDP SPT=53 DPT=9") ==
        "observer.ingress.interface.name=eth0; destination.mac=02:00:00:00:00:01; "
        "source.mac=02:00:00:00:00:02; source.address=192.0.2.1; destination.address=192.0.2.2; "
        "iptables.length=#60; iptables.tos=00; iptables.precedence_bits=20; iptables.ttl=#63; "
        "iptables.id=7; network.transport=UDP; source.port=#53; destination.port=#9");
  CHECK(captured("%{CISCOFW302013_302014_302015_302016}",
                 "Teardown UDP connection 5 for outside:192.0.2.1/53 to inside:192.0.2.2/9 "
                 "duration 26:00:01 bytes 70") ==
        "cisco.asa.outcome=Teardown; cisco.asa.network.transport=UDP; cisco.asa.connection_id=5; "
        "observer.ingress.interface.name=outside; source.address=192.0.2.1; source.port=#53; "
        "observer.egress.interface.name=inside; destination.address=192.0.2.2; "
        "destination.port=#9; cisco.asa.duration=26:00:01; network.bytes=#70");
}

TEST_CASE("grok's columns may be empty") {
  CHECK(captured("%{BRO_DNS}",
                 "1.5\tC1\t192.0.2.1\t9\t192.0.2.2\t53\tudp\t1\ta.example\t1\tC_INTERNET\t28\tAAAA"
                 "\t-\t-\tF\tF\tT\tF\t0\t-\t-\tF") ==
        "timestamp=1.5; zeek.session_id=C1; source.address=192.0.2.1; source.port=#9; "
        "destination.address=192.0.2.2; destination.port=#53; network.transport=udp; dns.id=#1; "
        "dns.question.name=a.example; zeek.dns.qclass=#1; zeek.dns.qclass_name=C_INTERNET; "
        "zeek.dns.qtype=#28; dns.question.type=AAAA; zeek.dns.AA=F; zeek.dns.TC=F; zeek.dns.RD=T; "
        "zeek.dns.RA=F; zeek.dns.Z=#0; zeek.dns.rejected=F");
}

TEST_CASE("grok names what has no field by its pattern, but not the parts of patterns") {
  CHECK(captured("%{CISCOFW321001}", "Resource 'a' limit of 5 reached for system", GrokNames::all)
            .starts_with("CISCOFW321001=Resource 'a' limit"));
  CHECK(!captured("%{CISCOFW104001}", "(Primary) Switching to ACTIVE - x", GrokNames::all)
             .contains("_CISCO"));
}

}  // namespace alloy::ottl

// Grok patterns for the logs of web servers and proxies, and of what runs in them.
#include "ottl/text/grok_patterns.h"

namespace alloy::ottl {
namespace {

constexpr GrokDefinition httpd_patterns[] = {
    {"HTTPDUSER", "%{EMAILADDRESS}|%{USER}"},
    {"HTTPDERROR_DATE", "%{DAY} %{MONTH} %{MONTHDAY} %{TIME} %{YEAR}"},
    {"HTTPD_COMMONLOG",
     R"(%{IPORHOST:source.address} (?:-|%{HTTPDUSER:apache.access.user.identity}) )"
     R"((?:-|%{HTTPDUSER:user.name}) \[%{HTTPDATE:timestamp}\] )"
     R"-("(?:%{WORD:http.request.method} %{NOTSPACE:url.original})-"
     R"-((?: HTTP/%{NUMBER:http.version})?)-"
     R"-(|%{DATA})" (?:-|%{INT:http.response.status_code:int}) )-"
     R"((?:-|%{INT:http.response.body.size:int}))"},
    {"HTTPD_COMBINEDLOG", R"-(%{HTTPD_COMMONLOG} "(?:-|%{DATA:http.request.referrer})" )-"
                          R"-("(?:-|%{DATA:user_agent.original})")-"},
    {"COMMONAPACHELOG", "%{HTTPD_COMMONLOG}"},
    {"COMBINEDAPACHELOG", "%{HTTPD_COMBINEDLOG}"},
    {"HTTPD20_ERRORLOG", R"(\[%{HTTPDERROR_DATE:timestamp}\] \[%{LOGLEVEL:log.level}\] )"
                         R"((?:\[client %{IPORHOST:source.address}\] )?%{GREEDYDATA:message})"},
    {"_HTTPD24_ERRORCODE", R"(AH\d+)"},
    {"HTTPD24_ERRORLOG",
     R"(\[%{HTTPDERROR_DATE:timestamp}\] \[%{WORD:apache.error.module}?:%{LOGLEVEL:log.level}\] )"
     R"(\[pid %{POSINT:process.pid:int}(?::tid %{INT:process.thread.id:int})?\] )"
     R"((?:\(%{INT:apache.error.proxy.error.code}\)%{DATA:apache.error.proxy.error.message}: )?)"
     R"((?:\[client %{IPORHOST:source.address}(?::%{POSINT:source.port:int})?\] )?)"
     R"((?:%{_HTTPD24_ERRORCODE:error.code}: )?%{GREEDYDATA:message})"},
    {"HTTPD_ERRORLOG", "%{HTTPD20_ERRORLOG}|%{HTTPD24_ERRORLOG}"},
    {"SQUID3_STATUS", "%{POSINT:http.response.status_code:int}|0+"},
    {"SQUID3",
     R"(%{NUMBER:timestamp}\s+%{INT:squid.request.duration:int} %{IP:source.address} )"
     R"(%{WORD:event.action}/%{SQUID3_STATUS} %{INT:http.response.bytes:int} )"
     R"(%{WORD:http.request.method} %{NOTSPACE:url.original} (?:-|%{NOTSPACE:user.name}) )"
     R"(%{WORD:squid.hierarchy_code}/(?:-|%{IPORHOST:destination.address}) )"
     R"((?:-|%{NOTSPACE:http.response.mime_type}))"}};

constexpr GrokDefinition haproxy_patterns[] = {
    {"HAPROXYTIME", "%{HOUR}:%{MINUTE}:%{SECOND}"},
    {"HAPROXYDATE", R"(%{MONTHDAY}/%{MONTH}/%{YEAR}:%{HAPROXYTIME}\.%{INT})"},
    {"HAPROXYCAPTUREDREQUESTHEADERS", "%{DATA:haproxy.http.request.captured_headers}"},
    {"HAPROXYCAPTUREDRESPONSEHEADERS", "%{DATA:haproxy.http.response.captured_headers}"},
    {"HAPROXYURI", R"((?:%{URIPROTO:url.scheme}://)?(?:%{USER:url.username}(?::[^@]*)?@)?)"
                   R"((?:%{IPORHOST:url.domain}(?::%{POSINT:url.port:int})?)?)"
                   R"((?:%{URIPATH:url.path}(?:\?%{URIQUERY:url.query})?)?)"},
    {"HAPROXYHTTPREQUESTLINE",
     "<BADREQ>|%{WORD:http.request.method} %{HAPROXYURI:url.original}"
     "(?: HTTP/%{NUMBER:http.version})?"},
    {"_HAPROXYSERVER",
     R"(%{IP:source.address}:%{INT:source.port:int} \[%{HAPROXYDATE:haproxy.request_date}\] )"
     R"(%{NOTSPACE:haproxy.frontend_name} %{NOTSPACE:haproxy.backend_name}/)"
     R"((?:<NOSRV>|%{NOTSPACE:haproxy.server_name}))"},
    {"_HAPROXYCONNECTIONS",
     R"(%{INT:haproxy.connections.active:int}/%{INT:haproxy.connections.frontend:int}/)"
     R"(%{INT:haproxy.connections.backend:int}/%{INT:haproxy.connections.server:int}/)"
     R"(%{INT:haproxy.connections.retries:int} )"
     R"(%{INT:haproxy.server_queue:int}/%{INT:haproxy.backend_queue:int})"},
    {"HAPROXYHTTPBASE",
     R"(%{_HAPROXYSERVER} %{INT:haproxy.http.request.time_wait_ms:int}/)"
     R"(%{INT:haproxy.total_waiting_time_ms:int}/%{INT:haproxy.connection_wait_time_ms:int}/)"
     R"(%{INT:haproxy.http.request.time_wait_without_data_ms:int}/)"
     R"(%{NOTSPACE:haproxy.total_time_ms} %{INT:http.response.status_code:int} )"
     R"(%{INT:source.bytes:int} (?:-|%{DATA:haproxy.http.request.captured_cookie}) )"
     R"((?:-|%{DATA:haproxy.http.response.captured_cookie}) )"
     R"(%{NOTSPACE:haproxy.termination_state} %{_HAPROXYCONNECTIONS} )"
     R"((?:\{%{HAPROXYCAPTUREDREQUESTHEADERS}\} )?(?:\{%{HAPROXYCAPTUREDRESPONSEHEADERS}\} )?)"
     R"-("%{HAPROXYHTTPREQUESTLINE}"?)-"},
    {"_HAPROXYSYSLOG",
     "(?:%{SYSLOGTIMESTAMP:timestamp}|%{TIMESTAMP_ISO8601:timestamp}) %{IPORHOST:host.name} "
     "%{SYSLOGPROG}:"},
    {"HAPROXYHTTP", "%{_HAPROXYSYSLOG} %{HAPROXYHTTPBASE}"},
    {"HAPROXYTCP",
     "%{_HAPROXYSYSLOG} %{_HAPROXYSERVER} %{INT:haproxy.total_waiting_time_ms:int}/"
     "%{INT:haproxy.connection_wait_time_ms:int}/%{NOTSPACE:haproxy.total_time_ms} "
     "%{INT:source.bytes:int} %{NOTSPACE:haproxy.termination_state} %{_HAPROXYCONNECTIONS}"}};

constexpr GrokDefinition ruby_patterns[] = {
    {"RUBY_LOGLEVEL", "DEBUG|FATAL|ERROR|WARN|INFO"},
    {"RUBY_LOGGER",
     R"([DFEWI], \[%{TIMESTAMP_ISO8601:timestamp} #%{POSINT:process.pid:int}\] +)"
     R"(%{RUBY_LOGLEVEL:log.level} -- +%{DATA:process.command}: %{GREEDYDATA:message})"},
    {"RUUID", "[[:xdigit:]]{32}"},
    {"RCONTROLLER", "%{NOTSPACE:rails.controller.class}#%{WORD:rails.controller.action}"},
    {"RAILS3HEAD",
     R"-(Started %{WORD:http.request.method} "%{URIPATHPARAM:url.original}" for )-"
     R"-(%{IPORHOST:source.address} at (?P<timestamp>%{YEAR}-%{MONTHNUM}-%{MONTHDAY} )-"
     R"-(%{HOUR}:%{MINUTE}:%{SECOND} %{ISO8601_TIMEZONE}))-"},
    {"RPROCESSING", R"(Processing by %{RCONTROLLER} as %{NOTSPACE:rails.request.format})"
                    R"((?:\s+Parameters: \{%{GREEDYDATA:rails.request.params}\})?)"},
    {"RAILS3PROFILE",
     R"(\((?:Views: %{NUMBER:rails.request.duration.view:float}ms)?[ |]*)"
     R"((?:ActiveRecord: %{NUMBER:rails.request.duration.active_record:float}ms)?)"},
    {"RAILS3FOOT", R"(Completed %{POSINT:http.response.status_code:int} .*?in )"
                   R"(%{NUMBER:rails.request.duration.total:float}ms(?: %{RAILS3PROFILE}.*)?)"},
    {"RAILS3", R"(%{RAILS3HEAD}(?:\s+%{RPROCESSING})?(?:(?s:.*?)%{RAILS3FOOT})?)"}};

}  // namespace

std::span<const GrokDefinition> grok_httpd_patterns() { return httpd_patterns; }
std::span<const GrokDefinition> grok_haproxy_patterns() { return haproxy_patterns; }
std::span<const GrokDefinition> grok_ruby_patterns() { return ruby_patterns; }

}  // namespace alloy::ottl

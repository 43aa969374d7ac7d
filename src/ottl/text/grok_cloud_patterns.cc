// Grok patterns for the access logs of AWS: load balancers, S3, CloudFront.
#include "ottl/text/grok_patterns.h"

namespace alloy::ottl {

std::span<const GrokDefinition> grok_cloud_patterns() {
  static constexpr GrokDefinition patterns[] = {
      {"S3_REQUEST_LINE",
       "%{WORD:http.request.method} %{NOTSPACE:url.original}(?: HTTP/%{NUMBER:http.version})?"},
      {"S3_ACCESS_LOG",
       R"-((?:-|%{WORD:aws.s3access.bucket_owner}) (?:-|%{NOTSPACE:aws.s3access.bucket}) )-"
       R"-(\[%{HTTPDATE:timestamp}\] (?:-|%{IP:client.address}) (?:-|%{NOTSPACE:client.user.id}) )-"
       R"-((?:-|%{NOTSPACE:aws.s3access.request_id}) (?:-|%{NOTSPACE:aws.s3access.operation}) )-"
       R"-((?:-|%{NOTSPACE:aws.s3access.key}) )-"
       R"-((?:-|"(?:-|%{S3_REQUEST_LINE:aws.s3access.request_uri})") )-"
       R"-((?:-|%{INT:http.response.status_code:int}) (?:-|%{NOTSPACE:aws.s3access.error_code}) )-"
       R"-((?:-|%{INT:aws.s3access.bytes_sent:int}) (?:-|%{INT:aws.s3access.object_size:int}) )-"
       R"-((?:-|%{INT:aws.s3access.total_time:int}) )-"
       R"-((?:-|%{INT:aws.s3access.turn_around_time:int}) )-"
       R"-((?:-|"(?:-|%{DATA:http.request.referrer})") )-"
       R"-((?:-|"(?:-|%{DATA:user_agent.original})") (?:-|%{NOTSPACE:aws.s3access.version_id}))-"
       R"-((?: (?:-|%{NOTSPACE:aws.s3access.host_id}) )-"
       R"-((?:-|%{NOTSPACE:aws.s3access.signature_version}) (?:-|%{NOTSPACE:tls.cipher}) )-"
       R"-((?:-|%{NOTSPACE:aws.s3access.authentication_type}) )-"
       R"-((?:-|%{NOTSPACE:aws.s3access.host_header}) )-"
       R"-((?:-|%{NOTSPACE:aws.s3access.tls_version}))?)-"},
      {"ELB_URIHOST", "%{IPORHOST:url.domain}(?::%{POSINT:url.port:int})?"},
      {"ELB_URIPATHQUERY", R"(%{URIPATH:url.path}(?:\?%{URIQUERY:url.query})?)"},
      {"ELB_URIPATHPARAM", "%{ELB_URIPATHQUERY}"},
      {"ELB_URI",
       "%{URIPROTO:url.scheme}://(?:%{USER:url.username}(?::[^@]*)?@)?%{ELB_URIHOST}?"
       "%{ELB_URIPATHQUERY}?"},
      {"ELB_REQUEST_LINE",
       "%{WORD:http.request.method} %{ELB_URI:url.original}(?: HTTP/%{NUMBER:http.version})?"},
      {"ELB_V1_HTTP_LOG",
       R"-(%{TIMESTAMP_ISO8601:timestamp} %{NOTSPACE:aws.elb.name} )-"
       R"-(%{IP:source.address}:%{INT:source.port:int} )-"
       R"-((?:-|%{IP:aws.elb.backend.ip}:%{INT:aws.elb.backend.port:int}) )-"
       R"-((?:-1|%{NUMBER:aws.elb.request_processing_time.sec:float}) )-"
       R"-((?:-1|%{NUMBER:aws.elb.backend_processing_time.sec:float}) )-"
       R"-((?:-1|%{NUMBER:aws.elb.response_processing_time.sec:float}) )-"
       R"-((?:-|%{INT:http.response.status_code:int}) )-"
       R"-((?:-|%{INT:aws.elb.backend.http.response.status_code:int}) )-"
       R"-(%{INT:http.request.body.size:int} %{INT:http.response.body.size:int} )-"
       R"-("(?:%{ELB_REQUEST_LINE}|%{DATA})")-"
       R"-((?: "(?:-|%{DATA:user_agent.original})" (?:-|%{NOTSPACE:tls.cipher}) )-"
       R"-((?:-|%{NOTSPACE:aws.elb.ssl_protocol}))?)-"},
      {"ELB_ACCESS_LOG", "%{ELB_V1_HTTP_LOG}"}};
  return patterns;
}

}  // namespace alloy::ottl

// Grok patterns for logs of columns between tabs, "-" where nothing is set: of Zeek, which was Bro,
// and of AWS CloudFront.
#include <string>

#include "ottl/text/grok_patterns.h"

namespace alloy::ottl {
namespace {

constexpr std::string_view zeek_http_columns[] = {"%{NUMBER:timestamp}",
                                                  "%{NOTSPACE:zeek.session_id}",
                                                  "%{IP:source.address}",
                                                  "%{INT:source.port:int}",
                                                  "%{IP:destination.address}",
                                                  "%{INT:destination.port:int}",
                                                  "%{INT:zeek.http.trans_depth:int}",
                                                  "%{WORD:http.request.method}",
                                                  "%{BRO_DATA:url.domain}",
                                                  "%{BRO_DATA:url.original}",
                                                  "%{BRO_DATA:http.request.referrer}",
                                                  "%{BRO_DATA:user_agent.original}",
                                                  "%{NUMBER:http.request.body.size:int}",
                                                  "%{NUMBER:http.response.body.size:int}",
                                                  "%{POSINT:http.response.status_code:int}",
                                                  "%{BRO_DATA:zeek.http.status_msg}",
                                                  "%{POSINT:zeek.http.info_code:int}",
                                                  "%{BRO_DATA:zeek.http.info_msg}",
                                                  "%{BRO_DATA:zeek.http.filename}",
                                                  "%{BRO_DATA:zeek.http.tags}",
                                                  "%{BRO_DATA:url.username}",
                                                  "%{BRO_DATA:url.password}",
                                                  "%{BRO_DATA:zeek.http.proxied}",
                                                  "%{BRO_DATA:zeek.http.orig_fuids}",
                                                  "%{BRO_DATA:http.request.mime_type}",
                                                  "%{BRO_DATA:zeek.http.resp_fuids}",
                                                  "%{BRO_DATA:http.response.mime_type}"};

constexpr std::string_view zeek_dns_columns[] = {"%{NUMBER:timestamp}",
                                                 "%{NOTSPACE:zeek.session_id}",
                                                 "%{IP:source.address}",
                                                 "%{INT:source.port:int}",
                                                 "%{IP:destination.address}",
                                                 "%{INT:destination.port:int}",
                                                 "%{WORD:network.transport}",
                                                 "%{INT:dns.id:int}",
                                                 "%{BRO_DATA:dns.question.name}",
                                                 "%{INT:zeek.dns.qclass:int}",
                                                 "%{BRO_DATA:zeek.dns.qclass_name}",
                                                 "%{INT:zeek.dns.qtype:int}",
                                                 "%{BRO_DATA:dns.question.type}",
                                                 "%{INT:zeek.dns.rcode:int}",
                                                 "%{BRO_DATA:dns.response_code}",
                                                 "%{BRO_BOOL:zeek.dns.AA}",
                                                 "%{BRO_BOOL:zeek.dns.TC}",
                                                 "%{BRO_BOOL:zeek.dns.RD}",
                                                 "%{BRO_BOOL:zeek.dns.RA}",
                                                 "%{NONNEGINT:zeek.dns.Z:int}",
                                                 "%{BRO_DATA:zeek.dns.answers}",
                                                 "%{BRO_DATA:zeek.dns.TTLs}",
                                                 "%{BRO_BOOL:zeek.dns.rejected}"};

constexpr std::string_view zeek_connection_columns[] = {
    "%{NUMBER:timestamp}",
    "%{NOTSPACE:zeek.session_id}",
    "%{IP:source.address}",
    "%{INT:source.port:int}",
    "%{IP:destination.address}",
    "%{INT:destination.port:int}",
    "%{WORD:network.transport}",
    "%{BRO_DATA:network.protocol.name}",
    "%{NUMBER:zeek.connection.duration:float}",
    "%{INT:zeek.connection.orig_bytes:int}",
    "%{INT:zeek.connection.resp_bytes:int}",
    "%{BRO_DATA:zeek.connection.state}",
    "%{BRO_BOOL:zeek.connection.local_orig}",
    "%{BRO_BOOL:zeek.connection.local_resp}",
    "%{INT:zeek.connection.missed_bytes:int}",
    "%{BRO_DATA:zeek.connection.history}",
    "%{INT:source.packets:int}",
    "%{INT:source.bytes:int}",
    "%{INT:destination.packets:int}",
    "%{INT:destination.bytes:int}",
    "%{BRO_DATA:zeek.connection.tunnel_parents}"};

constexpr std::string_view zeek_file_columns[] = {"%{NUMBER:timestamp}",
                                                  "%{NOTSPACE:zeek.files.fuid}",
                                                  "%{IP:server.address}",
                                                  "%{IP:client.address}",
                                                  "%{BRO_DATA:zeek.files.session_ids}",
                                                  "%{BRO_DATA:zeek.files.source}",
                                                  "%{INT:zeek.files.depth:int}",
                                                  "%{BRO_DATA:zeek.files.analyzers}",
                                                  "%{BRO_DATA:file.mime_type}",
                                                  "%{BRO_DATA:file.name}",
                                                  "%{NUMBER:zeek.files.duration:float}",
                                                  "%{BRO_DATA:zeek.files.local_orig}",
                                                  "%{BRO_BOOL:zeek.files.is_orig}",
                                                  "%{INT:zeek.files.seen_bytes:int}",
                                                  "%{INT:file.size:int}",
                                                  "%{INT:zeek.files.missing_bytes:int}",
                                                  "%{INT:zeek.files.overflow_bytes:int}",
                                                  "%{BRO_BOOL:zeek.files.timedout}",
                                                  "%{BRO_DATA:zeek.files.parent_fuid}",
                                                  "%{BRO_DATA:file.hash.md5}",
                                                  "%{BRO_DATA:file.hash.sha1}",
                                                  "%{BRO_DATA:file.hash.sha256}",
                                                  "%{BRO_DATA:zeek.files.extracted}"};

constexpr std::string_view cloudfront_columns[] = {
    "%{_CLOUDFRONT_DATESTAMP:timestamp}",
    "%{NOTSPACE:aws.cloudfront.x_edge_location}",
    "%{INT:destination.bytes:int}",
    "%{IP:source.address}",
    "%{WORD:http.request.method}",
    "%{HOSTNAME:url.domain}",
    "%{NOTSPACE:url.path}",
    "%{INT:http.response.status_code:int}",
    "%{BRO_DATA:http.request.referrer}",
    "%{BRO_DATA:user_agent.original}",
    "%{BRO_DATA:url.query}",
    "%{BRO_DATA:aws.cloudfront.http.request.cookie}",
    "%{WORD:aws.cloudfront.x_edge_result_type}",
    "%{NOTSPACE:aws.cloudfront.x_edge_request_id}",
    "%{HOSTNAME:aws.cloudfront.http.request.host}",
    "%{URIPROTO:network.protocol.name}",
    "%{INT:source.bytes:int}",
    "%{NUMBER:aws.cloudfront.time_taken:float}",
    "%{IP:network.forwarded_ip}",
    "%{NOTSPACE:aws.cloudfront.ssl_protocol}",
    "%{NOTSPACE:tls.cipher}",
    "%{WORD:aws.cloudfront.x_edge_response_result_type}",
    "HTTP/%{NUMBER:http.version}",
    "%{NOTSPACE:aws.cloudfront.fle_status}",
    "%{NOTSPACE:aws.cloudfront.fle_encrypted_fields}",
    "%{INT:source.port:int}",
    "%{NUMBER:aws.cloudfront.time_to_first_byte:float}",
    "%{NOTSPACE:aws.cloudfront.x_edge_detailed_result_type}",
    "%{NOTSPACE:http.request.mime_type}",
    "%{INT:aws.cloudfront.http.request.size:int}",
    "%{INT:aws.cloudfront.http.request.range.start:int}",
    "%{INT:aws.cloudfront.http.request.range.end:int}"};

std::string pattern_of_columns(std::span<const std::string_view> columns) {
  std::string pattern;
  for (const std::string_view column : columns) {
    if (!pattern.empty()) pattern += R"(\t)";
    pattern.append(R"((?:-|\(empty\)|)").append(column).append(")");
  }
  return pattern;
}

}  // namespace

std::span<const GrokDefinition> grok_column_patterns() {
  static const std::string http = pattern_of_columns(zeek_http_columns);
  static const std::string dns = pattern_of_columns(zeek_dns_columns);
  static const std::string connections = pattern_of_columns(zeek_connection_columns);
  static const std::string files = pattern_of_columns(zeek_file_columns);
  static const std::string cloudfront = pattern_of_columns(cloudfront_columns);
  static const GrokDefinition patterns[] = {
      {"BRO_BOOL", "[TF]"},
      {"BRO_DATA", R"([^\t]+)"},
      {"BRO_HTTP", http},
      {"BRO_DNS", dns},
      {"BRO_CONN", connections},
      {"BRO_FILES", files},
      {"_CLOUDFRONT_DATESTAMP", R"(%{YEAR}-%{MONTHNUM}-%{MONTHDAY}\t%{TIME})"},
      {"CLOUDFRONT_ACCESS_LOG", cloudfront}};
  return patterns;
}

}  // namespace alloy::ottl

// Tables of grok's patterns by subject, for built_in_grok_pattern().
#pragma once

#include <span>
#include <string_view>

namespace alloy::ottl {

struct GrokDefinition {
  std::string_view name;  // A leading `_` marks a helper pattern, which is never captured itself.
  std::string_view pattern;
};

std::span<const GrokDefinition> grok_system_patterns();  // For syslog, cron and name servers.
std::span<const GrokDefinition> grok_mail_patterns();    // For the mail server Exim.
std::span<const GrokDefinition> grok_java_patterns();    // For Java, Tomcat and Maven.
std::span<const GrokDefinition> grok_httpd_patterns();   // For Apache and Squid.
std::span<const GrokDefinition> grok_haproxy_patterns();
std::span<const GrokDefinition> grok_ruby_patterns();   // For Ruby and Rails.
std::span<const GrokDefinition> grok_cloud_patterns();  // Load balancers and S3 of AWS.
// Patterns for the logs of Zeek and CloudFront.
std::span<const GrokDefinition> grok_column_patterns();
std::span<const GrokDefinition> grok_database_patterns();  // For MongoDB, PostgreSQL and Redis.
std::span<const GrokDefinition> grok_firewall_patterns();  // iptables, Shorewall, SuSE.
std::span<const GrokDefinition> grok_juniper_patterns();   // For NetScreen and SRX firewalls.
std::span<const GrokDefinition> grok_cisco_words();        // The building blocks of ASA messages.
std::span<const GrokDefinition> grok_cisco_messages();     // The ASA messages, by number.

}  // namespace alloy::ottl

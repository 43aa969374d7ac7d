// Tables of grok's patterns by subject, for built_in_grok_pattern().
#pragma once

#include <span>
#include <string_view>

namespace alloy::ottl {

struct GrokDefinition {
  std::string_view
      name;  // With a leading `_`: only a part of others, which is never captured itself.
  std::string_view pattern;
};

std::span<const GrokDefinition> grok_system_patterns();  // syslog, cron, name servers.
std::span<const GrokDefinition> grok_mail_patterns();    // Exim.
std::span<const GrokDefinition> grok_java_patterns();    // Java, Tomcat, Maven.
std::span<const GrokDefinition> grok_httpd_patterns();   // Apache, Squid.
std::span<const GrokDefinition> grok_haproxy_patterns();
std::span<const GrokDefinition> grok_ruby_patterns();      // Ruby, Rails.
std::span<const GrokDefinition> grok_cloud_patterns();     // Load balancers and S3 of AWS.
std::span<const GrokDefinition> grok_column_patterns();    // Zeek, CloudFront.
std::span<const GrokDefinition> grok_database_patterns();  // MongoDB, PostgreSQL, Redis.
std::span<const GrokDefinition> grok_firewall_patterns();  // iptables, Shorewall, SuSE.
std::span<const GrokDefinition> grok_juniper_patterns();   // NetScreen, SRX.
std::span<const GrokDefinition> grok_cisco_words();        // The building blocks of ASA messages.
std::span<const GrokDefinition> grok_cisco_messages();     // The ASA messages, by number.

}  // namespace alloy::ottl

// The settings for network flows and connection statistics.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "schema/fields.h"

namespace alloy::beyla::ebpf {

struct Ipinfo {
  std::string path;

  static constexpr auto schema() {
    using T = Ipinfo;
    return fields(optional<&T::path>("path", "Path of the database."));
  }
};

struct Maxmind {
  std::string asn_path;
  std::string country_path;

  static constexpr auto schema() {
    using T = Maxmind;
    return fields(optional<&T::asn_path>("asn_path", "Path of the database of networks."),
                  optional<&T::country_path>("country_path", "Path of the database of countries."));
  }
};

struct GeoIp {
  Duration cache_expiry = 0s;
  int64_t cache_len = 0;
  Ipinfo ipinfo;
  Maxmind maxmind;
  Duration cache_ttl = 0s;
  std::string ipinfo_path;
  std::string maxmind_asn_path;
  std::string maxmind_country_path;

  static constexpr auto schema() {
    using T = GeoIp;
    return fields(
        optional<&T::cache_expiry>("cache_expiry", "How long results stay in the cache."),
        optional<&T::cache_len>("cache_len", "Number of results in the cache."),
        block<&T::ipinfo>("ipinfo", "An IPinfo database."),
        block<&T::maxmind>("maxmind", "MaxMind databases."),
        optional<&T::cache_ttl>("cache_ttl", "Another name of `cache_expiry`.").ours(),
        optional<&T::ipinfo_path>("ipinfo_path", "The same as `path` in `ipinfo`.").ours(),
        optional<&T::maxmind_asn_path>("maxmind_asn_path", "The same as `asn_path` in `maxmind`.")
            .ours(),
        optional<&T::maxmind_country_path>("maxmind_country_path",
                                           "The same as `country_path` in `maxmind`.")
            .ours());
  }
};

struct ReverseDns {
  Duration cache_expiry = 0s;
  int64_t cache_len = 0;
  std::string type;
  Duration cache_ttl = 0s;

  static constexpr auto schema() {
    using T = ReverseDns;
    return fields(optional<&T::cache_expiry>("cache_expiry", "How long results stay in the cache."),
                  optional<&T::cache_len>("cache_len", "Number of results in the cache."),
                  optional<&T::type>("type", "How to look up names: none, local or ebpf."),
                  optional<&T::cache_ttl>("cache_ttl", "Another name of `cache_expiry`.").ours());
  }
};

struct Network {
  bool enable = false;
  std::string source;
  std::string agent_ip;
  std::string agent_ip_iface;
  std::string agent_ip_type;
  std::vector<std::string> interfaces;
  std::vector<std::string> exclude_interfaces;
  std::vector<std::string> protocols;
  std::vector<std::string> exclude_protocols;
  int64_t cache_max_flows = 0;
  Duration cache_active_timeout = 0s;
  std::string direction;
  int64_t sampling = 0;
  std::vector<std::string> cidrs;
  std::string deduper;
  Duration deduper_fc_ttl = 0s;
  std::string guess_ports;
  std::string listen_interfaces;
  Duration listen_poll_period = 0s;
  bool print_flows = false;
  GeoIp geo_ip;
  ReverseDns reverse_dns;

  static constexpr auto schema() {
    using T = Network;
    return fields(
        optional<&T::enable>("enable", "Deprecated: use `features`. Enables network metrics."),
        optional<&T::source>("source", "How to observe flows: tc or socket_filter."),
        optional<&T::agent_ip>("agent_ip", "IP address of this host."),
        optional<&T::agent_ip_iface>(
            "agent_ip_iface",
            "Interface that has this host's address: external, local or name:<interface>."),
        optional<&T::agent_ip_type>("agent_ip_type", "Kind of the address: any, ipv4 or ipv6."),
        optional<&T::interfaces>("interfaces", "Interfaces to observe; all by default."),
        optional<&T::exclude_interfaces>("exclude_interfaces", "Interfaces to exclude."),
        optional<&T::protocols>("protocols", "Protocols to observe; all by default."),
        optional<&T::exclude_protocols>("exclude_protocols", "Protocols to exclude."),
        optional<&T::cache_max_flows>("cache_max_flows",
                                      "Number of flows that are collected before they are sent."),
        optional<&T::cache_active_timeout>("cache_active_timeout",
                                           "How long flows are collected before they are sent."),
        optional<&T::direction>("direction", "Direction to observe: ingress, egress or both."),
        optional<&T::sampling>("sampling", "Observes one of this many packets."),
        optional<&T::cidrs>("cidrs", "Networks to report as attributes."),
        optional<&T::deduper>("deduper", "How to recognise duplicate flows: none or first_come."),
        optional<&T::deduper_fc_ttl>("deduper_fc_ttl",
                                     "How long to remember the first interface of a flow."),
        optional<&T::guess_ports>("guess_ports",
                                  "How to determine the server's port: disable or ordinal."),
        optional<&T::listen_interfaces>("listen_interfaces",
                                        "How to notice new interfaces: watch or poll."),
        optional<&T::listen_poll_period>("listen_poll_period",
                                         "How often to look for new interfaces."),
        optional<&T::print_flows>("print_flows", "Whether to print flows to the log."),
        block<&T::geo_ip>("geo_ip", "Adds the countries and networks of addresses."),
        block<&T::reverse_dns>("reverse_dns", "Adds the names of addresses."));
  }
};

struct Stats {
  std::string agent_ip;
  std::string agent_ip_iface;
  std::string agent_ip_type;
  std::vector<std::string> cidrs;
  GeoIp geo_ip;
  bool print_stats = false;
  ReverseDns reverse_dns;

  static constexpr auto schema() {
    using T = Stats;
    return fields(
        optional<&T::agent_ip>("agent_ip", "IP address of this host."),
        optional<&T::agent_ip_iface>(
            "agent_ip_iface",
            "Interface that has this host's address: external, local or name:<interface>."),
        optional<&T::agent_ip_type>("agent_ip_type", "Kind of the address: any, ipv4 or ipv6."),
        optional<&T::cidrs>("cidrs", "Networks to report as attributes."),
        block<&T::geo_ip>("geo_ip", "Adds the countries and networks of addresses."),
        optional<&T::print_stats>("print_stats", "Whether to print the statistics to the log."),
        block<&T::reverse_dns>("reverse_dns", "Adds the names of addresses."));
  }
};

}  // namespace alloy::beyla::ebpf

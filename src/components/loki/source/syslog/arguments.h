// The arguments of loki.source.syslog.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/shared/http_client_arguments.h"
#include "net/tls/tls_server_options.h"
#include "schema/fields.h"
#include "signals/logs_receiver.h"
#include "signals/relabel.h"

namespace alloy::loki::source_syslog {

enum class Format : unsigned char { rfc5424, rfc3164, raw };
constexpr auto enum_names(Format) {
  return std::array{EnumName{Format::rfc5424, "rfc5424"}, EnumName{Format::rfc3164, "rfc3164"},
                    EnumName{Format::raw, "raw"}};
}
std::string enum_error(Format, std::string_view text);
std::string_view name_of(Format format);

struct RawArguments {
  bool use_null_terminator_delimiter = false;

  static constexpr auto schema() {
    return fields(optional<&RawArguments::use_null_terminator_delimiter>(
        "use_null_terminator_delimiter", "Whether lines end with a NUL byte."));
  }
  bool operator==(const RawArguments&) const = default;
};

struct CiscoArguments {
  bool enable_all = false;
  bool message_counter = false;
  bool sequence_number = false;
  bool hostname = false;
  bool second_fractions = false;

  static constexpr auto schema() {
    using T = CiscoArguments;
    return fields(
        optional<&T::enable_all>("enable_all", "Enables all of these formats."),
        optional<&T::message_counter>("message_counter",
                                      "Whether messages have a counter before the time."),
        optional<&T::sequence_number>("sequence_number",
                                      "Whether messages have a sequence number."),
        optional<&T::hostname>("hostname", "Whether messages have a host name before the time.")
            .ignored("A host name is always recognised, once any of these settings is on."),
        optional<&T::second_fractions>("second_fractions",
                                       "Whether times have fractions of a second.")
            .ignored("Fractions are always recognised."));
  }
  Result<> validate() const;
  bool operator==(const CiscoArguments&) const = default;
};

// Grafana Alloy uses its client TLS block here, so the CA settings don't restrict who connects.
struct ListenerTlsArguments {
  std::optional<std::string> ca_pem;
  std::optional<std::string> ca_file;
  std::string cert_pem;
  std::string cert_file;
  Secret key_pem;
  std::string key_file;
  std::string server_name;
  bool insecure_skip_verify = false;
  TlsClientVersion min_version = TlsClientVersion::unspecified;

  static constexpr auto schema() {
    using T = ListenerTlsArguments;
    constexpr std::string_view for_clients = "Only clients use it.";
    return fields(
        optional<&T::ca_pem>("ca_pem", "Certificate authorities (PEM) for client certificates.")
            .guard(),
        optional<&T::ca_file>("ca_file", "Path of a file with these authorities.").guard(),
        optional<&T::cert_pem>("cert_pem", "Certificate of the server (PEM)."),
        optional<&T::cert_file>("cert_file", "Path of the certificate."),
        optional<&T::key_pem>("key_pem", "Private key (PEM) of the certificate."),
        optional<&T::key_file>("key_file", "Path of the private key."),
        optional<&T::server_name>("server_name", "Name in the server's certificate.")
            .ignored(for_clients),
        optional<&T::insecure_skip_verify>("insecure_skip_verify",
                                           "Whether to accept any certificate of the server.")
            .ignored(for_clients),
        optional<&T::min_version>("min_version", "Minimum TLS version."));
  }
  Result<> validate() const { return as_client().validate(); }
  bool operator==(const ListenerTlsArguments&) const = default;

  TlsClientArguments as_client() const {
    return {.ca_pem = ca_pem.value_or(""),
            .ca_file = ca_file.value_or(""),
            .cert_pem = cert_pem,
            .cert_file = cert_file,
            .key_pem = key_pem,
            .key_file = key_file,
            .min_version = min_version};
  }
};

struct ListenerArguments {
  std::string address;
  std::string protocol = "tcp";
  Duration idle_timeout = 2min;
  bool label_structured_data = false;
  std::map<std::string, std::string> labels;
  bool use_incoming_timestamp = false;
  bool use_rfc5424_message = false;
  bool rfc3164_default_to_current_year = false;
  bool rfc5424_allow_empty_msg = false;
  int64_t max_message_length = 8192;
  std::optional<ListenerTlsArguments> tls;
  Format format = Format::rfc5424;
  std::optional<RawArguments> raw;
  std::optional<CiscoArguments> cisco;
  int64_t udp_queue_size = 10;
  int64_t udp_host_cache_size = 128;

  static constexpr auto schema() {
    using T = ListenerArguments;
    return fields(
        required<&T::address>("address", "Address to listen on: host and port.").listens(),
        optional<&T::protocol>("protocol", "Protocol: tcp (the default) or udp."),
        optional<&T::idle_timeout>("idle_timeout",
                                   "How long a connection may be idle before it is closed."),
        optional<&T::label_structured_data>(
            "label_structured_data",
            "Whether structured data becomes labels: `__syslog_message_sd_<id>_<name>`."),
        optional<&T::labels>("labels", "Labels to add to every entry."),
        optional<&T::use_incoming_timestamp>("use_incoming_timestamp",
                                             "Whether entries keep the time in the message."),
        optional<&T::use_rfc5424_message>("use_rfc5424_message",
                                          "Whether the line is the whole message."),
        optional<&T::rfc3164_default_to_current_year>(
            "rfc3164_default_to_current_year", "Whether times without a year get the current one.")
            .ignored("Such times always get the year that fits."),
        optional<&T::rfc5424_allow_empty_msg>("rfc5424_allow_empty_msg",
                                              "Whether to accept messages without text."),
        optional<&T::max_message_length>("max_message_length",
                                         "Longer datagrams, and longer messages that state their "
                                         "length, arrive in pieces; 0 means the default."),
        block<&T::tls>("tls_config", "TLS settings of the server."),
        optional<&T::format>("syslog_format", "Format of the messages: rfc5424, rfc3164 or raw."),
        block<&T::raw>("raw_format_options", "Settings for the format raw."),
        block<&T::cisco>(
            "rfc3164_cisco_components",
            "Settings for the additional fields of Cisco devices, for the format rfc3164."),
        optional<&T::udp_queue_size>("udp_queue_size",
                                     "Number of datagrams that are passed on together."),
        optional<&T::udp_host_cache_size>("udp_host_cache_size",
                                          "Number of senders whose host name is remembered."));
  }
  Result<> validate() const;
  bool operator==(const ListenerArguments&) const = default;

  // An explicit 0 means the default, as converted configurations of Promtail have it.
  ListenerArguments with_defaults() const;
  // Returns nothing if the listener doesn't use TLS.
  Result<std::optional<net::TlsServerOptions>> tls_options() const;
};

struct Arguments {
  std::vector<ListenerArguments> listeners;
  std::vector<LogsReceiverPointer> forward_to;
  RelabelRulesPointer relabel_rules;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(required_blocks<&T::listeners>("listener", "Address and format to listen for."),
                  required<&T::forward_to>("forward_to", "Components that receive the entries."),
                  optional<&T::relabel_rules>("relabel_rules",
                                              "Relabelling rules for the labels of each message."));
  }
};

}  // namespace alloy::loki::source_syslog

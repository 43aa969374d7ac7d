// otelcol.receiver.syslog takes syslog messages by TCP and UDP.
#include <algorithm>

#include "components/otelcol/shared/operators/log_receiver.h"

namespace alloy::otelcol::receiver_syslog {
namespace {

using operators::LogServerOptions;
using operators::MultilineArguments;
using operators::SplitterOptions;

enum class Protocol : uint8_t { rfc5424, rfc3164, none };
constexpr auto enum_names(Protocol) {
  return std::array{EnumName{Protocol::rfc5424, "rfc5424"}, EnumName{Protocol::rfc3164, "rfc3164"},
                    EnumName{Protocol::none, "none"}};
}
std::string enum_error(Protocol, std::string_view text) {
  return "unknown syslog format: " + std::string(text);
}

// The end of a message according to RFC 6587.
enum class Trailer : uint8_t { none, lf, nul };
constexpr auto enum_names(Trailer) {
  return std::array{EnumName{Trailer::lf, "LF"}, EnumName{Trailer::nul, "NUL"}};
}
std::string enum_error(Trailer, std::string_view text) {
  return "unknown syslog format: " + std::string(text);
}

struct TcpArguments {
  ByteSize max_log_size;
  std::string listen_address;
  std::optional<TlsServerArguments> tls;
  bool add_attributes = false;
  bool one_log_per_packet = false;
  std::string encoding;
  std::optional<MultilineArguments> multiline;
  bool preserve_leading_whitespaces = false;
  bool preserve_trailing_whitespaces = false;

  static constexpr auto schema() {
    using T = TcpArguments;
    return fields(
        optional<&T::max_log_size>(
            "max_log_size", "Maximum size of a message; longer ones are split. 0 means 1 MiB."),
        optional<&T::listen_address>("listen_address", "Address to listen on.").listens(),
        block<&T::tls>("tls", "TLS settings of the server."),
        optional<&T::add_attributes>(
            "add_attributes", "Whether to add the addresses of the sender and the receiver."),
        optional<&T::one_log_per_packet>("one_log_per_packet",
                                         "Whether all data of a connection is one message."),
        optional<&T::encoding>("encoding",
                               "Encoding of the text, as an IANA name; UTF-8 by default."),
        block<&T::multiline>("multiline", "Where messages begin or end, if not at line ends."),
        optional<&T::preserve_leading_whitespaces>(
            "preserve_leading_whitespaces",
            "Whether to keep blanks at the beginning of a message."),
        optional<&T::preserve_trailing_whitespaces>(
            "preserve_trailing_whitespaces", "Whether to keep blanks at the end of a message."));
  }
  bool operator==(const TcpArguments&) const = default;
};

struct AsyncArguments {
  int64_t readers = 0;
  int64_t processors = 0;
  int64_t max_queue_length = 0;

  static constexpr auto schema() {
    using T = AsyncArguments;
    return fields(optional<&T::readers>("readers", "Number of readers of the socket.")
                      .ignored("One reader is sufficient."),
                  optional<&T::processors>("processors", "Number of workers for datagrams.")
                      .ignored("Datagrams are processed together."),
                  optional<&T::max_queue_length>(
                      "max_queue_length",
                      "Maximum number of datagrams that are processed at once; 0 means 100."));
  }
  bool operator==(const AsyncArguments&) const = default;
};

struct UdpArguments {
  std::string listen_address;
  bool one_log_per_packet = false;
  bool add_attributes = false;
  std::string encoding;
  std::optional<MultilineArguments> multiline;
  bool preserve_leading_whitespaces = false;
  bool preserve_trailing_whitespaces = false;
  std::optional<AsyncArguments> async;

  static constexpr auto schema() {
    using T = UdpArguments;
    return fields(
        optional<&T::listen_address>("listen_address", "Address to listen on.").listens(),
        optional<&T::one_log_per_packet>(
            "one_log_per_packet", "Whether a datagram is one message, even with several lines."),
        optional<&T::add_attributes>(
            "add_attributes", "Whether to add the addresses of the sender and the receiver."),
        optional<&T::encoding>("encoding",
                               "Encoding of the text, as an IANA name; UTF-8 by default."),
        block<&T::multiline>("multiline",
                             "Where the messages in a datagram begin or end, if not at line ends."),
        optional<&T::preserve_leading_whitespaces>(
            "preserve_leading_whitespaces",
            "Whether to keep blanks at the beginning of a message."),
        optional<&T::preserve_trailing_whitespaces>(
            "preserve_trailing_whitespaces", "Whether to keep blanks at the end of a message."),
        block<&T::async>("async", "Settings for parallel processing."));
  }
  bool operator==(const UdpArguments&) const = default;
};

struct Arguments {
  Protocol protocol = Protocol::rfc5424;
  std::string location = "UTC";
  bool enable_octet_counting = false;
  int64_t max_octets = 0;
  bool allow_skip_pri_header = false;
  Trailer non_transparent_framing_trailer = Trailer::none;
  operators::RetryArguments retry_on_failure;
  std::optional<TcpArguments> tcp;
  std::optional<UdpArguments> udp;
  std::string on_error = "send";
  operators::RecordArguments records;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::protocol>(
            "protocol",
            "Format of the messages: rfc5424, rfc3164, or none to read only the priority."),
        optional<&T::location>("location", "Time zone of messages without one (rfc3164)."),
        optional<&T::enable_octet_counting>("enable_octet_counting",
                                            "Whether TCP messages begin with their length."),
        optional<&T::max_octets>("max_octets", "Maximum length of a message; 0 means 8192."),
        optional<&T::allow_skip_pri_header>("allow_skip_pri_header",
                                            "Whether to accept messages without a priority."),
        optional<&T::non_transparent_framing_trailer>("non_transparent_framing_trailer",
                                                      "What TCP messages end with: LF or NUL."),
        block<&T::retry_on_failure>("retry_on_failure",
                                    "How long to retry when the next component is full."),
        block<&T::tcp>("tcp", "Listens for TCP connections."),
        block<&T::udp>("udp", "Listens for UDP datagrams."),
        optional<&T::on_error>(
            "on_error",
            "What to do with unreadable messages: send, drop, send_quiet or drop_quiet."),
        inlined<&T::records>(),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the records."));
  }
  Result<> check() const;
  bool operator==(const Arguments&) const = default;

  std::optional<LogServerOptions> tcp_options() const;
  std::optional<LogServerOptions> udp_options() const;
  std::vector<FieldError> check_strictly() const {
    return operators::check_strictly("operators", records.operators);
  }
  operators::RecordArguments with_parser() const;
};

Result<> Arguments::check() const {
  const auto refuse = [](std::string message) {
    return fail(std::move(message), ErrorKind::invalid);
  };
  if (!tcp && !udp) return refuse("at least one of 'tcp' or 'udp' must be configured");
  if (tcp) TRY(operators::check_listening("tcp.", tcp->listen_address));
  if (udp) TRY(operators::check_listening("udp.", udp->listen_address));
  return records.check();
}

std::optional<LogServerOptions> Arguments::tcp_options() const {
  using Framing = SplitterOptions::Framing;
  if (!tcp) return std::nullopt;
  const int64_t size =
      tcp->max_log_size.bytes > 0 ? tcp->max_log_size.bytes : ByteSize::mib(1).bytes;
  // Octet-counted messages must arrive uncut, so the parser can refuse those over `max_octets`.
  const int64_t bytes = enable_octet_counting ? std::max(size, max_octets) : size;
  const bool is_packet = tcp->one_log_per_packet;
  const bool ends_with_nul = non_transparent_framing_trailer == Trailer::nul;
  return LogServerOptions{
      .listen_address = tcp->listen_address,
      .tls = tcp->tls,
      .splitting = {.encoding = tcp->encoding,
                    .multiline = tcp->multiline.value_or(MultilineArguments()),
                    .record_bytes_max = static_cast<size_t>(bytes),
                    .framing = enable_octet_counting ? Framing::octet_counts
                               : is_packet           ? Framing::packets
                               : ends_with_nul       ? Framing::nul
                                                     : Framing::lines,
                    .keeps_leading_blanks = is_packet || tcp->preserve_leading_whitespaces,
                    .keeps_trailing_blanks = is_packet || tcp->preserve_trailing_whitespaces,
                    .is_syslog = true},
      .add_attributes = tcp->add_attributes,
      .retry = retry_on_failure};
}

std::optional<LogServerOptions> Arguments::udp_options() const {
  using Framing = SplitterOptions::Framing;
  if (!udp) return std::nullopt;
  const bool is_packet = udp->one_log_per_packet;
  LogServerOptions options{
      .protocol = LogServerOptions::Protocol::udp,
      .listen_address = udp->listen_address,
      .splitting = {.encoding = udp->encoding,
                    .multiline = udp->multiline.value_or(MultilineArguments()),
                    .framing = is_packet ? Framing::packets : Framing::lines,
                    .keeps_leading_blanks = is_packet || udp->preserve_leading_whitespaces,
                    .keeps_trailing_blanks = is_packet || udp->preserve_trailing_whitespaces},
      .add_attributes = udp->add_attributes,
      .retry = retry_on_failure};
  if (udp->async && udp->async->max_queue_length > 0)
    options.datagrams_at_once = static_cast<size_t>(udp->async->max_queue_length);
  return options;
}

operators::RecordArguments Arguments::with_parser() const {
  std::map<std::string, Value> parser = {
      {"type", Value::string("syslog_parser")},
      {"protocol", Value::string(protocol == Protocol::rfc5424   ? "rfc5424"
                                 : protocol == Protocol::rfc3164 ? "rfc3164"
                                                                 : "none")},
      {"location", Value::string(location)},
      {"enable_octet_counting", Value::boolean(enable_octet_counting)},
      {"max_octets", Value::number(Number::integer(max_octets))},
      {"allow_skip_pri_header", Value::boolean(allow_skip_pri_header)},
      {"on_error", Value::string(on_error)}};
  if (non_transparent_framing_trailer != Trailer::none)
    parser["non_transparent_framing_trailer"] =
        Value::string(non_transparent_framing_trailer == Trailer::nul ? "NUL" : "LF");
  operators::RecordArguments all = records;
  all.operators.insert(all.operators.begin(), std::move(parser));
  return all;
}

constexpr char type_in_metrics[] = "syslog";

}  // namespace
}  // namespace alloy::otelcol::receiver_syslog

namespace alloy {

extern constexpr ComponentType otelcol_receiver_syslog = {
    .name = "otelcol.receiver.syslog",
    .doc = "Receives syslog messages over TCP and UDP as log records.",
    .stability = Stability::public_preview,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_syslog::Arguments>,
    .create = create<otelcol::operators::LogReceiver<otelcol::receiver_syslog::Arguments,
                                                     otelcol::receiver_syslog::type_in_metrics>>,
    .check_start = start_check<otelcol::receiver_syslog::Arguments,
                               &otelcol::receiver_syslog::Arguments::check>,
};

}  // namespace alloy

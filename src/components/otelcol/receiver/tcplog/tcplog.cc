// otelcol.receiver.tcplog takes lines by TCP.
#include "components/otelcol/shared/operators/log_receiver.h"

namespace alloy::otelcol::receiver_tcplog {
namespace {

using operators::LogServerOptions;
using operators::SplitterOptions;

struct Arguments {
  std::string listen_address;
  ByteSize max_log_size = ByteSize::mib(1);
  std::optional<TlsServerArguments> tls;
  bool add_attributes = false;
  bool one_log_per_packet = false;
  std::string encoding;
  std::optional<operators::MultilineArguments> multiline;
  bool preserve_leading_whitespaces = false;
  bool preserve_trailing_whitespaces = false;
  operators::RecordArguments records;
  operators::RetryArguments retry_on_failure;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::listen_address>("listen_address", "Address to listen on.").listens(),
        optional<&T::max_log_size>("max_log_size",
                                   "Maximum size of a record; longer ones are split."),
        block<&T::tls>("tls", "TLS settings of the server."),
        optional<&T::add_attributes>(
            "add_attributes", "Whether to add the addresses of the sender and the receiver."),
        optional<&T::one_log_per_packet>("one_log_per_packet",
                                         "Whether all data of a connection is one record."),
        optional<&T::encoding>("encoding",
                               "Encoding of the text, as an IANA name; UTF-8 by default."),
        block<&T::multiline>("multiline", "Where records begin or end, if not at line ends."),
        optional<&T::preserve_leading_whitespaces>(
            "preserve_leading_whitespaces", "Whether to keep blanks at the beginning of a record.")
            .ours(),
        optional<&T::preserve_trailing_whitespaces>(
            "preserve_trailing_whitespaces", "Whether to keep blanks at the end of a record.")
            .ours(),
        inlined<&T::records>(),
        block<&T::retry_on_failure>("retry_on_failure",
                                    "How long to retry when the next component is full."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the records."));
  }
  bool operator==(const Arguments&) const = default;

  Result<> check() const {
    TRY(operators::check_listening("", listen_address));
    return records.check();
  }
  std::optional<LogServerOptions> tcp_options() const {
    using Framing = SplitterOptions::Framing;
    const bool is_unsplit = one_log_per_packet || encoding == "nop";
    const int64_t bytes = max_log_size.bytes > 0 ? max_log_size.bytes : ByteSize::mib(1).bytes;
    return LogServerOptions{
        .listen_address = listen_address,
        .tls = tls,
        .splitting = {.encoding = encoding,
                      .multiline = multiline.value_or(operators::MultilineArguments()),
                      .record_bytes_max = static_cast<size_t>(bytes),
                      .framing = is_unsplit ? Framing::packets : Framing::lines,
                      .keeps_leading_blanks = one_log_per_packet || preserve_leading_whitespaces,
                      .keeps_trailing_blanks = one_log_per_packet || preserve_trailing_whitespaces},
        .add_attributes = add_attributes,
        .retry = retry_on_failure};
  }
  static std::optional<LogServerOptions> udp_options() { return std::nullopt; }
  std::vector<FieldError> check_strictly() const {
    return operators::check_strictly("operators", records.operators);
  }
  operators::RecordArguments with_parser() const { return records; }
};

constexpr char type_in_metrics[] = "tcp_log";

}  // namespace
}  // namespace alloy::otelcol::receiver_tcplog

namespace alloy {

extern constexpr ComponentType otelcol_receiver_tcplog = {
    .name = "otelcol.receiver.tcplog",
    .doc = "Receives lines over TCP as log records.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_tcplog::Arguments>,
    .create = create<otelcol::operators::LogReceiver<otelcol::receiver_tcplog::Arguments,
                                                     otelcol::receiver_tcplog::type_in_metrics>>,
    .check_start = start_check<otelcol::receiver_tcplog::Arguments,
                               &otelcol::receiver_tcplog::Arguments::check>,
};

}  // namespace alloy

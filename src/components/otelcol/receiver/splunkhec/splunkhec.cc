// otelcol.receiver.splunkhec takes events and metrics of Splunk's clients.
#include <algorithm>
#include <atomic>
#include <charconv>
#include <map>

#include <fmt/format.h>

#include "components/otelcol/receiver/splunkhec/events.h"
#include "components/otelcol/shared/receiving/http_receiver.h"
#include "net/url.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_splunkhec {
namespace {

constexpr ptrdiff_t ack_ids_max = 100'000;

net::ServerResponse hec_answer(int status, std::string_view body) {
  net::ServerResponse response{.status = status, .body = std::string(body)};
  response.headers.add("Content-Type",
                       status == 200 ? "application/json" : "text/plain; charset=utf-8");
  return response;
}

// Accepts a UUID, also without dashes, in braces, or as a URN.
bool is_uuid(std::string_view text) {
  constexpr std::string_view urn = "URN:UUID:";
  if (text.size() == 36 + urn.size() && net::equals_ignoring_case(text.substr(0, urn.size()), urn))
    text.remove_prefix(urn.size());
  if (text.size() == 38) text = text.substr(1, 36);
  if (text.size() == 32) {
    return std::ranges::all_of(
        text, [](char c) { return std::isxdigit(static_cast<unsigned char>(c)) != 0; });
  }
  if (text.size() != 36) return false;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool is_dash = i == 8 || i == 13 || i == 18 || i == 23;
    if (is_dash ? text[i] != '-' : !std::isxdigit(static_cast<unsigned char>(text[i])))
      return false;
  }
  return true;
}

using Query = std::vector<std::pair<std::string, std::string>>;

std::optional<std::string_view> find(const Query& query, std::string_view name) {
  for (const auto& [known, value] : query)
    if (known == name) return value;
  return std::nullopt;
}

// The channel of a request, in a header or in the query.
std::optional<std::string> channel_of(const net::ServerRequest& request, const Query& query) {
  constexpr std::string_view header = "X-Splunk-Request-Channel";
  if (request.headers.contains(header)) return std::string(request.headers.get(header));
  for (const auto& [name, value] : query)
    if (net::equals_ignoring_case(name, "channel")) return value;
  return std::nullopt;
}

class EventService final : public HttpService {
 public:
  using Arguments = receiver_splunkhec::Arguments;
  static constexpr std::string_view type = "splunk_hec";

  EventService(const Options&, std::shared_ptr<Forwarder> forwarder, const Arguments& arguments)
      : HttpService(arguments.server), forwarder_(std::move(forwarder)), arguments_(arguments) {}

  Task<net::ServerResponse> answer(const net::ServerRequest& request) override {
    auto admitted = co_await gate().admit(request);
    if (!admitted) co_return std::move(admitted).error();
    const bool asks_for_version = request.path == arguments_.health_path + "/1.0";
    if (request.path == arguments_.health_path || (asks_for_version && request.method == "GET"))
      co_return hec_answer(200, R"({"text": "HEC is healthy", "code": 17})");
    if (request.method != "POST")
      co_return hec_answer(400, R"("Only \"POST\" method is supported")");
    const Query query = net::parse_query(request.query);
    const auto channel = channel_of(request, query);
    const bool asks_for_acks = arguments_.ack && request.path == arguments_.ack->path;
    if (channel ? channel->empty() : asks_for_acks)
      co_return hec_answer(400, R"({"text": "Data channel is missing","code":10})");
    if (channel && !is_uuid(*channel))
      co_return hec_answer(400, R"({"text": "Invalid data channel", "code": 11})");
    if (asks_for_acks) co_return confirm(admitted->body);
    if (admitted->body.empty()) co_return hec_answer(400, R"({"text":"No data","code":5})");

    auto telemetry = read(request, query, admitted->body);
    if (!telemetry) co_return hec_answer(400, telemetry.error().message());
    bool is_refused = false;
    Admit admit = Admit::within_size;
    for (const auto signal : {otlp::Signal::logs, otlp::Signal::metrics}) {
      otlp::Part& part = signal == otlp::Signal::logs ? telemetry->logs : telemetry->metrics;
      const bool has_items = part.items > 0;
      const auto refusal = co_await forwarder_->take_converted(
          signal, std::move(part), admitted->client, "http", request.stop, admit);
      // A refusal by a full queue would now make the client resend signals already accepted.
      if (!refusal && has_items && forwarder_->has(signal)) admit = Admit::beyond_size;
      if (refusal && !refusal->is_permanent)
        co_return hec_answer(500, R"("Internal Server Error")");
      // The client won't send the request again, so the other signal must be passed on now.
      if (refusal) is_refused = true;
    }
    if (is_refused) co_return hec_answer(400, invalid_format);
    const std::string id =
        channel && arguments_.ack ? fmt::format(R"(, "ackId": {})", ++last_ack_id_) : "";
    co_return hec_answer(200, R"({"text": "Success", "code": 0)" + id + "}");
  }

 private:
  // A request only gets its id when its events are durable. Each id that was given out can
  // therefore be confirmed, and no channel needs any memory.
  net::ServerResponse confirm(std::string_view body) const {
    // The ids are counted by their commas, since parsing alone takes many times the body's size.
    if (std::ranges::count(body, ',') >= ack_ids_max) return hec_answer(400, invalid_format);
    const auto document = JsonDocument::parse(body);
    if (!document) return hec_answer(400, invalid_format);
    std::map<int64_t, bool> ids;
    for (const JsonNode& id : document->root()["acks"].elements())
      ids[id.integer()] = id.integer() > 0 && id.integer() <= last_ack_id_;
    if (!document->check() || ids.empty() || ids.begin()->first < 0)
      return hec_answer(400, invalid_format);
    std::string members;
    for (const auto& [id, is_known] : ids) members += fmt::format(R"(,"{}":{})", id, is_known);
    return hec_answer(200, R"({"acks": {)" + members.substr(1) + "}}");
  }

  Result<Telemetry> read(const net::ServerRequest& request, const Query& query,
                         std::string_view body) const {
    constexpr std::string_view scheme = "Splunk ";
    Context context{.names = &arguments_.hec_metadata_to_otel_attrs,
                    .access_token = {},
                    .takes_logs = forwarder_->has(otlp::Signal::logs),
                    .takes_metrics = forwarder_->has(otlp::Signal::metrics)};
    const std::string_view authorization = request.headers.get("Authorization");
    if (arguments_.access_token_passthrough && authorization.starts_with(scheme))
      context.access_token = authorization.substr(scheme.size());
    if (request.path != arguments_.raw_path || !context.takes_logs)
      return read_events(body, context);
    uint64_t seconds = 0;
    if (const auto time = find(query, "time")) {
      const char* text_end = time->data() + time->size();
      const auto [end, error] = std::from_chars(time->data(), text_end, seconds);
      if (error != std::errc() || end != text_end || seconds > 18'000'000'000)
        return fail(std::string(invalid_format), ErrorKind::invalid);
    }
    const Origin origin{.source = find(query, "source").value_or(""),
                        .sourcetype = find(query, "sourcetype").value_or(""),
                        .index = find(query, "index").value_or(""),
                        .host = find(query, "host").value_or("")};
    TRY(auto logs, read_raw(body, arguments_.splitting, origin, seconds * 1'000'000'000, context));
    return Telemetry{.logs = std::move(logs), .metrics = {}};
  }

  const std::shared_ptr<Forwarder> forwarder_;
  const Arguments arguments_;
  std::atomic<int64_t> last_ack_id_ = 0;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_splunkhec

namespace alloy {

extern constexpr ComponentType otelcol_receiver_splunkhec = {
    .name = "otelcol.receiver.splunkhec",
    .doc = "Receives data from clients of Splunk's HTTP Event Collector.",
    .stability = Stability::public_preview,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_splunkhec::Arguments>,
    .create = create<otelcol::HttpReceiver<otelcol::receiver_splunkhec::EventService>>,
};

}  // namespace alloy

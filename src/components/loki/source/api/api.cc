// loki.source.api takes log entries over HTTP: push requests of Loki (JSON and protobuf), and plain
// lines.
#include <fmt/format.h>
#include <snappy.h>

#include "component/component.h"
#include "components/loki/shared/http_source.h"
#include "components/shared/tenant_name.h"
#include "schema/byte_size.h"
#include "signals/many_labels.h"
#include "wire/loki_push_reader.h"

namespace alloy::loki::source_api {
namespace {

struct Arguments {
  HttpServerArguments server;
  std::vector<LogsReceiverPointer> forward_to;
  std::map<std::string, std::string> labels;
  RelabelRulesPointer relabel_rules;
  bool use_incoming_timestamp = false;
  ByteSize max_send_message_size = ByteSize::mib(100);

  static constexpr auto schema() {
    using T = Arguments;
    return fields(inlined<&T::server>(),
                  required<&T::forward_to>("forward_to", "Components that receive the entries."),
                  optional<&T::labels>("labels", "Labels to add to every stream."),
                  optional<&T::relabel_rules>("relabel_rules",
                                              "Relabelling rules for the labels of each stream."),
                  optional<&T::use_incoming_timestamp>(
                      "use_incoming_timestamp",
                      "Whether entries keep their time instead of getting the current time."),
                  optional<&T::max_send_message_size>(
                      "max_send_message_size", "Maximum size of a push request in protobuf."));
  }
};

constexpr size_t message_bytes_default = 100 << 20;
// The size limit for plain lines and JSON, which have no setting of their own.
constexpr size_t text_bytes_max = 256 << 20;

// Reads requests. It keeps no state per request, so several can be read at a time.
class Reader {
 public:
  Reader(SeriesStore& store, Clock& clock) : store_(store), clock_(clock) {}

  static Task<HttpSourceResult> push(std::shared_ptr<const Reader> self,
                                     std::shared_ptr<net::ServerRequest> request,
                                     HttpSourceSettingsPointer settings);
  static Task<HttpSourceResult> raw(std::shared_ptr<const Reader> self,
                                    std::shared_ptr<net::ServerRequest> request,
                                    HttpSourceSettingsPointer settings);

  void set_message_bytes_max(size_t size) {
    message_bytes_max_ = size > 0 ? size : message_bytes_default;
  }

 private:
  Result<> read_protobuf(wire::LokiPushRequest& push, std::string body,
                         const net::ServerRequest& request) const;
  std::string label(wire::LokiPushRequest& push, const HttpSourceSettings& settings,
                    std::string_view tenant) const;
  int64_t now_ns() const { return clock_.wall().time_since_epoch().count(); }

  SeriesStore& store_;
  Clock& clock_;
  std::atomic<size_t> message_bytes_max_ = message_bytes_default;
};

// Returns "application/json" for "application/json; charset=utf-8". Fails if there is none.
Result<std::string> media_type(const net::ServerRequest& request) {
  std::string_view text = request.headers.get("Content-Type");
  text = text.substr(0, text.find(';'));
  while (!text.empty() && text.back() == ' ') text.remove_suffix(1);
  while (!text.empty() && text.front() == ' ') text.remove_prefix(1);
  if (text.empty()) return fail("mime: no media type");
  std::string type(text);
  for (char& c : type) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return type;
}

// A stage may copy the labels of a stream for each of its lines.
Result<> check_long_labels(const wire::LokiPushRequest& push, size_t body_bytes) {
  otlp::RequestBudget budget(body_bytes);
  for (const auto& stream : push.streams())
    TRY(charge_labels(budget, stream.labels, stream.end - stream.begin));
  return {};
}

Result<> Reader::read_protobuf(wire::LokiPushRequest& push, std::string body,
                               const net::ServerRequest& request) const {
  size_t size = 0;
  if (!snappy::GetUncompressedLength(body.data(), body.size(), &size))
    return fail("snappy: corrupt input");
  if (size > message_bytes_max_) {
    return fail(fmt::format("received message larger than max ({} vs {})", size,
                            message_bytes_max_.load()));
  }
  TRY(incoming::reserve(request, std::max(size, body.size())));
  std::string message;
  if (!snappy::Uncompress(body.data(), body.size(), &message)) return fail("snappy: corrupt input");
  TRY(incoming::reserve_for_messages(request, message));
  return push.read_protobuf(std::move(message));
}

// Gives the entries their labels and drops those that have none left; returns what was wrong.
std::string Reader::label(wire::LokiPushRequest& push, const HttpSourceSettings& settings,
                          std::string_view tenant) const {
  std::string error;
  std::vector<LogEntry>& entries = push.entries().entries();
  const int64_t now = now_ns();
  LabelBuilder labels;
  for (const auto& stream : push.streams()) {
    const Series* series = nullptr;
    if (!stream.error.empty()) {
      error = stream.error;
    } else {
      labels.reset(stream.labels);
      for (const auto& [name, value] : settings.labels) labels.set(name, value);
      if (auto finished = finish_labels(store_, labels, settings.relabel_rules, tenant))
        series = push.entries().hold(std::move(finished));
    }
    for (size_t i = stream.begin; i < stream.end; ++i) {
      entries[i].labels = series;
      if (!settings.use_incoming_timestamp) entries[i].timestamp_ns = now;
    }
  }
  std::erase_if(entries, [](const LogEntry& entry) { return entry.labels == nullptr; });
  return error;
}

Task<HttpSourceResult> Reader::push(std::shared_ptr<const Reader> self,
                                    std::shared_ptr<net::ServerRequest> request,
                                    HttpSourceSettingsPointer settings) {
  const auto type = media_type(*request);
  if (!type) co_return HttpSourceResult{.status = 400, .error = type.error().message()};
  const bool is_json = *type == "application/json";
  const size_t size_max = self->message_bytes_max_;
  auto body = co_await (is_json ? read_text(request, std::max(size_max, text_bytes_max))
                                : read_body(request, size_max));
  if (!body) co_return HttpSourceResult{.status = 400, .error = body.error().message()};
  auto push = std::make_shared<wire::LokiPushRequest>();
  const size_t body_bytes = body->size();
  auto parsed = is_json ? push->read_json(*std::move(body))
                        : self->read_protobuf(*push, *std::move(body), *request);
  if (parsed) parsed = check_long_labels(*push, body_bytes);
  if (!parsed) co_return HttpSourceResult{.status = 400, .error = parsed.error().message()};
  HttpSourceResult result;
  for (const LogEntry& entry : push->entries().entries())
    result.sent_times += static_cast<uint64_t>(entry.timestamp_ns);
  result.error =
      self->label(*push, *settings, tenant_of_push(request->headers.get("X-Scope-OrgID")));
  result.status = result.error.empty() ? 204 : 400;
  result.entries = std::shared_ptr<LogBatchBuilder>(push, &push->entries());
  co_return result;
}

Task<HttpSourceResult> Reader::raw(std::shared_ptr<const Reader> self,
                                   std::shared_ptr<net::ServerRequest> request,
                                   HttpSourceSettingsPointer settings) {
  // Any other encoding is taken as plain text, because senders may rely on that.
  const bool is_packed = request->headers.get("Content-Encoding") == "gzip";
  auto body = co_await (is_packed ? read_body(request, text_bytes_max)
                                  : request->body->read_all(text_bytes_max));
  if (!body) co_return HttpSourceResult{.status = 400, .error = body.error().message()};
  if (const auto reserved = incoming::reserve_for_values(*request, *body); !reserved)
    co_return HttpSourceResult{.status = 400, .error = reserved.error().message()};
  const auto text = std::make_shared<const std::string>(*std::move(body));
  HttpSourceResult result{.entries = std::make_shared<LogBatchBuilder>(), .memory = text};
  LabelBuilder labels;
  for (const auto& [name, value] : settings->labels) labels.put(name, value);
  const Series* series = result.entries->hold(self->store_.intern(labels.labels()));
  const int64_t now = self->now_ns();
  std::string_view rest = *text;
  while (!rest.empty()) {
    const size_t end = rest.find('\n');
    std::string_view line = rest.substr(0, end);
    rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 1);
    while (!line.empty() && line.back() == '\r') line.remove_suffix(1);
    if (line.empty()) continue;
    result.entries->entries().push_back({.labels = series, .timestamp_ns = now, .line = line});
  }
  co_return result;
}

class Api final : public AwaitingComponentWith<Arguments> {
 public:
  explicit Api(Options options);
  ~Api() override { source_->close(); }
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  void fill_in(Arguments& arguments) const override { arguments.server.show_defaults(); }

  const std::shared_ptr<Reader> reader_;
  const std::shared_ptr<HttpSource> source_;
  OwnHttpServer server_;
};

Api::Api(Options options)
    : AwaitingComponentWith(std::move(options)),
      reader_(std::make_shared<Reader>(this->options().services.get<SeriesStore>(), clock())),
      source_(std::make_shared<HttpSource>(
          this->options(), this->options().metrics.counter("loki_source_api_entries_written",
                                                           "Total number of entries written.",
                                                           flow::in(flow::logs)))),
      server_(this->options(), "loki_source_api") {
  const auto push = [reader = reader_](auto request, auto settings) {
    return Reader::push(reader, std::move(request), std::move(settings));
  };
  const auto raw = [reader = reader_, logger = logger(),
                    has_warned = std::make_shared<std::atomic<bool>>()](auto request,
                                                                        auto settings) {
    // Grafana Alloy ignores X-Scope-OrgID here too, so honouring it would change users' tenants.
    if (request->headers.contains("X-Scope-OrgID") && !has_warned->exchange(true))
      logger.warn("raw lines ignore the header X-Scope-OrgID; set __tenant_id__ in labels");
    return Reader::raw(reader, std::move(request), std::move(settings));
  };
  for (const char* prefix : {"", "/loki"}) {
    source_->add({"POST", fmt::format("{}/api/v1/push", prefix), push});
    source_->add({"POST", fmt::format("{}/api/v1/raw", prefix), raw});
  }
  source_->add(text_route("/ready", "ready"));
  server_.set_routes(source_->paths());
}

Task<Result<>> Api::update(Arguments arguments) {
  reader_->set_message_bytes_max(
      static_cast<size_t>(std::max<int64_t>(arguments.max_send_message_size.bytes, 0)));
  source_->configure({.labels = std::move(arguments.labels),
                      .relabel_rules = std::move(arguments.relabel_rules),
                      .use_incoming_timestamp = arguments.use_incoming_timestamp},
                     std::move(arguments.forward_to));
  co_return co_await server_.update(arguments.server,
                                    [source = source_](net::ServerRequest request) {
                                      return HttpSource::handle(source, std::move(request));
                                    });
}

Task<> Api::run(StopToken stop) {
  server_.start();
  co_await source_->run(stop);
  co_await server_.stop();
  source_->close();
}

}  // namespace
}  // namespace alloy::loki::source_api

namespace alloy {

extern constexpr ComponentType loki_source_api = {
    .name = "loki.source.api",
    .doc = "Receives log entries over HTTP.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<loki::source_api::Arguments>,
    .create = create<loki::source_api::Api>,
};

}  // namespace alloy

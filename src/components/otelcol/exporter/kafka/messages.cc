#include "components/otelcol/exporter/kafka/messages.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "components/otelcol/shared/exporting/resource_groups.h"
#include "components/otelcol/shared/processing/identity_hash.h"
#include "components/otelcol/shared/telemetry_parts.h"
#include "signals/otlp/any_value_json.h"
#include "text/hex.h"
#include "wire/otlp_json.h"
#include "wire/spans/jaeger_spans.h"
#include "wire/spans/zipkin_body.h"

namespace alloy::otelcol::exporter_kafka {
namespace {

using wire::JaegerForm;
using wire::ZipkinForm;
using Key = MessageSettings::Key;
using Place = std::pair<std::string, std::string>;  // A message's topic and key.

// Brokers refuse longer topic names, and the excess would be copied for each item.
constexpr size_t topic_bytes_max = 249;

Result<Encoding> parse_encoding(const std::string& name, otlp::Signal signal) {
  if (name.empty() || name == "otlp_proto") return Encoding::otlp_proto;
  if (name == "otlp_json") return Encoding::otlp_json;
  if (signal == otlp::Signal::traces) {
    if (name == "jaeger_proto") return Encoding::jaeger_proto;
    if (name == "jaeger_json") return Encoding::jaeger_json;
    if (name == "zipkin_proto") return Encoding::zipkin_proto;
    if (name == "zipkin_json") return Encoding::zipkin_json;
  }
  if (signal == otlp::Signal::logs && name == "raw") return Encoding::raw;
  return fail(fmt::format("unrecognized {} encoding {}", otlp::name_of(signal), quote(name)),
              ErrorKind::invalid);
}

// Returns the values of a header in the sender's request.
std::vector<std::string> all_metadata_of(const ExportRequest& request, std::string_view name) {
  if (name.empty() || request.client == nullptr) return {};
  const std::vector<std::string>* values = request.client->find(ascii::lower(name));
  return values == nullptr ? std::vector<std::string>() : *values;
}

// Returns the first value of a header in the sender's request, or an empty text.
std::string metadata_of(const ExportRequest& request, std::string name) {
  const std::vector<std::string> values = all_metadata_of(request, std::move(name));
  return values.empty() ? std::string() : values.front();
}

// The parts of a request that differ in topic or key, as OTLP.
template <class Item>
std::vector<std::pair<Place, std::string>> parts_of(std::string_view encoded, const Place& usual,
                                                    const MessageSettings& settings) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<Item>> telemetry(encoded, scratch);
  TelemetryParts<Item, Place> parts(scratch);
  for (const auto& resource : telemetry.read().resources) {
    const otlp::Attributes& attributes = resource.read().resource.read().attributes;
    Place place = usual;
    if (const otlp::AnyValue* topic = attributes.find(settings.topic_from_attribute)) {
      place.first = topic->to_text().substr(0, topic_bytes_max + 1);
    }
    if (settings.key == Key::resource) place.second = hash_of(attributes);
    for (const auto& scope : resource.read().scopes) {
      for (const auto& item : scope.read().items) {
        if constexpr (!std::is_same_v<Item, otlp::Metric>) {
          if (settings.key == Key::trace) place.second = to_hex(item.read().trace_id);
        }
        parts.add(place, resource, scope, item);
      }
    }
  }
  return parts.encode();
}

std::vector<std::pair<Place, std::string>> parts_of(const ExportRequest& request,
                                                    const Place& usual,
                                                    const MessageSettings& settings) {
  const bool is_whole = settings.key == Key::none && settings.topic_from_attribute.empty();
  if (is_whole) return {{usual, std::string(request.encoded)}};
  switch (request.signal) {
    case otlp::Signal::traces:
      return parts_of<otlp::Span>(request.encoded, usual, settings);
    case otlp::Signal::metrics:
      return parts_of<otlp::Metric>(request.encoded, usual, settings);
    case otlp::Signal::logs:
      return parts_of<otlp::LogRecord>(request.encoded, usual, settings);
  }
  return {};
}

// Returns the request without the resources that fit into no message, if it has any.
std::optional<std::string> without_oversized(std::string_view encoded,
                                             const MessageSettings& settings) {
  if (settings.encoding == Encoding::raw || encoded.size() <= settings.message_bytes_max) return {};
  std::string rest;
  for (ProtobufReader resources(encoded); resources.next();) {
    bool fits = true;
    for (ProtobufReader fields(resources.bytes()); fields.next();)
      fits &= fields.field() != 1 || fields.bytes().size() <= settings.message_bytes_max;
    if (fits) rest += resources.whole_field();
  }
  if (rest.size() == encoded.size()) return {};
  return rest;
}

// The bodies alone, a message each: bytes as they are, all others as JSON.
void add_raw(const Place& place, std::string_view encoded, OutputList<KafkaMessage>& messages) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::LogRecord>> logs(encoded, scratch);
  for (const auto& resource : logs.read().resources) {
    for (const auto& scope : resource.read().scopes) {
      for (const auto& record : scope.read().items) {
        const otlp::AnyValue& body = record.read().body;
        if (body.is(otlp::AnyKind::none)) continue;
        std::string value;
        if (body.is(otlp::AnyKind::bytes)) {
          value = body.as_bytes();
        } else {
          append_json(body, value);
        }
        if (!messages.add({place.first, place.second, std::move(value), 1})) return;
      }
    }
  }
}

// Each span is a message, with its trace as the key.
void add_jaeger_spans(const std::string& topic, std::string_view encoded, JaegerForm form,
                      OutputList<KafkaMessage>& messages) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> traces(encoded, scratch);
  for (const auto& resource : traces.read().resources) {
    const std::string process = wire::jaeger_process(resource.read().resource.read(), form);
    for (const auto& scope : resource.read().scopes) {
      for (const auto& span : scope.read().items) {
        std::string value =
            wire::jaeger_span(span.read(), scope.read().scope.read(), process, form);
        if (!messages.add({topic, to_hex(span.read().trace_id), std::move(value), 1})) return;
      }
    }
  }
}

Result<> add_messages(otlp::Signal signal, Encoding encoding, const Place& place,
                      std::string encoded, OutputList<KafkaMessage>& messages) {
  const size_t items = otlp::count_items(signal, encoded);
  std::string value;
  switch (encoding) {
    case Encoding::otlp_proto:
      value = std::exchange(encoded, {});
      break;
    case Encoding::otlp_json:
      wire::append_otlp_json(signal, encoded, value);
      break;
    case Encoding::jaeger_proto:
    case Encoding::jaeger_json: {
      const auto form = encoding == Encoding::jaeger_proto ? JaegerForm::proto : JaegerForm::json;
      add_jaeger_spans(place.first, encoded, form, messages);
      return {};
    }
    case Encoding::zipkin_proto:
    case Encoding::zipkin_json: {
      const auto form = encoding == Encoding::zipkin_proto ? ZipkinForm::proto : ZipkinForm::json;
      OutputText body(messages.budget());
      const auto add = [&](std::string_view text) { return body.add(text); };
      if (wire::write_zipkin_body(encoded, form, add) > 0)
        return fail("a span lacks its id or that of its trace", ErrorKind::invalid);
      value = body.take();
      break;
    }
    case Encoding::raw:
      add_raw(place, encoded, messages);
      return {};
  }
  // The callers check the budget to learn whether the message fitted.
  (void)messages.add({place.first, place.second, std::move(value), items, std::move(encoded)});
  return {};
}

}  // namespace

Result<MessageSettings> message_settings_of(const Arguments& arguments, otlp::Signal signal) {
  const std::optional<SignalArguments>& own = signal == otlp::Signal::logs      ? arguments.logs
                                              : signal == otlp::Signal::metrics ? arguments.metrics
                                                                                : arguments.traces;
  const SignalArguments given = own.value_or(SignalArguments());
  const std::string_view usual = signal == otlp::Signal::logs      ? "otlp_logs"
                                 : signal == otlp::Signal::metrics ? "otlp_metrics"
                                                                   : "otlp_spans";
  const auto first_of = [](std::string_view first, std::string_view second) {
    return std::string(first.empty() ? second : first);
  };
  MessageSettings settings{.topic = first_of(first_of(given.topic, arguments.topic), usual),
                           .topic_from_metadata_key = given.topic_from_metadata_key,
                           .topic_from_attribute = arguments.topic_from_attribute,
                           .key_from_metadata_key = given.message_key_from_metadata_key,
                           .headers = arguments.include_metadata_keys,
                           .constant_headers = arguments.record_headers};
  TRY(settings.encoding, parse_encoding(first_of(given.encoding, arguments.encoding), signal));
  if (const int64_t bytes = arguments.producer.value_or(ProducerArguments()).max_message_bytes;
      bytes > 0)
    settings.message_bytes_max = static_cast<size_t>(bytes);
  const bool by_resource =
      signal == otlp::Signal::logs
          ? arguments.partition_logs_by_resource_attributes
          : signal == otlp::Signal::metrics && arguments.partition_metrics_by_resource_attributes;
  const bool by_trace = signal == otlp::Signal::logs
                            ? arguments.partition_logs_by_trace_id
                            : signal == otlp::Signal::traces && arguments.partition_traces_by_id;
  settings.key = by_resource ? Key::resource : by_trace ? Key::trace : Key::none;
  if (settings.key != Key::none && !settings.key_from_metadata_key.empty()) {
    return fail(fmt::format("{}: message_key_from_metadata_key and partitioning are mutually "
                            "exclusive",
                            otlp::name_of(signal)),
                ErrorKind::invalid);
  }
  return settings;
}

Result<KafkaMessages> make_messages(const ExportRequest& request, const MessageSettings& settings,
                                    OutputBudget& budget) {
  KafkaMessages made;
  for (const auto& [name, secret] : settings.constant_headers)
    made.headers.emplace_back(name, secret.value);
  for (const std::string& name : settings.headers) {
    for (std::string& value : all_metadata_of(request, name)) {
      made.headers.emplace_back(name, std::move(value));
    }
  }
  MessageSettings effective = settings;
  // The key from the client's metadata is added last, to avoid copying and comparing it per item.
  const std::string key = metadata_of(request, settings.key_from_metadata_key);
  Place usual = {settings.topic, ""};
  if (const std::string topic = metadata_of(request, settings.topic_from_metadata_key);
      !topic.empty()) {
    usual.first = topic.substr(0, topic_bytes_max + 1);
    effective.topic_from_attribute.clear();
  }
  ExportRequest fitting = request;
  const std::optional<std::string> rest = without_oversized(request.encoded, settings);
  if (rest) {
    fitting.encoded = *rest;
    made.oversized_items = request.items - otlp::count_items(request.signal, *rest);
    if (rest->empty()) return made;
  }
  OutputList<KafkaMessage> messages(budget);
  for (auto& [place, encoded] : parts_of(fitting, usual, effective)) {
    if (!key.empty()) place.second = key;
    TRY(add_messages(request.signal, settings.encoding, place, std::move(encoded), messages));
    if (budget.is_exceeded()) break;
  }
  made.messages = messages.take();
  // librdkafka copies the headers into each message. The caller checks if the budget is exceeded.
  for (const auto& [name, value] : made.headers)
    (void)budget.take((sizeof name + name.size() + value.size()) * made.messages.size());
  return made;
}

Result<std::vector<KafkaMessage>> halves_of(const KafkaMessage& message, otlp::Signal signal,
                                            Encoding encoding) {
  const std::string& encoded = encoding == Encoding::otlp_proto ? message.value : message.source;
  // The budget is generous, since the whole message already fitted one. Both halves repeat the
  // topic, key and resource, and Zipkin's spans are charged twice.
  OutputBudget budget(4 * (sizeof message + message.bytes()));
  OutputList<KafkaMessage> halves(budget);
  // A resource that is too large mustn't take others with it.
  std::vector<otlp::Part> parts = halve_resources(signal, encoded);
  if (parts.empty()) parts = otlp::split(signal, encoded, (message.items + 1) / 2);
  std::erase_if(parts, [](const otlp::Part& part) { return part.items == 0; });
  for (otlp::Part& part : parts)
    TRY(add_messages(signal, encoding, {message.topic, message.key}, std::move(part.encoded),
                     halves));
  if (budget.is_exceeded()) return fail("the halves of the message are too large");
  return halves.take();
}

}  // namespace alloy::otelcol::exporter_kafka

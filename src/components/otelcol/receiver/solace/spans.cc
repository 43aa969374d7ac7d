#include "components/otelcol/receiver/solace/spans.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <vector>

#include <fmt/format.h>

#include "base/formats/unicode.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "components/otelcol/receiver/solace/transaction_event.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "text/hex.h"
#include "text/url_escape.h"

namespace alloy::otelcol::receiver_solace {
namespace {

using otlp::AnyValue;

enum class SpanKind : uint8_t { internal = 1, producer = 4, consumer = 5 };

constexpr std::string_view queue_kind = "queue";
constexpr std::string_view topic_endpoint_kind = "topic-endpoint";

// Maps a protobuf field number to the attribute that gets the field's unchanged value.
struct Attribute {
  enum class Kind : uint8_t { text, whole, boolean };
  uint32_t field;
  Kind kind;
  const char* name;
};

std::string address_text(std::string_view bytes) {
  std::array<char, INET6_ADDRSTRLEN> text = {};
  const int family = bytes.size() == 4 ? AF_INET : AF_INET6;
  return inet_ntop(family, bytes.data(), text.data(), text.size()) == nullptr ? "" : text.data();
}

// Formats an id as "rmid1:aaaaa-bbbbbbbbbbb-cccccccc-dddddddd".
std::string group_message_id(std::string_view bytes) {
  const std::string hex = to_hex(bytes);
  if (bytes.size() != 17 || bytes.front() != 1) return hex;
  return fmt::format("rmid1:{}-{}-{}-{}", hex.substr(2, 5), hex.substr(7, 11), hex.substr(18, 8),
                     hex.substr(26));
}

class SpanMaker {
 public:
  SpanMaker() : resource_(spans_.add_resource()), scope_(spans_.add_scope(resource_)) {}

  Result<otlp::Part> receive(std::string_view data);
  Result<otlp::Part> egress(std::string_view data);
  Result<otlp::Part> move(std::string_view data);

 private:
  otlp::Span& add_span(SpanKind kind, std::string_view operation, std::string_view type);
  void set(otlp::Attributes& attributes, std::string_view name, const AnyValue& value) {
    put(spans_.scratch(), attributes, name, value);
  }
  std::string_view kept(std::string_view text) { return spans_.scratch().keep(valid_utf8(text)); }
  void set_text(otlp::Attributes& attributes, std::string_view name, std::string_view text) {
    set(attributes, name, AnyValue::text(kept(text)));
  }
  void set_resource(uint32_t field, const ProtobufReader& reader, uint32_t router, uint32_t vpn,
                    uint32_t version);
  bool set_known(otlp::Attributes& attributes, const ProtobufReader& reader,
                 std::span<const Attribute> known);
  // These set the fields that all span types have, though under different field numbers.
  void set_times(otlp::Span& span, const ProtobufReader& reader, uint32_t first_field);
  void set_ids(otlp::Span& span, const ProtobufReader& reader, uint32_t parent_field);
  void set_error(otlp::Span& span, std::string_view text);
  void set_property(otlp::Attributes& attributes, std::string_view entry);
  void set_baggage(otlp::Attributes& attributes, std::string_view baggage);
  void add_enqueue_event(otlp::Span& span, std::string_view event);
  void add_send_span(otlp::Span& span, std::string_view send);
  void add_delete_span(otlp::Span& span, std::string_view deletion);
  // Sets a span's name and attributes from the queue or topic endpoint that held the message.
  void set_source(otlp::Span& span, std::string_view name, bool is_queue,
                  std::string_view operation);
  Result<otlp::Part> finish(const ProtobufReader& reader) {
    if (reader.is_broken()) return fail("the message is broken", ErrorKind::invalid);
    return spans_.build();
  }

  TelemetryBuilder<otlp::Span> spans_;
  TelemetryBuilder<otlp::Span>::ResourceItems& resource_;
  TelemetryBuilder<otlp::Span>::ScopeItems& scope_;
};

otlp::Span& SpanMaker::add_span(SpanKind kind, std::string_view operation, std::string_view type) {
  otlp::Span& span = spans_.add(scope_);
  span.kind = static_cast<uint32_t>(kind);
  set(span.attributes, "messaging.system", AnyValue::text("SolacePubSub+"));
  set(span.attributes, "messaging.operation.name", AnyValue::text(operation));
  set(span.attributes, "messaging.operation.type", AnyValue::text(type));
  return span;
}

void SpanMaker::set_resource(uint32_t field, const ProtobufReader& reader, uint32_t router,
                             uint32_t vpn, uint32_t version) {
  otlp::Attributes& attributes = resource_.resource.edit().attributes;
  if (field == router) set_text(attributes, "service.name", reader.bytes());
  if (field == vpn) set_text(attributes, "service.instance.id", reader.bytes());
  if (field == version) set_text(attributes, "service.version", reader.bytes());
}

bool SpanMaker::set_known(otlp::Attributes& attributes, const ProtobufReader& reader,
                          std::span<const Attribute> known) {
  const auto found = std::ranges::find(known, reader.field(), &Attribute::field);
  if (found == known.end()) return false;
  if (found->kind == Attribute::Kind::text) {
    set_text(attributes, found->name, reader.bytes());
  } else if (found->kind == Attribute::Kind::boolean) {
    set(attributes, found->name, AnyValue::boolean(reader.number() != 0));
  } else {
    set(attributes, found->name, AnyValue::integer(static_cast<int64_t>(reader.number())));
  }
  return true;
}

void SpanMaker::set_times(otlp::Span& span, const ProtobufReader& reader, uint32_t first_field) {
  if (reader.field() == first_field) span.start_time_unix_nano = reader.number();
  if (reader.field() == first_field + 1) span.end_time_unix_nano = reader.number();
}

void SpanMaker::set_ids(otlp::Span& span, const ProtobufReader& reader, uint32_t parent_field) {
  const std::string_view id = spans_.scratch().keep(reader.bytes());
  if (reader.field() == 1 && id.size() == 16) span.trace_id = id;
  if (reader.field() == 2 && id.size() == 8) span.span_id = id;
  if (reader.field() == parent_field && id.size() == 8) span.parent_span_id = id;
}

void SpanMaker::set_error(otlp::Span& span, std::string_view text) {
  if (text.empty()) return;
  otlp::Status& status = span.status.edit();
  status.code = static_cast<uint32_t>(otlp::StatusCode::error);
  status.message = kept(text);
}

// A property of the message, under its own name.
void SpanMaker::set_property(otlp::Attributes& attributes, std::string_view entry) {
  std::string name;
  AnyValue value;
  for (ProtobufReader fields(entry); fields.next();) {
    if (fields.field() == 1) name = fields.bytes();
    if (fields.field() != 2) continue;
    for (ProtobufReader typed(fields.bytes()); typed.next();) {
      const uint64_t number = typed.number();
      const uint32_t type = typed.field();
      if (type == 2) {
        value = AnyValue::boolean(number != 0);
      } else if (type >= 3 && type <= 6) {
        value = AnyValue::integer(static_cast<int64_t>(number));
      } else if (type >= 7 && type <= 10) {
        value = AnyValue::integer(typed.zigzag());
      } else if (type == 11) {
        std::string character;
        append_utf8(character, static_cast<char32_t>(number));
        value = AnyValue::text(kept(character));
      } else if (type == 12 || type == 16) {
        value = AnyValue::text(kept(typed.bytes()));
      } else if (type == 13) {
        value = AnyValue::bytes(spans_.scratch().keep(typed.bytes()));
      } else if (type == 14) {
        value = AnyValue::real(std::bit_cast<float>(static_cast<uint32_t>(number)));
      } else if (type == 15) {
        value = AnyValue::real(typed.floating());
      }
    }
  }
  set(attributes, kept(fmt::format("messaging.solace.user_properties.{}", name)), value);
}

// Parses baggage of the form key=value;metadata,… (www.w3.org/TR/baggage).
void SpanMaker::set_baggage(otlp::Attributes& attributes, std::string_view baggage) {
  for (const std::string_view member : split(baggage, ',')) {
    const size_t end = std::min(member.find(';'), member.size());
    const std::string_view pair = member.substr(0, end);
    const size_t equals = pair.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string_view key = trim(pair.substr(0, equals));
    const std::string_view value = trim(pair.substr(equals + 1));
    const auto name = [&](std::string_view prefix) {
      return kept(fmt::format("messaging.solace.message.{}.{}", prefix, key));
    };
    set_text(attributes, name("baggage"),
             unescape_url_part(value, UrlPart::path_segment).value_or(std::string(value)));
    const std::string_view metadata = trim(member.substr(std::min(member.size(), end + 1)));
    if (!metadata.empty()) set_text(attributes, name("baggage_metadata"), metadata);
  }
}

void SpanMaker::add_enqueue_event(otlp::Span& span, std::string_view encoded) {
  using enum Attribute::Kind;
  constexpr Attribute known[] = {{4, text, "messaging.solace.enqueue_error_message"},
                                 {6, whole, "messaging.solace.partition_number"},
                                 {7, whole, "messaging.solace.ttl_override"}};
  otlp::SpanEvent& event = spans_.append(span.events);
  bool rejects_all = false;
  for (ProtobufReader fields(encoded); fields.next();) {
    if (fields.field() == 1) event.time_unix_nano = fields.number();
    if (fields.field() == 2 || fields.field() == 3) {
      event.name = kept(fmt::format("{} enqueue", fields.bytes()));
      set(event.attributes, "messaging.solace.destination.type",
          AnyValue::text(fields.field() == 2 ? queue_kind : topic_endpoint_kind));
    }
    if (fields.field() == 5) rejects_all = fields.number() != 0;
    set_known(event.attributes, fields, known);
  }
  set(event.attributes, "messaging.solace.rejects_all_enqueues", AnyValue::boolean(rejects_all));
}

// The attributes of a received message.
constexpr Attribute received_attributes[] = {
    {5, Attribute::Kind::text, "messaging.destination.name"},
    {6, Attribute::Kind::text, "messaging.solace.client_name"},
    {7, Attribute::Kind::text, "messaging.solace.client_username"},
    {12, Attribute::Kind::whole, "messaging.solace.broker_receive_time_unix_nano"},
    {18, Attribute::Kind::text, "messaging.solace.reply_to_topic"},
    {23, Attribute::Kind::text, "network.protocol.name"},
    {24, Attribute::Kind::text, "network.protocol.version"},
    {26, Attribute::Kind::whole, "messaging.solace.priority"},
    {27, Attribute::Kind::whole, "messaging.solace.ttl"},
    {31, Attribute::Kind::text, "messaging.message.id"},
    {32, Attribute::Kind::text, "messaging.message.conversation_id"},
};

Result<otlp::Part> SpanMaker::receive(std::string_view data) {
  constexpr std::array<std::string_view, 3> modes = {"persistent", "non_persistent", "direct"};
  otlp::Span& span = add_span(SpanKind::consumer, "receive", "receive");
  span.name = "(unknown) receive";
  // Protobuf omits fields that are zero, so all values start at zero.
  uint64_t mode = 0;
  std::array<uint64_t, 3> sizes = {};
  std::array<std::string_view, 2> addresses;
  std::array<uint64_t, 2> ports = {};
  std::array<uint64_t, 2> dropped_events = {};
  bool is_dmq_eligible = false;
  bool has_dropped_properties = false;
  ProtobufReader fields(data);
  while (fields.next()) {
    const uint32_t field = fields.field();
    set_ids(span, fields, 16);
    set_times(span, fields, 3);
    set_resource(field, fields, 20, 21, 38);
    set_known(span.attributes, fields, received_attributes);
    if (field == 5 && !fields.bytes().empty()) {
      span.name = kept(fmt::format("{} receive", fields.bytes()));
    }
    if (field == 8 || field == 10) addresses[field == 10] = fields.bytes();
    if (field == 9 || field == 11) ports[field == 11] = fields.number();
    if (field == 14) set_property(span.attributes, fields.bytes());
    if (field == 15) add_enqueue_event(span, fields.bytes());
    if (field == 17) span.trace_state = kept(fields.bytes());
    if (field == 19) mode = fields.number();
    if (field == 22) {
      set_text(span.attributes, "messaging.solace.replication_group_message_id",
               group_message_id(fields.bytes()));
    }
    if (field == 25) is_dmq_eligible = fields.number() != 0;
    if (field >= 28 && field <= 30) sizes[field - 28] = fields.number();
    if (field == 33) set_error(span, fields.bytes());
    if (field == 34) add_transaction_event(spans_, span, fields.bytes());
    if (field == 35 || field == 36) dropped_events[field - 35] = fields.number();
    if (field == 37) has_dropped_properties = fields.number() != 0;
    if (field == 39) set_baggage(span.attributes, fields.bytes());
  }
  const auto set_whole = [&](std::string_view name, uint64_t value) {
    set(span.attributes, name, AnyValue::integer(static_cast<int64_t>(value)));
  };
  set_whole("messaging.message.body.size", sizes[0] + sizes[1]);
  set_whole("messaging.message.envelope.size", sizes[0] + sizes[1] + sizes[2]);
  set_text(span.attributes, "messaging.solace.delivery_mode",
           mode < modes.size() ? std::string(modes[mode])
                               : fmt::format("Unknown Delivery Mode ({})", mode));
  set(span.attributes, "messaging.solace.dmq_eligible", AnyValue::boolean(is_dmq_eligible));
  set_whole("messaging.solace.dropped_enqueue_events_success", dropped_events[0]);
  set_whole("messaging.solace.dropped_enqueue_events_failed", dropped_events[1]);
  set(span.attributes, "messaging.solace.dropped_application_message_properties",
      AnyValue::boolean(has_dropped_properties));
  constexpr std::array<std::pair<const char*, const char*>, 2> names = {
      {{"server.address", "server.port"}, {"network.peer.address", "network.peer.port"}}};
  for (size_t i = 0; i < names.size(); ++i) {
    if (addresses[i].size() != 4 && addresses[i].size() != 16) continue;
    set_text(span.attributes, names[i].first, address_text(addresses[i]));
    set_whole(names[i].second, ports[i]);
  }
  return finish(fields);
}

void SpanMaker::set_source(otlp::Span& span, std::string_view name, bool is_queue,
                           std::string_view operation) {
  // Endpoints that the broker makes for a client while it is there.
  const bool is_anonymous = is_queue
                                ? name.starts_with("#P2P/QTMP")
                                : name.size() == 32 && name.find_first_not_of("0123456789abcdef") ==
                                                           std::string_view::npos;
  span.name = kept(fmt::format("{} {}", is_anonymous ? "(anonymous)" : name, operation));
  set_text(span.attributes, "messaging.source.name", name);
  set(span.attributes, "messaging.solace.source.kind",
      AnyValue::text(is_queue ? queue_kind : topic_endpoint_kind));
}

void SpanMaker::add_send_span(otlp::Span& span, std::string_view send) {
  using enum Attribute::Kind;
  constexpr Attribute known[] = {{5, text, "messaging.solace.client_username"},
                                 {6, text, "messaging.solace.client_name"},
                                 {7, text, "network.protocol.name"},
                                 {8, text, "network.protocol.version"},
                                 {9, whole, "messaging.solace.partition_number"}};
  constexpr std::array<std::string_view, 8> outcomes = {"accepted",
                                                        "rejected",
                                                        "released",
                                                        "delivery failed",
                                                        "flow unbound",
                                                        "transaction commit",
                                                        "transaction commit failed",
                                                        "transaction rollback"};
  uint64_t outcome = 0;
  bool is_replayed = false;
  for (ProtobufReader fields(send); fields.next();) {
    if (fields.field() <= 2) set_source(span, fields.bytes(), fields.field() == 1, "send");
    if (fields.field() == 3) outcome = fields.number();
    if (fields.field() == 4) is_replayed = fields.number() != 0;
    set_known(span.attributes, fields, known);
  }
  set(span.attributes, "messaging.solace.message_replayed", AnyValue::boolean(is_replayed));
  if (outcome < outcomes.size()) {
    set(span.attributes, "messaging.solace.send.outcome", AnyValue::text(outcomes[outcome]));
  }
}

void SpanMaker::add_delete_span(otlp::Span& span, std::string_view deletion) {
  using enum Attribute::Kind;
  constexpr Attribute known[] = {{9, whole, "messaging.solace.partition_number"}};
  constexpr std::array<std::string_view, 6> reasons = {
      "max_redeliveries_exceeded", "ttl_expired",      "rejected_nack",
      "hop_count_exceeded",        "ingress_selector", "admin_action"};
  for (ProtobufReader fields(deletion); fields.next();) {
    const uint32_t field = fields.field();
    if (field <= 2) set_source(span, fields.bytes(), field == 1, "delete");
    if (field >= 3 && field <= 8) {
      set(span.attributes, "messaging.solace.operation.reason", AnyValue::text(reasons[field - 3]));
    }
    set_known(span.attributes, fields, known);
  }
}

Result<otlp::Part> SpanMaker::egress(std::string_view data) {
  ProtobufReader message(data);
  while (message.next()) {
    set_resource(message.field(), message, 2, 3, 4);
    if (message.field() != 1) continue;
    std::string_view send;
    std::string_view deletion;
    for (ProtobufReader fields(message.bytes()); fields.next();) {
      if (fields.field() == 8) send = fields.bytes();
      if (fields.field() == 9) deletion = fields.bytes();
    }
    // Skip events of unknown kinds, which come from newer brokers.
    if (send.data() == nullptr && deletion.data() == nullptr) continue;
    const bool is_send = send.data() != nullptr;
    otlp::Span& span = is_send ? add_span(SpanKind::producer, "send", "publish")
                               : add_span(SpanKind::internal, "delete", "delete");
    span.name = is_send ? "(unknown) send" : "(unknown) delete";
    for (ProtobufReader fields(message.bytes()); fields.next();) {
      set_ids(span, fields, 3);
      set_times(span, fields, 4);
      if (fields.field() == 6) add_transaction_event(spans_, span, fields.bytes());
      if (fields.field() == 7) set_error(span, fields.bytes());
    }
    is_send ? add_send_span(span, send) : add_delete_span(span, deletion);
  }
  return finish(message);
}

Result<otlp::Part> SpanMaker::move(std::string_view data) {
  constexpr std::array<std::string_view, 3> reasons = {"max_redeliveries_exceeded", "ttl_expired",
                                                       "rejected_nack"};
  otlp::Span& span = add_span(SpanKind::internal, "move", "move");
  span.name = "(unknown) move";
  ProtobufReader fields(data);
  while (fields.next()) {
    const uint32_t field = fields.field();
    set_ids(span, fields, 3);
    set_times(span, fields, 4);
    set_resource(field, fields, 13, 14, 15);
    if (field == 6 || field == 7) set_source(span, fields.bytes(), field == 6, "move");
    if (field == 8 || field == 9) {
      set_text(span.attributes, "messaging.destination.name", fields.bytes());
      set(span.attributes, "messaging.solace.destination.type",
          AnyValue::text(field == 8 ? queue_kind : topic_endpoint_kind));
    }
    if (field >= 10 && field <= 12) {
      set(span.attributes, "messaging.solace.operation.reason",
          AnyValue::text(reasons[field - 10]));
    }
  }
  return finish(fields);
}

}  // namespace

Result<otlp::Part> broker_spans(std::string_view topic, std::string_view data) {
  constexpr std::string_view prefix = "_telemetry/";
  if (!topic.starts_with(prefix)) {
    return fail(fmt::format("unknown topic \"{}\"", topic), ErrorKind::invalid);
  }
  if (data.empty()) return fail("no binary attachment", ErrorKind::invalid);
  // The topic may have further segments after the version.
  const auto is = [&](std::string_view name) {
    const std::string_view rest = topic.substr(prefix.size());
    return rest.starts_with(name) && (rest.size() == name.size() || rest[name.size()] == '/');
  };
  if (is("broker/trace/receive/v1")) return SpanMaker().receive(data);
  if (is("broker/trace/egress/v1")) return SpanMaker().egress(data);
  if (is("broker/trace/move/v1")) return SpanMaker().move(data);
  return fail(fmt::format("unsupported trace message \"{}\", upgrade required", topic),
              ErrorKind::not_found);
}

}  // namespace alloy::otelcol::receiver_solace

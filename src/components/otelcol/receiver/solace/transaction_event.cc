#include "components/otelcol/receiver/solace/transaction_event.h"

#include <array>

#include <fmt/format.h>

#include "base/formats/unicode.h"
#include "base/protobuf.h"
#include "text/hex.h"

namespace alloy::otelcol::receiver_solace {
namespace {

// Formats the id of a distributed transaction as format-branch-global.
std::string distributed_id(std::string_view encoded) {
  uint64_t format = 0;
  std::string branch;
  std::string global;
  for (ProtobufReader fields(encoded); fields.next();) {
    if (fields.field() == 1) format = fields.number();
    if (fields.field() == 2) branch = to_hex(fields.bytes());
    if (fields.field() == 3) global = to_hex(fields.bytes());
  }
  return fmt::format("{:08x}-{}-{}", static_cast<uint32_t>(format), branch, global);
}

}  // namespace

void add_transaction_event(TelemetryBuilder<otlp::Span>& spans, otlp::Span& span,
                           std::string_view encoded) {
  using otlp::AnyValue;
  constexpr std::array<std::string_view, 6> types = {"commit",  "rollback",        "end",
                                                     "prepare", "session_timeout", "rollback_only"};
  constexpr std::array<std::string_view, 3> initiators = {"client", "administrator", "broker"};
  otlp::SpanEvent& event = spans.append(span.events);
  const auto set = [&](std::string_view name, const AnyValue& value) {
    put(spans.scratch(), event.attributes, name, value);
  };
  const auto kept = [&](std::string_view text) {
    return AnyValue::text(spans.scratch().keep(valid_utf8(text)));
  };
  uint64_t type = 0;
  uint64_t initiator = 0;
  for (ProtobufReader fields(encoded); fields.next();) {
    const uint32_t field = fields.field();
    if (field == 1) event.time_unix_nano = fields.number();
    if (field == 2) type = fields.number();
    if (field == 3) initiator = fields.number();
    if (field == 4) set("messaging.solace.transaction_xid", kept(distributed_id(fields.bytes())));
    if (field == 6) set("messaging.solace.transaction_error_message", kept(fields.bytes()));
    if (field != 5) continue;
    std::array<int64_t, 2> ids = {};  // The ids of the transaction and the session.
    std::string_view session;
    for (ProtobufReader local(fields.bytes()); local.next();) {
      if (local.field() == 3) session = local.bytes();
      if (local.field() <= 2) ids[local.field() - 1] = static_cast<int64_t>(local.number());
    }
    set("messaging.solace.transaction_id", AnyValue::integer(ids[0]));
    set("messaging.solace.transacted_session_name", kept(session));
    set("messaging.solace.transacted_session_id", AnyValue::integer(ids[1]));
  }
  event.name = type < types.size()
                   ? types[type]
                   : spans.scratch().keep(fmt::format("Unknown Transaction Event ({})", type));
  set("messaging.solace.transaction_initiator",
      initiator < initiators.size()
          ? AnyValue::text(initiators[initiator])
          : kept(fmt::format("Unknown Transaction Initiator ({})", initiator)));
}

}  // namespace alloy::otelcol::receiver_solace

#include "components/otelcol/shared/operators/operator.h"

#include <fmt/format.h>

#include "base/memory/memory_ceiling.h"
#include "components/otelcol/shared/operators/operator_failures.h"
#include "components/otelcol/shared/operators/operator_types.h"

namespace alloy::otelcol::operators {
namespace {

size_t text_bytes_in(const AnyValue& value);

size_t text_bytes_in(const Attributes& map) {
  size_t bytes = 0;
  for (const otlp::KeyValue& each : map) bytes += each.key.size() + text_bytes_in(each.value);
  return bytes;
}

size_t text_bytes_in(const AnyValue& value) {
  if (value.is(AnyKind::text) || value.is(AnyKind::bytes)) return value.as_text().size();
  if (value.is(AnyKind::map)) return text_bytes_in(value.as_map());
  size_t bytes = 0;
  if (value.is(AnyKind::array))
    for (const AnyValue& each : value.as_array()) bytes += text_bytes_in(each);
  return bytes;
}

}  // namespace

void Operator::pass(Operator* next, Entry& entry, Batch& batch) {
  const size_t room = (batch.bytes_max - std::min(batch.bytes_max, batch.scratch.bytes())) / 2;
  if (next != nullptr) {
    if (under_ceiling(room, [&] { next->process(entry, batch); })) return;
  } else {
    // Copies share their texts, and only take memory when the batch is encoded.
    const size_t bytes =
        text_bytes_in(entry.body) + text_bytes_in(entry.attributes) + text_bytes_in(entry.resource);
    if (bytes <= room) {
      batch.bytes_max -= bytes;
      return batch.entries.push_back(entry);
    }
  }
  ++batch.too_large;
}

Transformer::Transformer(Settings& settings, std::string_view type, const OperatorContext& around)
    : Operator(settings, type), around_(around) {
  const std::string on_error = settings.text("on_error", "send");
  is_quiet_ = on_error.ends_with("_quiet");
  drops_ = on_error.starts_with("drop");
  if (on_error != "send" && on_error != "drop" && on_error != "send_quiet" &&
      on_error != "drop_quiet")
    settings.refuse("operator config has an invalid `on_error` field.");
  if (const std::string condition = settings.text("if"); !condition.empty()) {
    auto compiled = Expression::compile(condition);
    if (compiled) {
      condition_ = *std::move(compiled);
    } else {
      settings.refuse(fmt::format("failed to compile expression '{}': {}", condition,
                                  compiled.error().message()));
    }
  }
}

void Transformer::note_failure(std::string_view message, const Entry& entry) const {
  if (around_.failures != nullptr) around_.failures->note(id(), message, entry.body.to_text());
}

void Transformer::handle(const Error& error, Entry& entry, Batch& batch) const {
  const std::string_view action = drops_ ? "drop" : "send";
  note_failure(error.message(), entry);
  if (is_quiet_) {
    around_.logger.debug("Failed to process entry",
                         {{"operator_id", id()}, {"error", error}, {"action", action}});
  } else {
    around_.logger.error("Failed to process entry",
                         {{"operator_id", id()}, {"error", error}, {"action", action}});
  }
  if (drops_) {
    ++batch.dropped;
  } else {
    pass(entry, batch);
  }
}

Result<OperatorPointer> make_operator(const ObjectPointer& object, const OperatorContext& around) {
  Settings settings(object);
  const std::string type = settings.text("type");
  if (type.empty()) return fail("missing required field 'type'", ErrorKind::invalid);
  for (const auto types :
       {parser_types(), transformer_types(), combining_types(), output_types()}) {
    for (const OperatorType& known : types) {
      if (known.name != type) continue;
      auto made = known.make(settings, around);
      if (const auto checked = settings.check(); !checked)
        return fail(fmt::format("operator {}: {}", type, checked.error().message()),
                    ErrorKind::invalid);
      if (const std::string unknown = settings.unknown_names(); !unknown.empty())
        around.logger.warn("settings of an operator have no effect",
                           {{"type", type}, {"settings", unknown}});
      return made;
    }
  }
  return fail(fmt::format("unsupported type '{}'", type), ErrorKind::invalid);
}

}  // namespace alloy::otelcol::operators

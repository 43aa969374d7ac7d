#include "components/otelcol/shared/operators/parser.h"

#include <fmt/format.h>

#include "components/otelcol/shared/operators/expression_values.h"

namespace alloy::otelcol::operators {
namespace {

// Creates a reader from the nested settings object `name`, if that exists.
template <class Reader, class... More>
void read_inner(Settings& settings, std::string_view name, std::optional<Reader>& into,
                More&&... more) {
  const ObjectPointer object = settings.object(name);
  if (object == nullptr) return;
  Settings inner(object);
  into.emplace(inner, more...);
  if (const auto checked = inner.check(); !checked)
    settings.refuse(fmt::format("{}: {}", name, checked.error().message()));
}

}  // namespace

Parser::Parser(Settings& settings, std::string_view type, const OperatorContext& around)
    : Transformer(settings, type, around),
      from_(settings.field("parse_from", Field::body())),
      to_(settings.field("parse_to", Field::attributes(), FieldRoots::any)),
      body_(settings.field("body")) {
  if (body_ && to_.is_body())
    settings.refuse("`parse_to: body` not allowed when `body` is configured");
  read_inner(settings, "timestamp", time_, around);
  read_inner(settings, "severity", severity_);
  read_inner(settings, "trace", trace_);
  read_inner(settings, "scope_name", scope_name_);
}

Result<> Parser::transform(Entry& entry, Scratch& scratch) {
  const AnyValue* value = from_.get(entry, scratch);
  if (value == nullptr) return fail("Entry is missing the expected parse_from field.");
  TRY(const AnyValue parsed, parse(*value, scratch));
  TRY(to_.set(entry, parsed, scratch));
  if (body_)
    if (const AnyValue* body = body_->get(entry, scratch)) entry.body = *body;
  // Each reader is tried even if an earlier one has failed.
  Result<> done;
  const auto read = [&](const auto& reader, std::string_view name) {
    if (!reader) return;
    auto result = reader->read(entry, scratch);
    if (!result && done) done = std::unexpected(std::move(result).error().with_context(name));
  };
  read(time_, "time parser");
  read(severity_, "severity parser");
  read(trace_, "trace parser");
  read(scope_name_, "scope_name parser");
  if (!done) return done;
  return finish(entry, scratch);
}

Result<std::string_view> text_to_parse(const AnyValue& value, std::string_view as) {
  if (value.is(AnyKind::text)) return value.as_text();
  return fail(fmt::format("type {} cannot be parsed as {}", kind_name(value), as));
}

}  // namespace alloy::otelcol::operators

#include "components/otelcol/shared/receiving/packed_value.h"

#include <string>

namespace alloy::otelcol {
namespace {

// Lists and maps are refused as keys, since their text would double with each nesting level.
std::string_view read_packed_key(MessagePackReader& reader, Scratch& scratch,
                                 otlp::RequestBudget& budget) {
  if (reader.peek() == PackedType::text) return reader.text();
  if (reader.peek() == PackedType::array || reader.peek() == PackedType::map) reader.refuse();
  return scratch.keep(std::string_view(read_packed_value(reader, scratch, budget).to_text()));
}

}  // namespace

otlp::AnyValue read_packed_value(MessagePackReader& reader, Scratch& scratch,
                                 otlp::RequestBudget& budget, int depth) {
  using otlp::AnyValue;
  if (depth > otlp::any_value_depth_max / 2 || !budget.add_repeated(0)) reader.refuse();
  switch (reader.peek()) {
    case PackedType::boolean:
      return AnyValue::boolean(reader.boolean());
    case PackedType::real:
      return AnyValue::real(reader.real());
    case PackedType::text:
      return AnyValue::text(reader.text());
    case PackedType::integer: {
      const auto number = reader.written_integer();
      if (number.fits_int64()) return AnyValue::integer(static_cast<int64_t>(number.bits));
      return AnyValue::text(scratch.keep(std::string_view(std::to_string(number.bits))));
    }
    case PackedType::array: {
      const AnyValue made = AnyValue::array(scratch);
      const uint32_t size = reader.array();
      for (uint32_t i = 0; i < size && !reader.is_broken(); ++i)
        made.as_array().push_back(scratch, read_packed_value(reader, scratch, budget, depth + 1));
      return made;
    }
    case PackedType::map: {
      const AnyValue made = AnyValue::map(scratch);
      const uint32_t size = reader.map();
      for (uint32_t i = 0; i < size && !reader.is_broken(); ++i) {
        const std::string_view key = read_packed_key(reader, scratch, budget);
        made.as_map().push_back(scratch,
                                {key, read_packed_value(reader, scratch, budget, depth + 1)});
      }
      return made;
    }
    case PackedType::extension:
      return AnyValue::text(reader.extension().bytes);
    case PackedType::nil:
      reader.skip();
      return {};
    case PackedType::none:
      reader.refuse();
  }
  return {};
}

}  // namespace alloy::otelcol

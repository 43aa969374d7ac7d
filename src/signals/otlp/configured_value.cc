#include "signals/otlp/configured_value.h"

namespace alloy::otlp {

AnyValue copy_configured_value(const Value& value, Scratch& scratch, Capsules capsules) {
  if (value.is_boolean()) return AnyValue::boolean(value.as_boolean());
  if (value.is_string()) return AnyValue::text(scratch.keep(std::string_view(value.as_string())));
  if (value.is_number()) {
    const Number number = value.as_number();
    return number.kind() == NumberKind::floating ? AnyValue::real(number.as_floating())
                                                 : AnyValue::integer(number.as_integer());
  }
  if (value.is_array()) {
    const AnyValue made = AnyValue::array(scratch);
    for (size_t i = 0; i < value.as_array()->size(); ++i)
      made.as_array().push_back(scratch,
                                copy_configured_value(value.as_array()->at(i), scratch, capsules));
    return made;
  }
  if (!value.is_object() && capsules == Capsules::empty) return {};
  const ObjectPointer object = value.to_object();
  if (!object) return {};
  const AnyValue made = AnyValue::map(scratch);
  for (const Object::Member& member : object->members())
    made.as_map().push_back(scratch, {scratch.keep(std::string_view(member.key)),
                                      copy_configured_value(member.value, scratch, capsules)});
  return made;
}

}  // namespace alloy::otlp

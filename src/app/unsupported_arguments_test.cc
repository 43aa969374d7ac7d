// An argument without effect says so by its mark, which validation, the log and the manual act on.
#include <doctest/doctest.h>

#include "app/foreign_config.h"
#include "base/ascii.h"
#include "schema/unsupported.h"

namespace alloy {
namespace {

bool claims_no_effect(std::string_view description) {
  const std::string text = ascii::lower(description);
  for (const std::string_view phrase : {"no effect", "without effect", "not supported",
                                        "isn't supported", "unsupported", "can't be changed"}) {
    if (text.contains(phrase)) return true;
  }
  return false;
}

TEST_CASE("no description says what only a mark may say") {
  for (const ComponentType* type : app::convertible_blocks()) {
    if (type->arguments == nullptr) continue;
    for (const FieldAtPath& known : fields_at_any_depth(*type->arguments)) {
      const Field& field = *known.field;
      INFO(type->name, ": ", known.path, ": ", field.doc);
      if (field.support == Support::works) {
        CHECK_FALSE(claims_no_effect(field.doc));
      } else {
        CHECK_FALSE(field.reason.empty());
      }
    }
  }
}

}  // namespace
}  // namespace alloy

// Statements of any text: they are refused with a reason, or compile and run on a record without
// harm.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "ottl/program.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  const std::string statement(reinterpret_cast<const char*>(data), size);
  const auto group = ottl::Group::compile({.context = ottl::Level::log, .statements = {statement}});
  if (!group) {
    if (group.error().message().empty()) std::abort();
    return 0;
  }
  Scratch scratch;
  ManualClock clock;
  ottl::Context context{.scratch = scratch, .clock = clock};
  const auto record = otlp::Lazy<otlp::LogRecord>::create(scratch);
  const auto resource = otlp::Lazy<otlp::Resource>::create(scratch);
  const auto scope = otlp::Lazy<otlp::Scope>::create(scratch);
  context.log = &record;
  context.resource = &resource;
  context.scope = &scope;
  record.edit().body = otlp::AnyValue::text("a=1 b=\"x y\" {\"c\": [1, null]} <d e='f'>g</d>");
  record.edit().attributes.set(scratch, "a", otlp::AnyValue::integer(5));
  const Logger logger;
  ottl::Tally tally(logger);
  if (!group->run(context, ottl::ErrorMode::ignore, tally)) std::abort();
  std::string encoded;
  record.append_to(encoded);
  return 0;
}

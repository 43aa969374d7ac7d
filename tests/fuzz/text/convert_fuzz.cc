// Whatever the configuration of another program, converting it ends, and what comes out is one that
// we can read: nothing critical and no text, or a text that parses.
#include <cstddef>
#include <cstdint>
#include <string>

#include "app/foreign_config.h"
#include "base/error.h"
#include "component/registry.h"
#include "convert/convert.h"
#include "convert/otelcol/translation.h"
#include "syntax/parser.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  for (const char* format : {"prometheus", "promtail", "static", "otelcol", "otel"}) {
    const convert::Conversion converted =
        convert::convert(format, {.text = std::string(reinterpret_cast<const char*>(data), size),
                                  .catalogue = built_in_components()});
    if (converted.diagnostics.has(convert::Severity::critical)) continue;
    ASSERT(syntax::parse_file(syntax::make_source("converted", converted.text)).has_value());
  }
  // `alloy otel` reads the same text. Each of its references stands for its own name.
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto same = [&](const std::string& path) { return path == "first" ? text : path; };
  const std::string locations[] = {"first", "yaml:service::extensions: []"};
  auto merged = convert::otelcol::merge_sources(
      locations, {}, {[](const std::string& name) { return name; }, same, same});
  if (!merged) return 0;
  const auto translation =
      convert::otelcol::Translation::create(*std::move(merged), app::convertible_blocks());
  if (!translation) return 0;
  ASSERT(syntax::parse_file(syntax::make_source("translated", translation->text())).has_value());
  // An error in any line of that text has a place in the YAML.
  ASSERT(!translation->describe(size % 100, "wrong").empty());
  return 0;
}

// Data of any text in the functions of OTTL that read formats. They return a value or say why not,
// and the value is never far larger than the text. The first word names the reader.
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "ottl/compile.h"
#include "ottl/output_limit.h"

namespace {

using namespace alloy;

constexpr std::pair<std::string_view, std::string_view> readers[] = {
    {"xml", "ParseXML(body)"},
    {"xml", "ParseSimplifiedXML(body)"},
    {"xml", R"-(GetXML(body, "//*[@* or text()] | //b/following-sibling::node()"))-"},
    {"xml", R"-(RemoveXML(body, "//b | //@x | //comment()"))-"},
    {"xml", R"(InsertXML(body, "//*", body))"},
    {"xml", "ConvertAttributesToElementsXML(body)"},
    {"xml", R"(ConvertTextToElementsXML(body, "//*"))"},
    {"grok", R"(ExtractGrokPatterns(body, "%{IP:ip} %{NUMBER:n:float} %{INT:i:int} %{URI:u}"))"},
    {"pattern", R"(ExtractGrokPatterns("a 1", body))"},
    {"csv", R"(ParseCSV(body, "a,b,c"))"},
    {"csv", R"(ParseCSV(body, body, mode="lazyQuotes"))"},
    {"pairs", "ParseKeyValue(body)"},
    {"pairs", R"(ParseKeyValue(body, "::", "||"))"},
    {"json", "ParseJSON(body)"},
    {"agent", "UserAgent(body)"},
    {"url", "URL(body)"},
    {"cef", "ParseCEF(body)"},
    {"leef", "ParseLEEF(body)"},
    {"clf", "ParseCLF(body)"},
    {"clf", R"(ParseCLF(body, "combined"))"},
    {"elf", "ParseELF(body)"},
    {"time", R"(FormatTime(Time(body, "%FT%T.%L%z"), "%c %z"))"},
    {"time", R"(FormatTime(Time(body, "%b %e %R %Z", "Europe/Berlin"), "%c %Z"))"},
    {"time", R"(FormatTime(Time(body, "%A %B %D %r %j", "UTC", "es"), "%c"))"},
};

const std::multimap<std::string_view, ottl::ExpressionPointer>& compiled_readers() {
  static const auto compiled = [] {
    std::multimap<std::string_view, ottl::ExpressionPointer> all;
    for (const auto& [name, text] : readers) {
      all.emplace(name, ottl::compile_value(ottl::parse_value(text).value(), {}).value());
    }
    return all;
  }();
  return compiled;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const size_t blank = input.find(' ');
  if (blank == std::string_view::npos) return 0;
  Scratch scratch;
  ManualClock clock;
  const auto record = otlp::Lazy<otlp::LogRecord>::create(scratch);
  record.edit().body = otlp::AnyValue::text(input.substr(blank + 1));
  ottl::Context context{.scratch = scratch, .clock = clock, .log = &record};
  const auto [first, last] = compiled_readers().equal_range(input.substr(0, blank));
  for (auto reader = first; reader != last; ++reader) {
    const auto value = reader->second->evaluate(context);
    ASSERT(value || !value.error().message().empty());
    // Escapes make the text of a value up to six times as long as the value.
    if (value) ASSERT(ottl::OutputLimit(2 * size).allows(ottl::to_text(*value).size() / 6));
  }
  return 0;
}

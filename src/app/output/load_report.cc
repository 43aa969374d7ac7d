#include "app/output/load_report.h"

#include <fmt/format.h>

#include "app/output/masked_source.h"
#include "app/service_blocks.h"
#include "base/text.h"

namespace alloy::app {

using runtime::LoadFailure;

void print_diagnostics(const syntax::Diagnostics& diagnostics,
                       std::span<const syntax::SourcePointer> sources, Console& console) {
  const auto colour = console.colour ? syntax::Colour::on : syntax::Colour::off;
  console.err(syntax::render(diagnostics, sources, colour));
  // Grafana Alloy ends the list on standard output.
  console.out("\n");
}

std::string describe_load_failure(const LoadFailure& failure, std::string_view path) {
  const bool is_unread =
      failure.stage == LoadFailure::Stage::reading || failure.stage == LoadFailure::Stage::parsing;
  if (is_unread) return fmt::format("reading config path {}: {}", quote(path), failure.message);
  if (failure.stage == LoadFailure::Stage::refused)
    return "the former configuration goes on, because the new one fails: " + failure.message;
  return "error during the initial load: " + failure.message;
}

std::unexpected<Error> report_first_load(const LoadFailure& failure, std::string_view path,
                                         Console& console) {
  if (failure.diagnostics.empty()) return fail(describe_load_failure(failure, path));
  // What a service prints ends up in logs that many can read.
  std::vector<syntax::SourcePointer> shown;
  for (const syntax::SourcePointer& source : failure.sources)
    shown.push_back(
        syntax::make_source(source->name, mask_for_excerpts(source->text, schema_of_block)));
  print_diagnostics(failure.diagnostics, shown, console);
  return fail("could not perform the initial load successfully", ErrorKind::invalid);
}

}  // namespace alloy::app

#include "app/output/load_report.h"

#include <fmt/format.h>

#include "app/output/masked_source.h"
#include "app/service_blocks.h"
#include "base/text.h"

namespace alloy::app {

using runtime::LoadFailure;

namespace {

syntax::Colour colour_of(const Console& console) {
  return console.colour ? syntax::Colour::on : syntax::Colour::off;
}

}  // namespace

void print_diagnostics(const syntax::Diagnostics& diagnostics,
                       std::span<const syntax::SourcePointer> sources, Console& console) {
  // The excerpts are masked, because services and CI jobs print into logs that many can read.
  console.err(render_masked(diagnostics, sources, schema_of_block, colour_of(console)));
  // Like Grafana Alloy, end the list of errors with a newline on standard output.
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
  print_diagnostics(failure.diagnostics, failure.sources, console);
  return fail("could not perform the initial load successfully", ErrorKind::invalid);
}

}  // namespace alloy::app

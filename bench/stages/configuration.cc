// What a load of the configuration does with its text.
#include <cstdlib>
#include <string>

#include <fmt/format.h>

#include "bench/stages/stage.h"
#include "syntax/parser.h"
#include "values/evaluate.h"

namespace {

using namespace alloy;

constexpr int components_count = 500;

std::string make_configuration() {
  std::string text;
  for (int i = 0; i < components_count; ++i) {
    text += fmt::format(
        "prometheus.scrape \"s{0}\" {{\n"
        "  targets = [{{\"__address__\" = \"127.0.0.1:{0}\", \"job\" = \"j{0}\"}}]\n"
        "  forward_to = [prometheus.remote_write.sink.receiver]\n"
        "  scrape_interval = \"15s\"\n}}\n",
        i);
  }
  return text;
}

}  // namespace

int main() {
  const std::string text = make_configuration();
  bench::stage("configuration: parse a component", components_count, [&] {
    if (!syntax::parse_file("config.alloy", text)) std::abort();
  });

  constexpr int evaluations = 1000;
  const auto parsed = syntax::parse_expression(syntax::make_source(
      "", R"(string.join([string.to_upper("a"), string.format("%s-%d", "b", 7 * 6 + 1)], "/"))"));
  if (!parsed) std::abort();
  const Variables scope;
  bench::stage("configuration: evaluate an expression", evaluations, [&] {
    for (int i = 0; i < evaluations; ++i) {
      EvaluationBudget budget;
      if (!evaluate(*(*parsed)->expression(), {scope, "", budget})) std::abort();
    }
  });
}

#include "syntax/diagnostics.h"

#include <doctest/doctest.h>

namespace alloy::syntax {
namespace {

const SourcePointer source = make_source("f.alloy", "one\n\ttwo = 2\nthree\nfour\n");

std::string rendered(Range range, Severity severity = Severity::error) {
  const Diagnostics diagnostics(Diagnostic{severity, std::move(range), "no"});
  return render(diagnostics, std::span(&source, 1), Colour::off);
}

TEST_CASE("a diagnostic shows its line between two others, with carets below the range") {
  CHECK(rendered({"f.alloy", {5, 2, 2}, {7, 2, 4}}) ==
        "Error: f.alloy:2:2: no\n\n"
        "1 | one\n"
        "2 |     two = 2\n"
        "  |     ^^^\n"
        "3 | three\n");
}

TEST_CASE("without an end one character is meant; the file's edges cut the context") {
  CHECK(rendered({"f.alloy", {0, 1, 2}, {}}) ==
        "Error: f.alloy:1:2: no\n\n"
        "1 | one\n"
        "  |  ^\n"
        "2 |     two = 2\n");
}

TEST_CASE("a range of several lines is bracketed") {
  CHECK(rendered({"f.alloy", {5, 2, 2}, {17, 3, 3}}, Severity::warning) ==
        "Warning: f.alloy:2:2: no\n\n"
        "1 |   one\n"
        "2 |       two = 2\n"
        "  |  _____^^^^^^^\n"
        "3 | | three\n"
        "  | |_^^^\n"
        "4 |   four\n");
}

TEST_CASE("behind the last line there is nothing to point at") {
  CHECK(rendered({"f.alloy", {24, 5, 1}, {}}) ==
        "Error: f.alloy:5:1: no\n\n"
        "4 | four\n"
        "5 | \n"
        "  | \n");
}

TEST_CASE("without a known text or place only the header is shown") {
  CHECK(rendered({"other", {0, 3, 4}, {}}) == "Error: other:3:4: no\n");
  CHECK(rendered({}) == "Error: -: no\n");
}

TEST_CASE("notes stand below what they are about") {
  const Diagnostics diagnostics(Diagnostic{.message = "no", .notes = {"did you mean yes?"}});
  CHECK(render(diagnostics, {}, Colour::off) == "Error: -: no\nnote: did you mean yes?\n");
}

TEST_CASE("several diagnostics are set apart, and colours are for terminals") {
  Diagnostics diagnostics;
  diagnostics.add_error({"a", {0, 1, 1}, {}}, "x");
  diagnostics.add_warning({"b", {}, {}}, "y");
  CHECK(render(diagnostics, {}, Colour::off) == "Error: a:1:1: x\n\nWarning: b: y\n");
  CHECK(render(diagnostics, {}, Colour::on) ==
        "\x1b[31;1mError: \x1b[0m\x1b[1ma:1:1: x\n\x1b[0m\n"
        "\x1b[33;1mWarning: \x1b[0m\x1b[1mb: y\n\x1b[0m");
  CHECK(diagnostics.summary() == "a:1:1: x (and 1 more diagnostics)");
  CHECK(diagnostics.to_string() == "a:1:1: x; b: y");
  CHECK(diagnostics.has_errors());
}

TEST_CASE("of a long line only what is around the place is shown") {
  const auto text = make_source("f.alloy", std::string(1000, 'a') + "bc" + std::string(1000, 'd'));
  const Diagnostics diagnostics(
      {Severity::error, {"f.alloy", {1000, 1, 1001}, {1001, 1, 1002}}, "no"});
  CHECK(render(diagnostics, std::span(&text, 1), Colour::off) ==
        "Error: f.alloy:1:1001: no\n\n"
        "1 | ..." +
            std::string(99, 'a') + "bc" + std::string(299, 'd') +
            "...\n"
            "  | " +
            std::string(102, ' ') + "^^\n");
}

TEST_CASE("a place behind the end of a masked long line shows that end") {
  const auto text = make_source("f.alloy", std::string(1000, 'a') + "end");
  const Diagnostics diagnostics(
      {Severity::error, {"f.alloy", {5000, 1, 5001}, {5001, 1, 5002}}, "no"});
  CHECK(render(diagnostics, std::span(&text, 1), Colour::off).contains("aend\n"));
}

TEST_CASE("of many mistakes the first are shown, and how many there are") {
  Diagnostics diagnostics;
  for (int i = 0; i < 1000; ++i) diagnostics.add_error({}, "no");
  const std::string text = render(diagnostics, {}, Colour::off);
  CHECK(text.size() < 2000);
  CHECK(text.ends_with("Error: -: no\n\n... and 900 more\n"));
  CHECK(diagnostics.to_string().ends_with("; -: no; and 900 more"));
}

TEST_CASE("very many diagnostics are only counted, and warnings crowd out no error") {
  Diagnostics diagnostics;
  for (size_t i = 0; i < Diagnostics::kept_max + 5; ++i) diagnostics.add_warning({}, "perhaps");
  diagnostics.add_error({}, "no");
  Diagnostics all;
  all.merge(std::move(diagnostics));
  CHECK(all.size() == Diagnostics::kept_max + 1);
  CHECK(all.count() == Diagnostics::kept_max + 6);
  CHECK(all.has_errors());
}

TEST_CASE("a mistake in a block of many lines does not repeat all of them") {
  std::string lines;
  for (int i = 0; i < 100'000; ++i) lines += "a line of some length that is repeated\n";
  const auto text = make_source("f.alloy", lines);
  const auto end = static_cast<uint32_t>(lines.size() - 2);
  const Diagnostics diagnostics({Severity::error, {"f.alloy", {0, 1, 1}, {end, 100'000, 1}}, "no"});
  CHECK(render(diagnostics, std::span(&text, 1), Colour::off).size() < 1'100'000);
}

}  // namespace
}  // namespace alloy::syntax

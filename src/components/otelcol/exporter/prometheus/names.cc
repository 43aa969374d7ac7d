#include "components/otelcol/exporter/prometheus/names.h"

#include <algorithm>
#include <vector>

#include "base/formats/unicode.h"
#include "base/text.h"
#include "components/otelcol/shared/unit_words.h"

namespace alloy::otelcol::exporter_prometheus {
namespace {

// The parts of a text between characters that Prometheus doesn't allow. An underscore is one of
// the allowed ones only if `also` contains it.
std::vector<std::string> tokens_of(std::string_view text, std::u32string_view also = {}) {
  std::vector<std::string> tokens;
  bool is_inside = false;
  while (!text.empty()) {
    const char32_t point = next_code_point(text);
    const bool is_fit = is_letter(point) || is_digit(point) || also.contains(point);
    if (is_fit && !is_inside) tokens.emplace_back();
    if (is_fit) append_utf8(tokens.back(), point);
    is_inside = is_fit;
  }
  return tokens;
}

std::string joined(const std::vector<std::string>& tokens) {
  std::string text;
  for (const std::string& token : tokens) text += (text.empty() ? "" : "_") + token;
  return text;
}

// A unit in braces is only a remark.
std::string_view without_remark(std::string_view unit) {
  unit = trim(unit);
  return unit.find_first_of("{}") == std::string_view::npos ? unit : std::string_view();
}

// Appends the words of a unit, unless the name already has them.
void add_unit(std::vector<std::string>& tokens, std::string_view unit) {
  const size_t slash = unit.find('/');
  const std::string main = joined(tokens_of(word_of_unit(without_remark(unit.substr(0, slash)))));
  std::string per;
  if (slash != std::string_view::npos) {
    per = joined(tokens_of(word_of_time_unit(without_remark(unit.substr(slash + 1)))));
  }
  if (!main.empty() && std::ranges::find(tokens, main) == tokens.end()) tokens.push_back(main);
  if (!per.empty() && std::ranges::find(tokens, per) == tokens.end()) {
    tokens.emplace_back("per");
    tokens.push_back(std::move(per));
  }
}

}  // namespace

std::string metric_name(std::string_view name, std::string_view unit, MetricKind kind,
                        bool adds_suffixes, std::u32string_view also) {
  std::vector<std::string> tokens = tokens_of(name, adds_suffixes ? also : U"_:");
  if (adds_suffixes) {
    const auto end_in = [&](const char* word) {
      std::erase(tokens, word);
      tokens.emplace_back(word);
    };
    add_unit(tokens, unit);
    if (kind == MetricKind::counter) end_in("total");
    if (kind == MetricKind::gauge && unit == "1") end_in("ratio");
  }
  std::string fit = joined(tokens);
  if (!fit.empty() && fit[0] >= '0' && fit[0] <= '9') fit.insert(0, 1, '_');
  return fit;
}

std::string label_name(std::string_view name) {
  std::string fit;
  while (!name.empty()) {
    const char32_t point = next_code_point(name);
    append_utf8(fit, is_letter(point) || is_digit(point) || point == '_' ? point : U'_');
  }
  if (fit.empty()) return fit;
  const bool is_digit_first = fit[0] >= '0' && fit[0] <= '9';
  if (is_digit_first) return "key_" + fit;
  // Prometheus reserves two leading underscores, and a single one could be mistaken for them.
  if (fit[0] == '_' && !fit.starts_with("__")) return "key" + fit;
  return fit;
}

}  // namespace alloy::otelcol::exporter_prometheus

#include "syntax/diagnostics.h"

#include <algorithm>

#include <fmt/format.h>

namespace alloy::syntax {

std::string to_string(std::string_view file, Position position) {
  std::string out(file);
  if (position.valid()) {
    if (!out.empty()) out += ':';
    out += std::to_string(position.line);
    if (position.column != 0) out += fmt::format(":{}", position.column);
  }
  return out.empty() ? "-" : out;
}

std::string Diagnostic::to_string() const {
  return fmt::format("{}: {}", syntax::to_string(range.file, range.start), message);
}

void Diagnostics::add(Diagnostic diagnostic) { add(std::move(diagnostic), kept_max); }

void Diagnostics::add(Diagnostic diagnostic, size_t most) {
  const bool is_warning = diagnostic.severity == Severity::warning;
  if ((is_warning ? warnings_ : list_.size() - warnings_) >= most) {
    ++left_out_;
    return;
  }
  warnings_ += is_warning ? 1 : 0;
  list_.push_back(std::move(diagnostic));
}

void Diagnostics::merge(Diagnostics other, size_t most) {
  for (Diagnostic& each : other.list_) add(std::move(each), most);
  left_out_ += other.left_out_;
}

bool Diagnostics::has_errors() const {
  return std::ranges::find(list_, Severity::error, &Diagnostic::severity) != list_.end();
}

std::string Diagnostics::summary() const {
  if (list_.empty()) return "no errors";
  std::string out = list_.front().to_string();
  if (count() > 1) out += fmt::format(" (and {} more diagnostics)", count() - 1);
  return out;
}

std::string Diagnostics::to_string() const {
  if (list_.empty()) return "no errors";
  constexpr size_t shown_max = 100;
  std::string out;
  for (const Diagnostic& diagnostic : std::span(list_).first(std::min(size(), shown_max))) {
    if (!out.empty()) out += "; ";
    out += diagnostic.to_string();
  }
  if (const size_t more = count() - std::min(size(), shown_max); more > 0)
    out += fmt::format("; and {} more", more);
  return out;
}

}  // namespace alloy::syntax

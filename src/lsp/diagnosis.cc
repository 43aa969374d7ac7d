#include "lsp/diagnosis.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/text.h"
#include "runtime/graph/blocks.h"
#include "runtime/testing/test_files.h"
#include "syntax/parser.h"

namespace alloy::lsp {
namespace {

// Returns the group of texts that may be checked together.
std::string group_of(const OpenText& text) {
  return text.path.empty() ? text.uri : folder_of(text.path);
}

// A diagnostic names the last character, an editor wants the place behind it.
Extent extent_of(const syntax::Range& range, std::string_view text) {
  if (!range.start.valid()) return {};
  const size_t begin = std::min<size_t>(range.start.offset, text.size());
  size_t end = range.end.valid() ? std::clamp<size_t>(range.end.offset, begin, text.size()) : begin;
  std::string_view rest = text.substr(end);
  if (!rest.empty() && !rest.starts_with('\n')) next_code_point(rest);
  end = text.size() - rest.size();
  return {static_cast<uint32_t>(begin), static_cast<uint32_t>(end)};
}

// Tells whether the syntax is valid, so that further checks are possible.
bool can_be_parsed(const syntax::SourcePointer& source) {
  const auto file = syntax::parse_file(source);
  return file && (runtime::is_test_file(*source) ||
                  runtime::find_stray_attribute((*file)->body()) == nullptr);
}

JsonValue json_of_diagnostic(Scratch& scratch, const OpenText& text,
                             const syntax::Diagnostic& diagnostic, PositionEncoding encoding) {
  constexpr int error = 1;
  constexpr int warning = 2;
  std::string message = diagnostic.message;
  for (const std::string& note : diagnostic.notes) message += "\n" + note;
  const bool is_error = diagnostic.severity == syntax::Severity::error;
  return make_object(
      scratch,
      {{"range", json_of(scratch, text, extent_of(diagnostic.range, text.text()), encoding)},
       {"severity", JsonValue::number(is_error ? error : warning)},
       {"source", JsonValue::text("alloy")},
       {"message", make_text(scratch, message)}});
}

}  // namespace

void Diagnosis::expire(const OpenText& text) { expired_.insert(group_of(text)); }

void Diagnosis::expire_all() {
  for (const auto& [uri, text] : session_.workspace.all_open()) expire(*text);
}

void Diagnosis::work() {
  const std::string group = expired_.extract(expired_.begin()).value();
  std::set<std::string> shown;
  std::set<std::string> judged;
  for (const auto& [uri, text] : session_.workspace.all_open()) {
    if (group_of(*text) != group || judged.contains(uri)) continue;
    const Configuration configuration = session_.workspace.configuration_of(text);
    for (const TextPointer& member : configuration.texts) judged.insert(member->uri);
    judge(configuration, shown);
  }
  // Clears the diagnostics of texts that are no longer checked: they were closed, deleted, or are
  // separate files now.
  for (const std::string& uri : published_[group]) {
    if (judged.contains(uri)) continue;
    judgements_.erase(uri);
    publish({.uri = uri, .places = TextPlaces("")}, {});
  }
  if (shown.empty()) {
    published_.erase(group);
  } else {
    published_[group] = std::move(shown);
  }
}

void Diagnosis::judge(const Configuration& configuration, std::set<std::string>& shown) {
  runtime::ConfigSource source{.files = {}, .module_path = configuration.module_path};
  for (const TextPointer& text : configuration.texts) source.files.push_back(text->source);
  EvaluationBudget budget(runtime::check_limits);
  budget.limit_time(real_clock(), runtime::check_time_max);
  const syntax::Diagnostics diagnostics = runtime::validate(source, session_.language, budget);
  const bool is_parsed =
      diagnostics.empty() || std::ranges::all_of(configuration.texts, [](const TextPointer& text) {
        return can_be_parsed(text->source);
      });
  std::map<std::string, List, std::less<>> found;
  for (syntax::Diagnostic diagnostic : diagnostics) {
    // A real load has a far larger budget than this check, so the configuration may still be valid.
    if (budget.is_spent() && diagnostic.message.contains(budget.refusal())) {
      diagnostic.severity = syntax::Severity::warning;
      diagnostic.notes.emplace_back("The editor's check ends here; `alloy validate` goes further.");
    }
    found[diagnostic.range.file].push_back(std::move(diagnostic));
  }
  for (const TextPointer& text : configuration.texts) {
    List own = std::move(found[text->source->name]);
    // Diagnostics without a position are shown in the first text.
    if (text == configuration.texts.front()) std::ranges::copy(found[""], std::back_inserter(own));
    if (is_parsed) {
      judgements_.insert_or_assign(text->uri, Judgement{text, own});
    } else {
      std::ranges::move(remembered(*text), std::back_inserter(own));
    }
    const bool is_open = text->version.has_value();
    const auto& before = published_[group_of(*text)];
    if (is_open || !own.empty() || before.contains(text->uri)) publish(*text, own);
    if (!own.empty()) shown.insert(text->uri);
  }
}

// An error in the syntax hides all others, which would vanish and come back with every statement
// that is typed. So those outside of what has changed since stay.
Diagnosis::List Diagnosis::remembered(const OpenText& text) const {
  const auto last = judgements_.find(text.uri);
  if (last == judgements_.end()) return {};
  const std::string_view before = last->second.text->text();
  const std::string_view now = text.text();
  const auto same_start =
      static_cast<size_t>(std::ranges::mismatch(before, now).in1 - before.begin());
  size_t same_end = 0;
  while (same_end < std::min(before.size(), now.size()) - same_start &&
         before[before.size() - 1 - same_end] == now[now.size() - 1 - same_end]) {
    ++same_end;
  }
  // The unsigned difference wraps around if the text shrank, which gives the right sum.
  const auto shift = static_cast<uint32_t>(now.size() - before.size());
  List kept;
  for (syntax::Diagnostic diagnostic : last->second.found) {
    const Extent extent = extent_of(diagnostic.range, before);
    if (extent.begin >= before.size() - same_end) {
      diagnostic.range.start.offset += shift;
      diagnostic.range.end.offset += shift;
    } else if (extent.end > same_start) {
      continue;
    }
    kept.push_back(std::move(diagnostic));
  }
  return kept;
}

void Diagnosis::publish(const OpenText& text, const List& found) {
  Scratch scratch;
  std::vector<JsonValue> list;
  for (const syntax::Diagnostic& diagnostic : found)
    list.push_back(json_of_diagnostic(scratch, text, diagnostic, session_.client.encoding));
  std::vector<JsonMember> members = {{"uri", make_text(scratch, text.uri)},
                                     {"diagnostics", make_array(scratch, list)}};
  if (text.version)
    members.push_back({"version", JsonValue::number(static_cast<double>(*text.version))});
  publish_(make_object(scratch, members), scratch);
}

}  // namespace alloy::lsp

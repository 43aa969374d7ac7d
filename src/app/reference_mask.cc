#include "app/reference_mask.h"

#include <algorithm>

#include "base/text.h"

namespace alloy::app {
namespace {

std::string without_quotes(const std::string& quoted) {
  return quoted.substr(1, quoted.size() - 2);
}

std::string json_spelling(std::string_view text) {
  std::string quoted;
  append_json_string(quoted, text);
  return without_quotes(quoted);
}

// Returns the position of the quotation mark that ends the string at `begin`, or the text's size.
size_t end_of_string(std::string_view text, size_t begin) {
  size_t at = begin + 1;
  while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
  return std::min(at, text.size());
}

}  // namespace

void ReferenceMask::add(std::span<const convert::otelcol::Replacement> replacements) {
  const MutexLock lock(mutex_);
  for (const auto& each : replacements) {
    if (each.value.empty()) continue;
    // Both the language and JSON can read the escapes of JSON.
    const std::string reference = json_spelling(each.reference);
    references_[json_spelling(each.value)] = reference;
    references_[without_quotes(quote(each.value))] = reference;
  }
}

std::string ReferenceMask::apply_within(std::string text) const {
  const MutexLock lock(mutex_);
  for (const auto& [value, reference] : references_) {
    if (value.size() < convert::otelcol::Replacement::distinct_bytes_min) break;
    for (size_t at = text.find(value); at != std::string::npos;
         at = text.find(value, at + reference.size()))
      text.replace(at, value.size(), reference);
  }
  return text;
}

std::string ReferenceMask::apply(std::string_view text) const {
  std::string out;
  for (size_t begin = text.find('"'); begin != std::string_view::npos; begin = text.find('"')) {
    const size_t end = end_of_string(text, begin);
    out += text.substr(0, begin + 1);
    std::string content(text.substr(begin + 1, end - begin - 1));
    const std::string_view closing = text.substr(end, 1);
    text.remove_prefix(end + closing.size());
    // The keys of JSON are ours, and so are its short words other than the values of arguments.
    const bool is_key = text.starts_with(':');
    const bool is_own_member = out.ends_with(R"(":")") && !out.ends_with(R"("value":")");
    if (!is_key && !is_own_member) {
      const MutexLock lock(mutex_);
      if (const auto whole = references_.find(content); whole != references_.end()) {
        out.append(whole->second).append(closing);
        continue;
      }
    }
    out.append(is_key ? content : apply_within(std::move(content))).append(closing);
  }
  return out.append(text);
}

std::string masked(const ReferenceMask* mask, std::string text) {
  return mask == nullptr ? std::move(text) : mask->apply(text);
}

std::vector<syntax::SourcePointer> masked(const ReferenceMask* mask,
                                          std::vector<syntax::SourcePointer> sources) {
  if (mask == nullptr) return sources;
  for (auto& source : sources)
    source = syntax::make_source(source->name, mask->apply(source->text));
  return sources;
}

std::function<std::string(std::string)> masking(const ReferenceMask* mask) {
  if (mask == nullptr) return nullptr;
  return [mask](const std::string& text) { return mask->apply(text); };
}

void MaskingSink::add(const MetricView& metric) {
  const auto is_url = [](const MetricLabel& label) { return label.second.contains("://"); };
  if (std::ranges::none_of(metric.own, is_url) && std::ranges::none_of(metric.constant, is_url))
    return out_.add(metric);
  const auto with_references = [&](std::span<const MetricLabel> labels) {
    std::vector<MetricLabel> copy(labels.begin(), labels.end());
    for (MetricLabel& label : copy)
      if (is_url(label)) label.second = mask_.apply_within(std::move(label.second));
    return copy;
  };
  const std::vector<MetricLabel> constant = with_references(metric.constant);
  const std::vector<MetricLabel> own = with_references(metric.own);
  MetricView shown = metric;
  shown.constant = constant;
  shown.own = own;
  out_.add(shown);
}

}  // namespace alloy::app

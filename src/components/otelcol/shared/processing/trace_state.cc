#include "components/otelcol/shared/processing/trace_state.h"

#include <algorithm>
#include <cmath>
#include <random>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "text/big_endian.h"
#include "text/plain_number.h"

namespace alloy::otelcol {
namespace {

constexpr int digits_max = 14;

std::optional<uint64_t> parse_hexadecimal(std::string_view text) {
  if (text.size() > digits_max) return std::nullopt;
  return parse_plain<uint64_t>(text, 16);
}

bool is_lower(char c) { return c >= 'a' && c <= 'z'; }

bool is_lower_or_digit(char c) { return is_lower(c) || (c >= '0' && c <= '9'); }

// Tells whether this is a valid tracestate key, such as "vendor" or "tenant@vendor".
bool is_member_key(std::string_view key) {
  const auto may_follow = [](char c) {
    return is_lower_or_digit(c) || std::string_view("_-*/").contains(c);
  };
  const auto is_name = [&](std::string_view part) {
    return !part.empty() && is_lower(part[0]) && std::ranges::all_of(part, may_follow);
  };
  const size_t at = key.find('@');
  if (at == std::string_view::npos) return key.size() <= 256 && is_name(key);
  const std::string_view tenant = key.substr(0, at);
  return !tenant.empty() && tenant.size() <= 241 && is_lower_or_digit(tenant[0]) &&
         std::ranges::all_of(tenant, may_follow) && key.size() - at <= 15 &&
         is_name(key.substr(at + 1));
}

bool is_member_value(std::string_view value) {
  return !value.empty() && value.size() <= 256 && value.back() != ' ' &&
         std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~' && c != '='; });
}

// Tells whether the text is a valid "key:value" field of the tracestate member `ot`.
bool is_field(std::string_view field) {
  const size_t colon = field.find(':');
  if (colon == std::string_view::npos || colon == 0 || !is_lower(field[0])) return false;
  return std::ranges::all_of(field.substr(0, colon), is_lower_or_digit) &&
         std::ranges::all_of(field.substr(colon + 1), [](char c) {
           return is_lower_or_digit(c) || (c >= 'A' && c <= 'Z') ||
                  std::string_view("._-").contains(c);
         });
}

}  // namespace

uint64_t threshold_of(double probability, int precision) {
  const auto whole = static_cast<double>(threshold_never);
  const auto kept = static_cast<uint64_t>(std::round(std::min(probability, 1.0) * whole));
  if (!(probability > 0) || kept == 0) return threshold_never;
  if (kept >= threshold_never) return 0;
  const auto leading_digits = [](double value) {
    int exponent = 0;
    std::frexp(value, &exponent);
    return std::max(0, -exponent) / 4;
  };
  const int digits = std::min(digits_max, precision + std::max(leading_digits(probability),
                                                               leading_digits(1 - probability)));
  uint64_t threshold = threshold_never - kept;
  if (const int shift = 4 * (digits_max - digits); shift > 0) {
    threshold = (threshold + (uint64_t{1} << (shift - 1))) >> shift << shift;
  }
  return threshold;
}

std::string threshold_text(uint64_t threshold) {
  std::string text = fmt::format("{:014x}", threshold);
  text.erase(text.find_last_not_of('0') + 1);
  return text.empty() ? "0" : text;
}

std::optional<uint64_t> parse_threshold(std::string_view text) {
  const auto value = parse_hexadecimal(text);
  if (!value) return std::nullopt;
  return *value << (4 * (digits_max - text.size()));
}

std::optional<uint64_t> randomness_of(std::string_view trace_id) {
  if (trace_id.size() != 16 || trace_id.find_first_not_of('\0') == std::string_view::npos) {
    return std::nullopt;
  }
  return from_big_endian(trace_id.substr(9));
}

uint64_t adjusted_count(std::string_view trace_state) {
  if (!trace_state.contains("ot=")) return 1;
  const auto state = SamplingState::parse(trace_state);
  if (!state || !state->threshold || *state->threshold >= threshold_never) return 1;
  const uint64_t kept = threshold_never - *state->threshold;
  const uint64_t whole = threshold_never / kept;
  const uint64_t rest = threshold_never % kept;
  if (rest == 0) return whole;
  thread_local std::mt19937_64 random{std::random_device{}()};
  return whole + (random() % kept < rest ? 1 : 0);
}

Result<SamplingState> SamplingState::parse(std::string_view trace_state) {
  SamplingState state;
  if (trace_state.size() > 1024) return fail("the trace state is too long");
  for (std::string_view member : split(trace_state, ',')) {
    member = trim(member);
    if (member.empty()) continue;
    const size_t equals = member.find('=');
    if (equals == std::string_view::npos || !is_member_key(member.substr(0, equals)) ||
        !is_member_value(member.substr(equals + 1))) {
      return fail("the trace state is malformed");
    }
    if (!member.starts_with("ot=")) {
      state.members_.emplace_back(member);
      continue;
    }
    for (const std::string_view field : split(member.substr(3), ';')) {
      if (!is_field(field)) return fail("the trace state is malformed");
      if (field.starts_with("rv:")) {
        state.randomness =
            field.size() == 3 + digits_max ? parse_hexadecimal(field.substr(3)) : std::nullopt;
        if (!state.randomness) return fail("the trace state has a malformed randomness");
      } else if (field.starts_with("th:")) {
        state.threshold = parse_threshold(field.substr(3));
        if (!state.threshold) return fail("the trace state has a malformed threshold");
      } else {
        state.others_.emplace_back(field);
      }
    }
  }
  return state;
}

std::string SamplingState::text() const {
  std::vector<std::string> fields;
  if (randomness) fields.push_back(fmt::format("rv:{:014x}", *randomness));
  if (threshold) fields.push_back("th:" + threshold_text(*threshold));
  fields.insert(fields.end(), others_.begin(), others_.end());
  std::vector<std::string> members;
  if (!fields.empty()) members.push_back(fmt::format("ot={}", fmt::join(fields, ";")));
  members.insert(members.end(), members_.begin(), members_.end());
  return fmt::format("{}", fmt::join(members, ","));
}

}  // namespace alloy::otelcol

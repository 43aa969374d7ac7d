#include "signals/otlp/request_budget.h"

#include <fmt/format.h>

namespace alloy::otlp {
namespace {

constexpr std::string_view too_large = "the request is too large to process";

}  // namespace

Result<> RequestBudget::check() const {
  if (!is_exceeded()) return {};
  return fail(
      items_ > items_max_
          ? fmt::format("{}: it has more than {} items", too_large, items_max_)
          : fmt::format("{}: it would become more than {} MiB", too_large, bytes_max_ >> 20),
      ErrorKind::invalid);
}

bool RequestBudget::is_refusal(const Error& error) {
  return error.kind() == ErrorKind::invalid && error.message().contains(too_large);
}

}  // namespace alloy::otlp

// The condition of a route, which is about the items of a batch or about a header of its request.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ottl/program.h"
#include "signals/otlp/client_keys.h"

namespace alloy::otelcol::connector_routing {

enum class Action : unsigned char { move, copy };
constexpr auto enum_names(Action) {
  return std::array{EnumName{Action::move, "move"}, EnumName{Action::copy, "copy"}};
}

class RouteCondition {
 public:
  struct Source {
    std::string context;  // If empty, the context is inferred.
    std::string condition;
    std::string statement;  // An optional statement that changes the matching items.
  };
  // Fails if the condition suits no signal.
  static Result<RouteCondition> compile(const Source& source);
  Result<> check_signal(otlp::Signal signal) const;
  const otlp::ClientKeys& client_keys() const { return keys_; }

  struct Evaluation {
    Clock& clock;
    ottl::ErrorMode error_mode;
    ottl::Tally& tally;
  };
  // The two parts of a divided batch. Each owns its memory or borrows the original's.
  struct Division {
    otlp::Batch matching;
    otlp::Batch rest;  // The items that later routes see.
  };
  // The caller must have checked that the condition suits the batch's signal.
  Result<Division> divide(const otlp::Batch& batch, Action action, Evaluation evaluation) const;

 private:
  struct HeaderTest {
    std::string name;  // The header's name in lower case.
    std::string value;
    bool wants_equal = true;

    static Result<HeaderTest> parse(const std::string& condition);
    bool holds(const otlp::ClientContext* client) const;
  };

  Result<Division> divide_items(const otlp::Batch& batch, Action action,
                                Evaluation evaluation) const;

  std::optional<HeaderTest> header_;
  // Indexed by signal; empty if the condition tests a header.
  std::vector<Result<ottl::Group>> groups_;
  bool has_statement_ = false;
  otlp::ClientKeys keys_;
};

}  // namespace alloy::otelcol::connector_routing

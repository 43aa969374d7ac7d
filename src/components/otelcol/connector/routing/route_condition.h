// The condition of a route, which is about the items of a batch or about a header of its request.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>

#include "components/otelcol/shared/processing/edited_batch.h"
#include "ottl/program.h"
#include "signals/otlp/client_keys.h"

namespace alloy::otelcol::connector_routing {

class RouteCondition {
 public:
  // Fails if the condition suits no signal. An empty context is inferred.
  static Result<std::shared_ptr<const RouteCondition>> compile(const std::string& context,
                                                               const std::string& condition);
  Result<> check_signal(otlp::Signal signal) const;
  const otlp::ClientKeys& client_keys() const { return keys_; }

  enum class Items : unsigned char { matching, others };
  // Removes these items from `edited`, which was made from `batch`. Its signal has been checked.
  Result<> remove(Items items, const otlp::Batch& batch, EditedBatch& edited, ottl::ErrorMode mode,
                  ottl::Tally& tally) const;

 private:
  struct HeaderTest {
    std::string name;  // It is in lower case.
    std::string value;
    bool wants_equal = true;

    static Result<HeaderTest> parse(const std::string& condition);
    bool holds(const otlp::ClientContext* client) const;
  };

  std::optional<HeaderTest> header_;
  std::vector<Result<ottl::Group>> groups_;  // The index is the signal. Empty for a header.
  otlp::ClientKeys keys_;
};

}  // namespace alloy::otelcol::connector_routing

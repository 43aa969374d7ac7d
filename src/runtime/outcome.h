// The result of evaluating a block.
#pragma once

#include <expected>
#include <string>

#include "base/formats/url_credentials.h"
#include "syntax/diagnostics.h"
#include "values/evaluate.h"

namespace alloy::runtime {

struct Failure {
  std::string message;                 // One sentence, which the node's health shows.
  syntax::Diagnostics diagnostics;     // If empty, the failure concerns the whole block.
  bool may_pass = false;               // Tells whether trying again without a change may help.
  bool is_of_inner_nodes = false;      // The new content was applied, and failed inside the module.
  bool needs_rebuilding = false;       // The component can't be updated while it runs.
  bool needs_senders_stopped = false;  // The update needs the senders stopped; nothing changed.

  // An error of a request names its URL, which may have a token.
  static Failure whole(std::string message) {
    return {.message = hide_url_secrets(std::move(message))};
  }
  // Creates the failure of an expression or block that could not be decoded, with its position.
  static Failure decoding(const EvaluationError& error) {
    Failure failure{.message =
                        "decoding configuration: " + hide_url_credentials(error.to_string())};
    if (error.has_place()) failure.diagnostics.add(error.diagnostic());
    for (syntax::Diagnostic& each : failure.diagnostics)
      each.message = hide_url_credentials(std::move(each.message));
    return failure;
  }
};

using Outcome = std::expected<void, Failure>;

inline std::unexpected<Failure> failed(std::string message) {
  return std::unexpected(Failure::whole(std::move(message)));
}

}  // namespace alloy::runtime

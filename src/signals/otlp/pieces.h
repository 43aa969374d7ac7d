// Cuts a message of OTLP into smaller ones, one after the other, so that they are never all in
// memory beside the whole.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include "signals/otlp/batch.h"

namespace alloy::otlp {

struct PieceLimits {
  size_t first_items = SIZE_MAX;
  size_t items = SIZE_MAX;
  // A piece ends with the item that reaches this size, unless its repeated resource and scope would
  // make up much of it.
  size_t bytes = SIZE_MAX;
  // Cutting stops once the pieces have repeated this many bytes of resources and scopes.
  size_t repeated_bytes = SIZE_MAX;
};

// Gives the pieces to `take` in order, until it returns false. They repeat resources, scopes and
// metrics where these are cut. The same message is always cut in the same places.
void for_each_piece(Signal signal, std::string_view encoded, PieceLimits limits,
                    const std::function<bool(Part)>& take);

}  // namespace alloy::otlp

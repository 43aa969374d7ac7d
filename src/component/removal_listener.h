// Lets a component prepare for its removal.
#pragma once

namespace alloy {

// The `input` of an otelcol component may implement this interface.
class RemovalListener {
 public:
  virtual ~RemovalListener() = default;
  // A load that will stop the component calls this before it gives any sender another route.
  virtual void prepare_removal() = 0;
};

}  // namespace alloy

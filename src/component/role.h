// Tells what part a component plays in a pipeline. It follows from the types and marks in the
// component's schemas, so no component can forget to say it.
#pragma once

#include <string_view>

namespace alloy {

struct ComponentType;
struct MemberType;

enum class Role : unsigned char {
  other,        // No telemetry passes through the component.
  source,       // The component has outputs, but no input.
  processor,    // The component has an input and outputs.
  destination,  // The component has an input, but no outputs.
};
Role role_of(const ComponentType& type);

// Tells whether values of this type take telemetry.
bool is_receiver_type(const MemberType& type);
// Tells whether the component exports a receiver of telemetry.
bool takes_telemetry(const ComponentType& type);

// Tells whether the component has an argument with the mark listens().
bool listens(const ComponentType& type);
// Tells whether the named argument is marked listens(), or is a block that contains such an
// argument.
bool is_listening_argument(const ComponentType& type, std::string_view name);

}  // namespace alloy

// Writes the names of Java's methods as Grafana Alloy shows them.
#pragma once

#include <string>
#include <string_view>

namespace alloy::pyroscope::ebpf {

// A method's name as in a class file (The Java Virtual Machine Specification, 4.2 and 4.3).
struct JavaMethodName {
  std::string_view owner;      // For example, "shop/Cart".
  std::string_view name;       // For example, "add".
  std::string_view signature;  // For example, "([ILjava/lang/String;)V".
};

// Returns "void shop.Cart.add(int[], java.lang.String)", or nothing if the parts are no method's.
std::string java_name_of(const JavaMethodName& method);

}  // namespace alloy::pyroscope::ebpf

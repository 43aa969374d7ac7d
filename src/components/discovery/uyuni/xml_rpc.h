// Calls of methods by XML-RPC, and their results.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "text/xml.h"

namespace alloy::discovery::uyuni {

// A parameter of a call, as XML.
std::string xml_text(std::string_view text);
std::string xml_number(int64_t number);
std::string xml_numbers(const std::vector<int64_t>& numbers);

// Builds the body of an XML-RPC call.
std::string xml_call(std::string_view method, std::initializer_list<std::string> parameters);

// The <value> that a call resulted in; `answer` must outlive it. Faults are errors.
Result<XmlElement> xml_result(std::string_view answer);

// Returns the content of a <value>: the text of a scalar, the elements of an array, or a member of
// a struct.
std::string_view xml_scalar(const XmlElement& value);
std::vector<const XmlElement*> xml_elements(const XmlElement& value);
const XmlElement& xml_member(const XmlElement& value, std::string_view name);

}  // namespace alloy::discovery::uyuni

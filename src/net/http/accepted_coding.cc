#include "net/http/accepted_coding.h"

#include "base/text.h"
#include "net/http/http_message.h"

namespace alloy::net {

bool takes_coding(std::string_view accepted, std::string_view coding) {
  while (!accepted.empty()) {
    const size_t comma = accepted.find(',');
    const std::string_view item = accepted.substr(0, comma);
    accepted = comma == accepted.npos ? "" : accepted.substr(comma + 1);
    if (!equals_ignoring_case(trim(item.substr(0, item.find(';'))), coding)) continue;
    const size_t weight = item.find("q=");
    if (weight == item.npos) return true;
    return item.substr(weight + 2).find_first_of("123456789") != item.npos;
  }
  return false;
}

}  // namespace alloy::net

#include "net/socket/dns_wire.h"

#include <arpa/nameser.h>

#include "base/text.h"
#include "text/big_endian.h"

namespace alloy::net {

Result<std::string> write_dns_question(const DnsQuestion& question) {
  std::string out;
  out += to_big_endian(question.id, 2);
  out += to_big_endian(question.asks_recursion ? 0x0100 : 0, 2);
  out += to_big_endian(1, 2);
  out.append(6, '\0');
  std::string_view name = question.name;
  if (name.ends_with('.')) name.remove_suffix(1);
  if (!name.empty()) {
    for (const std::string_view label : split(name, '.')) {
      if (label.empty() || label.size() > NS_MAXLABEL)
        return fail("dns: bad rdata: not a domain name: " + question.name, ErrorKind::invalid);
      out += static_cast<char>(label.size());
      out += label;
    }
  }
  if (out.size() - NS_HFIXEDSZ >= NS_MAXCDNAME)
    return fail("dns: domain name is too long: " + question.name, ErrorKind::invalid);
  out += '\0';
  out += to_big_endian(question.type, 2);
  out += to_big_endian(question.number, 2);
  return out;
}

std::string_view DnsReader::bytes(size_t size) {
  is_broken_ = is_broken_ || size > message_.size() - at_;
  if (is_broken_) return {};
  at_ += size;
  return message_.substr(at_ - size, size);
}

uint32_t DnsReader::number(size_t size) {
  return static_cast<uint32_t>(from_big_endian(bytes(size)));
}

std::vector<std::string> DnsReader::labels() {
  const auto* begin = reinterpret_cast<const unsigned char*>(message_.data());
  unsigned char name[NS_MAXCDNAME];
  const int size = ::ns_name_unpack(begin, begin + message_.size(), begin + at_, name, sizeof name);
  if (bytes(size < 0 ? SIZE_MAX : static_cast<size_t>(size)).empty()) return {};
  std::vector<std::string> labels;
  for (const unsigned char* label = name; *label != 0; label += 1 + *label)
    labels.emplace_back(label + 1, label + 1 + *label);
  return labels;
}

}  // namespace alloy::net

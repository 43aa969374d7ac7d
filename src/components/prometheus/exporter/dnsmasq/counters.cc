#include "components/prometheus/exporter/dnsmasq/counters.h"

#include <arpa/nameser.h>

#include <fmt/format.h>

#include "net/socket/dns_wire.h"
#include "text/big_endian.h"

namespace alloy::prometheus::exporter_dnsmasq {

Result<std::string> write_query(std::string_view name, uint16_t id) {
  return net::write_dns_question(
      {.id = id, .name = std::string(name), .type = ns_t_txt, .number = ns_c_chaos});
}

uint16_t answered_id(std::string_view message) {
  if (message.size() < 2) return 0;
  return static_cast<uint16_t>(from_big_endian(message.substr(0, 2)));
}

Result<std::vector<std::string>> read_answer(std::string_view message, uint16_t id) {
  ns_msg handle;
  const auto* data = reinterpret_cast<const unsigned char*>(message.data());
  if (ns_initparse(data, static_cast<int>(message.size()), &handle) != 0)
    return fail("dns: the answer can't be read");
  if (ns_msg_id(handle) != id) return fail("dns: the answer is to another question");
  const int code = ns_msg_getflag(handle, ns_f_rcode);
  if (code != ns_r_noerror)
    return fail(fmt::format("dns: the server answered with error {}", code));
  std::vector<std::string> texts;
  for (int i = 0; i < ns_msg_count(handle, ns_s_an); ++i) {
    ns_rr record;
    if (ns_parserr(&handle, ns_s_an, i, &record) != 0) return fail("dns: the answer can't be read");
    if (ns_rr_type(record) != ns_t_txt) continue;
    std::string_view rest(reinterpret_cast<const char*>(ns_rr_rdata(record)), ns_rr_rdlen(record));
    while (!rest.empty()) {
      const size_t size = static_cast<unsigned char>(rest.front());
      if (size >= rest.size()) return fail("dns: the answer can't be read");
      texts.emplace_back(rest.substr(1, size));
      rest.remove_prefix(1 + size);
    }
  }
  return texts;
}

}  // namespace alloy::prometheus::exporter_dnsmasq

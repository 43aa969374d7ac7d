#include "net/socket/dns.h"

#include <algorithm>
#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <cstring>
#include <fstream>
#include <netdb.h>
#include <ranges>
#include <resolv.h>
#include <sstream>
#include <unistd.h>

#include <climits>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/executor.h"
#include "base/file.h"
#include "base/text.h"
#include "net/socket/dns_wire.h"

namespace alloy::net {
namespace {

constexpr size_t reply_size_max = 64 << 10;

std::unexpected<Error> lookup_error(const std::string& name, std::string_view why, ErrorKind kind) {
  return fail(fmt::format("lookup {} on {}: {}", name, name_server(), why), kind);
}

// Returns the canonical form of a host that is an IP address, or nothing for a name that has to be
// looked up.
std::optional<std::string> literal_address(const std::string& host, AddressFamily family) {
  for (const int kind : {AF_INET, AF_INET6}) {
    if (family == (kind == AF_INET ? AddressFamily::v6 : AddressFamily::v4)) continue;
    in6_addr address{};
    char text[INET6_ADDRSTRLEN] = "";
    if (inet_pton(kind, host.c_str(), &address) == 1)
      return inet_ntop(kind, &address, text, sizeof text);
  }
  return std::nullopt;
}

Result<std::vector<std::string>> resolve_host(const std::string& host, AddressFamily family) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_family = family == AddressFamily::v4   ? AF_INET
                    : family == AddressFamily::v6 ? AF_INET6
                                                  : AF_UNSPEC;
  addrinfo* found = nullptr;
  const int code = getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (code == EAI_NONAME || code == EAI_NODATA || code == EAI_ADDRFAMILY)
    return lookup_error(host, "no such host", ErrorKind::not_found);
  if (code == EAI_AGAIN || code == EAI_FAIL)
    return lookup_error(host, "server misbehaving", ErrorKind::failed);
  // This machine is short of memory or files, which says nothing about the host.
  if (code != 0) return lookup_error(host, gai_strerror(code), ErrorKind::failed);
  std::vector<std::string> addresses;
  for (const addrinfo* entry = found; entry; entry = entry->ai_next) {
    char text[NI_MAXHOST] = "";
    if (getnameinfo(entry->ai_addr, entry->ai_addrlen, text, sizeof text, nullptr, 0,
                    NI_NUMERICHOST) != 0) {
      continue;
    }
    if (std::ranges::find(addresses, text) == addresses.end()) addresses.emplace_back(text);
  }
  freeaddrinfo(found);
  return addresses;
}

enum class Completion : unsigned char { none, search_list };

Result<DnsAnswer> query(const std::string& name, int type,
                        Completion completion = Completion::none) {
  struct __res_state state{};
  if (res_ninit(&state) != 0) return lookup_error(name, "no resolver", ErrorKind::failed);
  std::string reply(reply_size_max, '\0');
  const auto ask = completion == Completion::none ? res_nquery : res_nsearch;
  const int size =
      ask(&state, name.c_str(), ns_c_in, type, reinterpret_cast<unsigned char*>(reply.data()),
          static_cast<int>(reply.size()));
  const int why = state.res_h_errno;
  res_nclose(&state);
  if (size < 0) {
    if (why == NO_DATA) return DnsAnswer();  // The name has no records of this type.
    const bool is_missing = why == HOST_NOT_FOUND;
    return lookup_error(name, is_missing ? "no such host" : "server misbehaving",
                        is_missing ? ErrorKind::not_found : ErrorKind::failed);
  }
  auto answer = parse_dns_reply(std::string_view(reply).substr(0, static_cast<size_t>(size)));
  if (!answer) return lookup_error(name, answer.error().message(), ErrorKind::failed);
  return answer;
}

std::string read_name(DnsReader& reader) {
  return fmt::format("{}", fmt::join(reader.labels(), "."));
}

void add_record(DnsReader& reader, uint16_t type, size_t size, DnsAnswer& answer) {
  if ((type == ns_t_a && size == 4) || (type == ns_t_aaaa && size == 16)) {
    char text[INET6_ADDRSTRLEN] = "";
    inet_ntop(type == ns_t_a ? AF_INET : AF_INET6, reader.bytes(size).data(), text, sizeof text);
    answer.addresses.emplace_back(text);
  } else if (type == ns_t_srv) {
    SrvRecord& record = answer.srv.emplace_back();
    record.priority = reader.u16();
    record.weight = reader.u16();
    record.port = reader.u16();
    record.target = read_name(reader);
  } else if (type == ns_t_mx) {
    MxRecord& record = answer.mx.emplace_back();
    record.preference = reader.u16();
    record.host = read_name(reader);
  } else if (type == ns_t_ns || type == ns_t_ptr) {
    (type == ns_t_ns ? answer.ns : answer.names).push_back(read_name(reader));
  }
}

// Returns an address in its binary form, however it is written, or an empty text if it is invalid.
std::string binary_address(std::string_view text) {
  const std::string address(text);
  std::string bytes(sizeof(in6_addr), '\0');
  if (inet_pton(AF_INET6, address.c_str(), bytes.data()) == 1) return bytes;
  bytes.resize(sizeof(in_addr));
  return inet_pton(AF_INET, address.c_str(), bytes.data()) == 1 ? bytes : std::string();
}

// The name under which the DNS knows the names of an address (RFC 1035, 3.5; RFC 3596, 2.5).
std::string reverse_name(std::string_view address) {
  std::string name;
  const bool is_v4 = address.size() == sizeof(in_addr);
  for (const char c : std::views::reverse(address)) {
    const auto byte = static_cast<unsigned char>(c);
    name += is_v4 ? fmt::format("{}.", byte) : fmt::format("{:x}.{:x}.", byte & 15, byte >> 4);
  }
  return name + (is_v4 ? "in-addr.arpa" : "ip6.arpa");
}

std::string with_final_dot(std::string_view name) {
  return std::string(name) + (name.contains('.') && !name.ends_with('.') ? "." : "");
}

Result<std::vector<std::string>> resolve_address(const std::string& address) {
  const std::string binary = binary_address(address);
  if (binary.empty()) return fail(fmt::format("lookup {}: unrecognized address", address));
  std::vector<std::string> names =
      names_in_hosts(read_file("/etc/hosts").value_or(std::string()), address);
  if (!names.empty()) return names;
  TRY(const DnsAnswer answer, query(reverse_name(binary), ns_t_ptr));
  for (const std::string& name : answer.names) names.push_back(with_final_dot(name));
  return names;
}

}  // namespace

std::vector<std::string> names_in_hosts(std::string_view hosts, std::string_view address) {
  std::vector<std::string> names;
  const std::string wanted = binary_address(address);
  for (const std::string_view line : split(hosts, '\n')) {
    std::istringstream words{std::string(line.substr(0, line.find('#')))};
    std::string word;
    if (!(words >> word) || binary_address(word) != wanted) continue;
    while (words >> word) names.push_back(with_final_dot(word));
  }
  return names;
}

Result<DnsAnswer> parse_dns_reply(std::string_view reply) {
  DnsReader reader(reply);
  reader.bytes(4);  // Skip the id and flags, which the resolver has checked.
  const uint16_t questions = reader.u16();
  const uint16_t answers = reader.u16();
  reader.bytes(4);
  for (unsigned i = 0; i < questions && !reader.is_broken(); ++i) {
    reader.labels();
    reader.bytes(4);
  }
  DnsAnswer answer;
  for (unsigned i = 0; i < answers && !reader.is_broken(); ++i) {
    reader.labels();
    const uint16_t type = reader.u16();
    reader.bytes(6);  // Skip the class and time to live.
    const uint16_t size = reader.u16();
    const size_t begin = reader.at();
    if (reader.bytes(size).size() != size) break;
    reader.jump(begin);
    add_record(reader, type, size, answer);
    reader.jump(begin + size);
  }
  if (reader.is_broken()) return fail("cannot unmarshal DNS message");
  std::ranges::sort(answer.srv, [](const SrvRecord& a, const SrvRecord& b) {
    return std::pair(a.priority, b.weight) < std::pair(b.priority, a.weight);
  });
  std::ranges::sort(answer.mx, {}, &MxRecord::preference);
  return answer;
}

std::string name_server() {
  std::ifstream file("/etc/resolv.conf");
  std::string line;
  while (std::getline(file, line)) {
    std::string_view rest = trim(line);
    if (!rest.starts_with("nameserver")) continue;
    rest = trim(rest.substr(10));
    if (rest.empty()) continue;
    return rest.contains(':') ? fmt::format("[{}]:{}", rest, NS_DEFAULTPORT)
                              : fmt::format("{}:{}", rest, NS_DEFAULTPORT);
  }
  return fmt::format("127.0.0.1:{}", NS_DEFAULTPORT);
}

Task<Result<std::vector<std::string>>> lookup_host(AnyExecutor blocking, std::string host,
                                                   AddressFamily family) {
  if (auto address = literal_address(host, family)) co_return std::vector{*std::move(address)};
  const auto lookup = [host = std::move(host), family] { return resolve_host(host, family); };
  co_return co_await run_blocking(std::move(blocking), lookup);
}

Result<std::vector<std::string>> lookup_host_now(const std::string& host, AddressFamily family) {
  if (auto address = literal_address(host, family)) return std::vector{*std::move(address)};
  return resolve_host(host, family);
}

Task<Result<std::vector<std::string>>> lookup_addresses(AnyExecutor blocking, std::string name,
                                                        AddressFamily family) {
  const auto lookup = [name = std::move(name), family]() -> Result<std::vector<std::string>> {
    std::vector<std::string> addresses;
    std::optional<Error> error;
    for (const int type : {ns_t_a, ns_t_aaaa}) {
      if (family == (type == ns_t_a ? AddressFamily::v6 : AddressFamily::v4)) continue;
      auto answer = query(name, type);
      if (!answer) {
        error = std::move(answer).error();
        continue;
      }
      std::ranges::move(answer->addresses, std::back_inserter(addresses));
    }
    if (addresses.empty() && error) return std::unexpected(*std::move(error));
    return addresses;
  };
  co_return co_await run_blocking(std::move(blocking), lookup);
}

Task<Result<std::vector<std::string>>> lookup_names(AnyExecutor blocking, std::string address) {
  const auto lookup = [address = std::move(address)] { return resolve_address(address); };
  co_return co_await run_blocking(std::move(blocking), lookup);
}

Task<Result<std::vector<SrvRecord>>> lookup_srv(AnyExecutor blocking, std::string name) {
  const auto lookup = [name = std::move(name)]() -> Result<std::vector<SrvRecord>> {
    TRY(auto answer, query(name, ns_t_srv));
    return std::move(answer.srv);
  };
  co_return co_await run_blocking(std::move(blocking), lookup);
}

Task<Result<std::vector<SrvRecord>>> search_srv(AnyExecutor blocking, std::string name) {
  const auto lookup = [name = std::move(name)]() -> Result<std::vector<SrvRecord>> {
    TRY(auto answer, query(name, ns_t_srv, Completion::search_list));
    return std::move(answer.srv);
  };
  co_return co_await run_blocking(std::move(blocking), lookup);
}

Task<std::string> lookup_own_name(AnyExecutor blocking) {
  char text[HOST_NAME_MAX + 1] = "";
  if (::gethostname(text, sizeof text - 1) != 0) co_return "localhost";
  const std::string short_name = text;
  const auto addresses = co_await lookup_host(blocking, short_name);
  if (!addresses) co_return short_name;
  for (const std::string& address : *addresses) {
    const auto names = co_await lookup_names(blocking, address);
    if (names && !names->empty()) co_return names->front();
  }
  co_return short_name;
}

Task<Result<std::vector<MxRecord>>> lookup_mx(AnyExecutor blocking, std::string name) {
  const auto lookup = [name = std::move(name)]() -> Result<std::vector<MxRecord>> {
    TRY(auto answer, query(name, ns_t_mx));
    return std::move(answer.mx);
  };
  co_return co_await run_blocking(std::move(blocking), lookup);
}

Task<Result<std::vector<std::string>>> lookup_ns(AnyExecutor blocking, std::string name) {
  const auto lookup = [name = std::move(name)]() -> Result<std::vector<std::string>> {
    TRY(auto answer, query(name, ns_t_ns));
    return std::move(answer.ns);
  };
  co_return co_await run_blocking(std::move(blocking), lookup);
}

}  // namespace alloy::net

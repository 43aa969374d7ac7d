// Name lookups that don't block a pool thread, with error texts like Go's ("lookup x: no such
// host").
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/task.h"

namespace alloy::net {

enum class AddressFamily : unsigned char { any, v4, v6 };

struct SrvRecord {
  std::string target;  // The host name, without the final dot.
  uint16_t port = 0;
  uint16_t priority = 0;
  uint16_t weight = 0;
  bool operator==(const SrvRecord&) const = default;
};

struct MxRecord {
  std::string host;
  uint16_t preference = 0;
  bool operator==(const MxRecord&) const = default;
};

// Returns the first name server of the system, such as "10.0.0.2:53". Go includes it in errors.
std::string name_server();

// The addresses of a host (through /etc/hosts and the resolver), as text, in the system's order.
// `blocking` is where the waiting happens (Executor::blocking()). Kind not_found: no such host.
Task<Result<std::vector<std::string>>> lookup_host(AnyExecutor blocking, std::string host,
                                                   AddressFamily family = AddressFamily::any);
// Like lookup_host(), but blocks the calling thread.
Result<std::vector<std::string>> lookup_host_now(const std::string& host, AddressFamily family);
// These functions only query the DNS, without a search list. A name without such records gives an
// empty answer; a name that doesn't exist fails with ErrorKind::not_found.
Task<Result<std::vector<std::string>>> lookup_addresses(AnyExecutor blocking, std::string name,
                                                        AddressFamily family);
// Returns the names of an address like Go's net.LookupAddr(): from /etc/hosts or, if it has none,
// from the DNS. A name that contains a dot also ends with one.
Task<Result<std::vector<std::string>>> lookup_names(AnyExecutor blocking, std::string address);
Task<Result<std::vector<SrvRecord>>> lookup_srv(AnyExecutor blocking, std::string name);
// Like lookup_srv(), but completes the name with the search list of resolv.conf.
Task<Result<std::vector<SrvRecord>>> search_srv(AnyExecutor blocking, std::string name);
// Returns this machine's name by a reverse lookup of its addresses, or else its host name.
Task<std::string> lookup_own_name(AnyExecutor blocking);
Task<Result<std::vector<MxRecord>>> lookup_mx(AnyExecutor blocking, std::string name);
Task<Result<std::vector<std::string>>> lookup_ns(AnyExecutor blocking, std::string name);

// The parsed answer section of a DNS reply. The parser is public, so that it can be tested with
// malformed input.
struct DnsAnswer {
  std::vector<std::string> addresses;
  std::vector<SrvRecord> srv;
  std::vector<MxRecord> mx;
  std::vector<std::string> ns;
  std::vector<std::string> names;  // The names of an address.
};
Result<DnsAnswer> parse_dns_reply(std::string_view reply);
// Returns the names of an address in a hosts file.
std::vector<std::string> names_in_hosts(std::string_view hosts, std::string_view address);

}  // namespace alloy::net

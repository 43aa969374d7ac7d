// Says whose data a backlog is, and which output goes on with it after a change of the
// configuration. The identity is stored as the name of the output's reader, so the same rules hold
// at a reload and at a start.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::outgoing {

// Names that select the recipient in addition to its tenant and account; see owners.h.
using Owners = std::set<std::string>;

// The routes from a queue to a destination; see ways.h. They are never stored.
struct Way {
  std::vector<uint64_t> routes;
  bool is_alternative = false;  // Another destination of its group can substitute for it.

  auto operator<=>(const Way&) const = default;
};

// A backend, as far as the configuration tells it from others. It contains no secret.
struct DestinationIdentity {
  std::string name;     // The name of the endpoint or exporter; it may be empty.
  std::string address;  // The URL without credentials and query, or empty if it is unknown.
  std::string tenant;
  std::string account;
  std::string secret;  // A short digest of the other credentials, headers and parameters.
  Owners owners = {};
  Way way = {};

  // Adds a URL with its credentials and parameters. Some backends have several URLs.
  void add_url(std::string_view url);
  // Takes a header or a parameter. Its name tells whether it chooses a tenant.
  void add_header(std::string_view header, std::string_view value);
  void add_tenant(std::string_view text);
  void add_account(std::string_view user);
  void add_secret(std::string_view text);

  auto operator<=>(const DestinationIdentity&) const = default;
};

// The destinations that an output leads to: one, unless processors are in between.
using OutputIdentity = std::vector<DestinationIdentity>;

// Returns the name of the reader for each output. Equal outputs get different names.
std::vector<std::string> reader_keys_of(std::span<const OutputIdentity> outputs);
// Returns a human-readable description of a reader's destinations.
std::string describe_reader(std::string_view key);

// Releases up to format 3 named the reader of an endpoint like this. `copy` counts the earlier
// endpoints with the same name and URL.
std::string released_reader_key(std::string_view name, std::string_view url, size_t copy);
// Releases up to format 3 gave this name to the only reader of an exporter.
inline constexpr const char* released_exporter_key = "exporter";

struct NextOutput {
  std::string key;
  std::vector<std::string> released_keys;  // Its queue reader's names in earlier releases.
};
enum class Inheritance : unsigned char {
  // The data is in another component's folder, so equal endpoint names prove nothing.
  same_destination,
  // The backlog survives a new URL or secret, but never a change of tenant or account.
  same_owner,
  // The user has said where the data is to go.
  by_command,
};
// Returns for each former reader the indices of the outputs that inherit its backlog. The position
// in the list is ignored, and so are ambiguous matches.
std::vector<std::vector<size_t>> find_heirs(std::span<const std::string> former_keys,
                                            std::span<const NextOutput> next, Inheritance rule);

}  // namespace alloy::outgoing

#include "components/shared/outgoing/storage/label_shift.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <xxhash.h>

#include "components/shared/outgoing/storage/served_by.h"

namespace alloy::outgoing {
namespace {

uint64_t digest_of(const DestinationIdentity& destination) {
  const std::string login = login_of(destination);
  return XXH3_64bits(login.data(), login.size());
}

auto feeds_of(const LoginFeeds& table, uint64_t login) {
  return std::ranges::subrange(table.lower_bound({login, 0}),
                               table.upper_bound({login, UINT64_MAX})) |
         std::views::values;
}

// The logins of one feed that a load has dropped and introduced.
struct Exchange {
  std::set<uint64_t> dropped;
  std::set<uint64_t> introduced;
};

// Logins that stay in use are left out: they identify their pipelines by themselves.
std::map<uint64_t, Exchange> find_exchanges(const LoginFeeds& before,
                                            std::span<const FedWriter> writers) {
  std::map<uint64_t, Exchange> exchanges;
  std::set<uint64_t> in_use;
  for (const FedWriter& writer : writers) {
    for (const DestinationIdentity& each : writer.present) {
      const uint64_t login = *in_use.insert(digest_of(each)).first;
      if (writer.feed != 0 && feeds_of(before, login).empty())
        exchanges[writer.feed].introduced.insert(login);
    }
  }
  for (const auto& [login, feed] : before)
    if (!in_use.contains(login)) exchanges[feed].dropped.insert(login);
  return exchanges;
}

}  // namespace

std::string login_of(const DestinationIdentity& destination) {
  const std::string& secret = destination.secret;
  return destination.address + '\n' +
         (destination.account.empty() ? secret.substr(0, secret.find(token_file_mark))
                                      : destination.account);
}

LoginFeeds login_feeds_of(std::span<const FedWriter> writers) {
  LoginFeeds table;
  for (const FedWriter& writer : writers)
    for (const DestinationIdentity& each : writer.present)
      if (writer.feed != 0) table.emplace(digest_of(each), writer.feed);
  return table;
}

// An edit also changes a writer's feed. It is only a shift if the former feed has gone to other
// writers as a whole, or the present one has come from others as a whole.
std::set<std::string> find_shifted_logins(const LoginFeeds& before,
                                          std::span<const FedWriter> writers) {
  std::map<uint64_t, Exchange> exchanges = find_exchanges(before, writers);
  const auto has_left = [&](uint64_t feed) {
    const Exchange& exchange = exchanges[feed];
    return !exchange.dropped.empty() && exchange.introduced.size() >= exchange.dropped.size();
  };
  const auto has_come = [&](uint64_t feed) {
    const Exchange& exchange = exchanges[feed];
    return !exchange.introduced.empty() && exchange.dropped.size() >= exchange.introduced.size();
  };
  std::set<std::string> shifted;
  for (const FedWriter& writer : writers) {
    for (const DestinationIdentity& former : writer.former) {
      const uint64_t login = digest_of(former);
      const auto feeds = feeds_of(before, login);
      const bool is_dropped = !feeds.empty() && exchanges[feeds.front()].dropped.contains(login);
      if (!is_dropped || writer.feed == 0 || before.contains({login, writer.feed})) continue;
      if (std::ranges::all_of(feeds, has_left) || has_come(writer.feed))
        shifted.insert(login_of(former));
    }
  }
  return shifted;
}

}  // namespace alloy::outgoing

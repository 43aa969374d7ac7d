#include "cluster/configuration_notice.h"

#include "cluster/gossip/msgpack.h"
#include "cluster/limits.h"

namespace alloy::cluster {
namespace {

// The time that a new configuration may take to reach all nodes.
constexpr Duration rollout_max = 2min;
// After this long without differing configurations, the nodes are assumed to have agreed meanwhile.
constexpr Duration forgotten_after = 5min;
constexpr Duration warning_interval = 10min;
constexpr size_t hash_bytes_max = 128;
// In a large cluster, each of the other nodes sends its hash only rarely.
constexpr Duration notice_age_max = 30min;

}  // namespace

std::string encode(const ConfigurationNotice& notice) {
  std::string out;
  MsgpackWriter writer(out);
  writer.map(2);
  writer.raw("Hash");
  writer.raw(notice.hash);
  writer.raw("Node");
  writer.raw(notice.node);
  return out;
}

Result<ConfigurationNotice> decode_configuration_notice(std::string_view body) {
  MsgpackReader reader(body);
  ConfigurationNotice out;
  const auto header = reader.map_or_array();
  if (!header.is_map) reader.reject();
  for (size_t i = 0; i < header.count && reader.ok(); ++i) {
    const std::string name = reader.raw();
    if (name == "Hash")
      out.hash = reader.raw();
    else if (name == "Node")
      out.node = reader.raw();
    else
      reader.skip();
  }
  if (!reader.ok() || out.node.size() > name_bytes_max || out.hash.size() > hash_bytes_max)
    return fail("malformed configuration notice", ErrorKind::invalid);
  return out;
}

void ConfigurationComparison::set_own(std::string hash) {
  if (hash == own_) return;
  own_ = std::move(hash);
  differs_since_ = warned_ = std::nullopt;
}

bool ConfigurationComparison::is_lasting_difference(const ConfigurationNotice& notice,
                                                    SteadyTime now) {
  if (own_.empty() || notice.hash.empty() || notice.hash == own_) return false;
  if (!differs_since_ || now - last_different_ > forgotten_after) differs_since_ = now;
  last_different_ = now;
  if (now - *differs_since_ < rollout_max) return false;
  if (warned_ && now - *warned_ < warning_interval) return false;
  warned_ = now;
  return true;
}

void OtherConfigurations::note(const ConfigurationNotice& notice, std::string_view own_hash,
                               SteadyTime now) {
  // Nodes that are replaced come back under new names.
  if (told_.size() >= members_max)
    std::erase_if(told_,
                  [&](const auto& told) { return now - told.second.when >= notice_age_max; });
  if (notice.hash == own_hash)
    told_.erase(notice.node);
  else if (told_.size() < members_max || told_.contains(notice.node))
    told_.insert_or_assign(notice.node, Told{.hash = notice.hash, .when = now});
}

void OtherConfigurations::adopt(std::string_view hash) {
  std::erase_if(told_, [&](const auto& told) { return told.second.hash == hash; });
}

std::set<std::string, std::less<>> OtherConfigurations::nodes(SteadyTime now) const {
  std::set<std::string, std::less<>> names;
  for (const auto& [name, told] : told_)
    if (now - told.when < notice_age_max) names.insert(name);
  return names;
}

}  // namespace alloy::cluster

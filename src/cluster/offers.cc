#include "cluster/offers.h"

#include <algorithm>

#include "base/protobuf.h"

namespace alloy::cluster {
namespace {

constexpr size_t offer_notice_bytes_max = 1 << 20;
enum OfferNoticeField : uint8_t {
  sender_field = 1,
  process_field,
  singleton_group_field,
  components_field,
};

// During a rollout, a singleton may be in different groups. Only the largest of them runs.
bool supersedes(const SingletonGroup& other, const SingletonGroup& own) {
  const bool is_preferred = other.size() == own.size() ? other < own : other.size() > own.size();
  return is_preferred && std::ranges::any_of(own, [&](uint64_t key) {
           return std::ranges::binary_search(other, key);
         });
}

std::vector<std::string> nodes_in_order(const Ring& ring, uint64_t key) {
  return ring.owners(key, ring.names().size()).value();
}

// Each entry is a key followed by a length-prefixed description.
std::string encode_components(const ComponentOffers& components) {
  std::string out;
  for (const auto& [key, description] : components) {
    protobuf::append_varint(out, key);
    protobuf::append_varint(out, description.size());
    out += description;
  }
  return out;
}

std::optional<ComponentOffers> decode_components(std::string_view bytes) {
  ComponentOffers components;
  ProtobufReader in(bytes);
  while (!in.at_end()) {
    const uint64_t key = in.varint();
    components[key] = in.take(in.varint());
  }
  if (in.is_broken()) return std::nullopt;
  return components;
}

}  // namespace

const ComponentOffers* Offers::components_of(const std::string& node) const {
  const auto offer = of_others.find(node);
  return offer != of_others.end() ? offer->second.components.get() : nullptr;
}

bool Offers::may_be_renamed(uint64_t component, const ComponentOffers& theirs) const {
  const auto ours = own.find(component);
  return ours != own.end() && std::ranges::any_of(theirs, [&](const auto& other) {
           return other.second == ours->second && !own.contains(other.first);
         });
}

std::string Offers::claimant(const Ring& ring) const {
  const std::vector<std::string> names = nodes_in_order(ring, string_key("singletons"));
  for (const std::string& name : names) {
    const auto offer = of_others.find(name);
    if (offer == of_others.end() || offer->second.groups != nullptr) break;
    const Claim claim = offer->second.claim;
    if (claim == Claim::if_first_with_singletons || (claim != Claim::none && name == names.front()))
      return name;
  }
  return "";
}

bool Offers::is_runner(const std::string& self, const SingletonGroup& group,
                       const Ring& ring) const {
  if (ring.names().empty()) return true;
  if (!claimant(ring).empty()) return false;
  std::set<const SingletonGroups*> compared;
  std::string runner;
  for (const std::string& name : nodes_in_order(ring, group.front())) {
    const auto offer = of_others.find(name);
    if (offer != of_others.end()) {
      const SingletonGroups* const groups = offer->second.groups.get();
      if (groups == nullptr) continue;
      if (compared.insert(groups).second &&
          std::ranges::any_of(*groups, [&](const auto& other) { return supersedes(other, group); }))
        return false;
      if (!groups->contains(group)) continue;
    }
    if (runner.empty()) runner = name;
  }
  return runner == self;
}

std::string OfferNotice::encode() const {
  ProtobufWriter out;
  out.text(sender_field, node);
  out.fixed64(process_field, process);
  for (const SingletonGroup& group : groups) out.packed(singleton_group_field, group);
  if (!components) return out.bytes();
  ProtobufWriter whole = out;
  whole.text(components_field, encode_components(*components));
  return (whole.bytes().size() <= offer_notice_bytes_max ? whole : out).bytes();
}

Result<OfferNotice> OfferNotice::decode(std::string_view message) {
  if (message.size() > offer_notice_bytes_max)
    return fail("the list of offers is too long", ErrorKind::invalid);
  OfferNotice notice;
  ProtobufReader in(message);
  while (!in.is_broken() && in.next()) {
    if (in.field() == sender_field) notice.node = in.bytes();
    if (in.field() == process_field) notice.process = in.number();
    if (in.field() == components_field) {
      notice.components = decode_components(in.bytes());
      if (!notice.components) in.fail();
    }
    if (in.field() != singleton_group_field) continue;
    SingletonGroup group;
    ProtobufReader keys(in.bytes());
    while (!keys.at_end()) group.push_back(keys.varint());
    if (keys.is_broken() || group.empty() || !std::ranges::is_sorted(group)) in.fail();
    notice.groups.insert(std::move(group));
  }
  if (in.is_broken()) return fail("the list of offers is malformed", ErrorKind::invalid);
  return notice;
}

}  // namespace alloy::cluster

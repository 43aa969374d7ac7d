#include "components/shared/outgoing/storage/withholding.h"

#include <utility>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "queue/record.h"
#include "signals/otlp/batch.h"

namespace alloy::outgoing {
namespace {

constinit thread_local const Withholding* innermost = nullptr;

}  // namespace

uint64_t number_of(const DestinationIdentity& destination) {
  const auto& [name, address, tenant, account, secret, owners, way] = destination;
  // The password is ignored if an account is known. A token from a file is ignored, as it gets
  // renewed.
  std::string login = account.empty() ? secret.substr(0, secret.find(token_file_mark)) : "";
  for (const std::string& owner : owners) login += '\t' + owner;
  return queue::checksum(
      fmt::format("{}\n{}\n{}\n{}", address.empty() ? name : address, tenant, account, login));
}

bool is_copy_for(const std::vector<uint64_t>& withheld, uint64_t destination) {
  return contains(withheld, destination) && contains(withheld, copy_mark_of(destination));
}

Withholding::Withholding(std::vector<uint64_t> destinations)
    : destinations_(std::move(destinations)), outer_(std::exchange(innermost, this)) {}

Withholding::~Withholding() { innermost = outer_; }

bool Withholding::is_active() { return innermost != nullptr && !innermost->destinations_.empty(); }

bool Withholding::excludes(const DestinationIdentity& destination) {
  return is_active() && contains(innermost->destinations_, number_of(destination));
}

bool Withholding::is_copy_for(uint64_t destination) {
  return is_active() && outgoing::is_copy_for(innermost->destinations_, destination);
}

std::shared_ptr<const otlp::ClientContext> Withholding::client() {
  if (!is_active()) return nullptr;
  auto client = std::make_shared<otlp::ClientContext>();
  client->withheld_from = innermost->destinations_;
  return client;
}

}  // namespace alloy::outgoing

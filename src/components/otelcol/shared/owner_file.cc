#include "components/otelcol/shared/owner_file.h"

#include "base/file.h"
#include "base/text.h"
#include "components/shared/outgoing/storage/served_by.h"

namespace alloy::otelcol {

OwnerFile::OwnerFile(Place place, std::shared_ptr<Event> changed)
    : place_(std::move(place)), changed_(std::move(changed)), first_value_(content()) {}

Result<std::string> OwnerFile::content() const {
  constexpr size_t value_bytes_max = 64 << 10;
  TRY(const std::string text, read_file(place_.path, value_bytes_max));
  if (trim(text).empty() && place_.if_empty == IfEmpty::wait)
    return fail(quote(place_.path) + " is empty");
  return std::string(trim(text));
}

// Returns the tenant and the account. Both are empty for a token.
std::pair<std::string, std::string> OwnerFile::owner_in(std::string_view value) const {
  outgoing::DestinationIdentity named;
  place_.header.empty() ? named.add_account(value) : named.add_header(place_.header, value);
  return {named.tenant, named.account};
}

// A missing or empty file may be in the middle of a rewrite, so that is no change of owner.
bool OwnerFile::names_other_owner(const Result<std::string>& value) const {
  if (!value || value->empty()) return false;
  return owner_in(*value) != owner_in(named_value());
}

std::string OwnerFile::named_value() const {
  const bool is_named =
      first_value_ && (!first_value_->empty() || place_.if_empty == IfEmpty::send_for_default);
  if (is_named) return *first_value_;
  const std::string to_come = first_value_ ? outgoing::owner_to_come_in_empty(place_.path)
                                           : outgoing::owner_to_come_in(place_.path);
  return owner_in(to_come) != owner_in("") ? to_come : "";
}

void OwnerFile::identify(outgoing::DestinationIdentity& destination) const {
  const std::string value = named_value();
  if (place_.header.empty()) return destination.add_account(value);
  const auto [tenant, account] = owner_in(value.empty() ? "any" : value);
  if (!tenant.empty()) return destination.add_header(place_.header, value);
  destination.add_account(account);
  // A token is renewed without a new handler, so only the path of its file tells whose it is.
  destination.add_header(place_.header, place_.path);
  outgoing::add_token_file(destination, place_.path);
}

Result<std::string> OwnerFile::read() const {
  Result<std::string> value = content();
  if (names_other_owner(value)) {
    changed_->notify();
    return fail(quote(place_.path) + " has just named another tenant or account");
  }
  const bool has_owner = owner_in(named_value()) != owner_in("");
  return has_owner && value.value_or("").empty() ? first_value_ : value;
}

}  // namespace alloy::otelcol

// Lets authenticators take a tenant or an account from a file that changes while the program runs.
//
// A backlog belongs to the owner that its auth handler has named. So each handler sends for only
// one owner. A new owner gets a new handler, which exporters treat like a reload.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "component/component.h"
#include "components/otelcol/shared/auth.h"

namespace alloy::otelcol {

class OwnerFile {
 public:
  // Says what happens to requests if the file has never had any content.
  enum class IfEmpty : unsigned char { wait, send_without_owner, send_for_default };
  struct Place {
    std::string path;
    // The header whose value is in the file. If empty, the file names an account.
    std::string header = {};
    IfEmpty if_empty = IfEmpty::send_without_owner;
  };
  OwnerFile(Place place, std::shared_ptr<Event> changed);

  void identify(outgoing::DestinationIdentity& destination) const;
  // Returns the file's current value. Fails if it names another tenant or account than at first.
  Result<std::string> read() const;
  bool has_other_owner() const { return names_other_owner(content()); }

 private:
  Result<std::string> content() const;
  std::string named_value() const;
  std::pair<std::string, std::string> owner_in(std::string_view value) const;
  bool names_other_owner(const Result<std::string>& value) const;

  Place place_;
  std::shared_ptr<Event> changed_;
  Result<std::string> first_value_;
};

template <class Arguments>
class AuthComponent : public ComponentWith<Arguments, AuthExports> {
 public:
  using ComponentWith<Arguments, AuthExports>::ComponentWith;

  Result<> update(Arguments arguments) final {
    TRY(AuthHandlerPointer handler, renew_handler(arguments));
    accept_clients(arguments);
    arguments_ = std::move(arguments);
    this->set_exports({.handler = std::move(handler)});
    changed_->notify();
    return {};
  }

  Task<> run(StopToken stop) final {
    constexpr Duration look_interval = 1s;
    while (!stop.stop_requested()) {
      co_await changed_->wait(stop, files_.empty() ? Duration::max() : look_interval);
      if (std::ranges::none_of(files_, &OwnerFile::has_other_owner)) continue;
      if (Result<AuthHandlerPointer> renewed = renew_handler(arguments_)) {
        this->set_exports({.handler = *std::move(renewed)});
      } else {
        this->logger().error("can't follow the change of a file, so nothing is sent",
                             {{"err", renewed.error()}});
      }
    }
  }

 protected:
  virtual Result<AuthHandlerPointer> make_handler(const Arguments& arguments) = 0;
  // Only new arguments set the accepted clients. A changed file must not restore revoked users.
  virtual void accept_clients(const Arguments&) {}
  // make_handler() calls this for each file that may name the tenant or account.
  OwnerFile watch(OwnerFile::Place place) {
    return files_.emplace_back(std::move(place), changed_);
  }

 private:
  Result<AuthHandlerPointer> renew_handler(const Arguments& arguments) {
    std::vector<OwnerFile> former = std::exchange(files_, {});
    Result<AuthHandlerPointer> handler = make_handler(arguments);
    if (!handler) files_ = std::move(former);
    return handler;
  }

  const std::shared_ptr<Event> changed_ = std::make_shared<Event>();
  Arguments arguments_;
  std::vector<OwnerFile> files_;
};

}  // namespace alloy::otelcol

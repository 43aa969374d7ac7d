#include "components/otelcol/auth/google/handler.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/mutex.h"

namespace alloy::otelcol::auth_google {
namespace {

using cloud_tokens::GoogleProjects;
using cloud_tokens::TokenSource;

class Handler final : public AuthHandler {
 public:
  Handler(std::shared_ptr<clouds::CloudContext> cloud_context, const HandlerOptions& options)
      : cloud_context_(std::move(cloud_context)),
        tokens_(options.audience.empty()
                    ? cloud_tokens::google_tokens(cloud_context_, "",
                                                  fmt::format("{}", fmt::join(options.scopes, " ")))
                    : cloud_tokens::google_identity_tokens(cloud_context_, options.audience)),
        named_project_(options.projects.project),
        projects_(options.projects) {}

  bool serves_clients() const override { return true; }
  bool needs_transport_security() const override { return true; }
  void identify(outgoing::DestinationIdentity& destination) const override {
    destination.add_account(named_project_);
  }

  Task<Result<>> authorize(net::Headers& headers, OutgoingRequest, StopToken stop) override {
    CO_TRY(const GoogleProjects projects, co_await find_projects(stop));
    CO_TRY(auto token, co_await TokenSource::get(tokens_, std::move(stop)));
    headers.set("Authorization", std::move(token.authorization));
    headers.set("X-Goog-Project-ID", projects.project);
    if (!projects.quota_project.empty()) {
      headers.set("X-Goog-User-Project", projects.quota_project);
    }
    co_return Result<>();
  }

 private:
  // Looks up, only once, the Google Cloud projects that the user hasn't configured.
  Task<Result<GoogleProjects>> find_projects(StopToken stop) {
    {
      const MutexLock lock(mutex_);
      if (knows_projects_) co_return projects_;
    }
    auto found = co_await cloud_tokens::find_google_projects(cloud_context_, std::move(stop));
    const MutexLock lock(mutex_);
    if (!found && projects_.project.empty()) co_return std::unexpected(std::move(found).error());
    if (found && projects_.project.empty()) projects_.project = found->project;
    if (found && projects_.quota_project.empty()) projects_.quota_project = found->quota_project;
    if (projects_.project.empty()) {
      co_return fail("no project set in config or found with application default credentials");
    }
    knows_projects_ = found.has_value();
    co_return projects_;
  }

  const std::shared_ptr<clouds::CloudContext> cloud_context_;
  const std::shared_ptr<TokenSource> tokens_;
  const std::string named_project_;
  Mutex mutex_;
  GoogleProjects projects_ GUARDED_BY(mutex_);
  bool knows_projects_ GUARDED_BY(mutex_) = false;
};

}  // namespace

AuthHandlerPointer make_handler(std::shared_ptr<clouds::CloudContext> cloud_context,
                                HandlerOptions options) {
  return std::make_shared<Handler>(std::move(cloud_context), options);
}

}  // namespace alloy::otelcol::auth_google

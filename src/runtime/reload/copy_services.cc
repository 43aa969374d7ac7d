#include "runtime/reload/copy_services.h"

#include "services/identity.h"
#include "services/self_metrics.h"
#include "signals/series.h"

namespace alloy::runtime {
namespace {

class ClusterForCopies final : public Cluster {
 public:
  explicit ClusterForCopies(const Cluster& real) : real_(real) {}
  std::shared_ptr<const ClusterView> view() const override { return real_.view(); }
  Subscription subscribe(std::function<void()>) override { return {}; }

 private:
  const Cluster& real_;
};

class HttpForCopies final : public ComponentHttp {
 public:
  explicit HttpForCopies(ComponentHttp& real) : real_(real) {}
  const std::string& memory_address() const override { return real_.memory_address(); }
  std::string listen_address() const override { return real_.listen_address(); }
  std::string path_of(std::string_view id) const override { return real_.path_of(id); }
  Registration serve(std::string, net::Handler) override { return {}; }
  Task<net::ServerResponse> call(net::ServerRequest request) override {
    return real_.call(std::move(request));
  }

 private:
  ComponentHttp& real_;
};

}  // namespace

CopyServices::CopyServices(const Services& of_program, std::string storage_path, StopToken stop)
    : dry_run_(std::move(storage_path)), stop_{std::move(stop)} {
  services_.add(stop_);
  services_.add(dry_run_);
  if (auto* store = of_program.find<SeriesStore>()) services_.add(*store);
  if (auto* identity = of_program.find<Identity>()) services_.add(*identity);
  if (auto* metrics = of_program.find<SelfMetrics>()) services_.add(*metrics);
  if (const auto* cluster = of_program.find<Cluster>())
    services_.add(*(cluster_ = std::make_unique<ClusterForCopies>(*cluster)));
  if (auto* http = of_program.find<ComponentHttp>())
    services_.add(*(http_ = std::make_unique<HttpForCopies>(*http)));
}

}  // namespace alloy::runtime

// A harness for tests of exporters: the component, and an HTTP server only for it.
#pragma once

#include <string>
#include <string_view>

#include "component/testing/component_harness.h"
#include "components/shared/exporter/exporter.h"
#include "signals/series.h"

namespace alloy {

class ExporterHarness final : private ComponentHttp {
 public:
  explicit ExporterHarness(const ComponentType& type) : component_(type) {
    component_.services().add<ComponentHttp>(*this);
    component_.services().add<SeriesStore>(store_);
  }

  Result<> update(std::string_view arguments) { return component_.update(arguments); }

  // Returns "<job> <instance>" of the first target with these arguments, or the error.
  std::string target_of(std::string_view arguments) {
    if (const auto updated = update(arguments); !updated) return updated.error().message();
    const TargetList targets = component_.exports<ExporterExports>()->targets;
    if (targets.size() == 0) return "no target";
    return std::string(targets[0].get("job")) + " " + std::string(targets[0].get("instance"));
  }

  // Scrapes the exporter and returns the response body.
  std::string scrape() {
    struct Scrape {
      static Task<> run(const net::Handler* handler, std::string* body) {
        body->assign((co_await (*handler)(net::ServerRequest())).body);
      }
    };
    std::string body;
    component_.executor().run(Scrape::run(&handler_, &body));
    return body;
  }

 private:
  const std::string& memory_address() const override { return address_; }
  std::string path_of(std::string_view global_id) const override {
    return "/" + std::string(global_id) + "/";
  }
  Registration serve(std::string, net::Handler handler) override {
    handler_ = std::move(handler);
    return {};
  }
  Task<net::ServerResponse> call(net::ServerRequest) override { co_return net::ServerResponse{}; }

  const std::string address_ = "memory:1";
  SeriesStore store_;
  ComponentHarness component_;
  // It is declared last, as it owns the exporter's idle connections, which use the component's
  // executor.
  net::Handler handler_;
};

}  // namespace alloy

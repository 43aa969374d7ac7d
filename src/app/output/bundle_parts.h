// Tells the support bundle where its parts come from, and masks them.
#pragma once

#include <memory>

#include "app/run_options.h"
#include "runtime/controller.h"
#include "services/cluster/cluster_service.h"
#include "services/http/http_service.h"
#include "services/program_metrics.h"

namespace alloy::app {

// The referenced objects outlive the bundle's parts. The controllers may be created later.
struct BundledProgram {
  const RunOptions& options;
  const std::unique_ptr<runtime::Controller>& controller;
  const std::unique_ptr<runtime::Controller>& remote_controller;
  ClusterService& cluster;
  ProgramMetrics& metrics;
  LogSink& log;
};

SupportBundleParts bundle_parts(const BundledProgram& program);

}  // namespace alloy::app

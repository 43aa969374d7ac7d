// Points KUBECONFIG to a test API server while the object lives.
#pragma once

#include <cstdio>
#include <fstream>
#include <string>
#include <unistd.h>

#include "base/testing/test_variable.h"

namespace alloy::kubernetes {

class TestKubeconfig {
 public:
  explicit TestKubeconfig(const std::string& url) {
    std::ofstream(path_) << "current-context: c\ncontexts: [{name: c, context: {cluster: k}}]\n"
                         << "clusters: [{name: k, cluster: {server: '" << url << "'}}]\n";
  }
  ~TestKubeconfig() { std::remove(path_.c_str()); }

 private:
  const std::string path_ = "/tmp/alloy_test." + std::to_string(getpid()) + ".kubeconfig";
  TestVariable variable_{"KUBECONFIG", path_};
};

}  // namespace alloy::kubernetes

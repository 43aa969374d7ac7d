// The input and output of a detector.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "component/component.h"
#include "components/otelcol/processor/resourcedetection/arguments.h"
#include "components/shared/clouds/cloud_context.h"

namespace alloy::otelcol::resourcedetection {

// Lists have `is_list`, even with one value.
struct Fact {
  std::vector<std::string> values;
  bool is_list = false;
  bool is_number = false;
};
using Facts = std::map<std::string, Fact>;

// Collects the enabled attributes that a detector finds. If a name has several values, the first
// one stays.
class Findings {
 public:
  template <const auto& attributes>
  explicit Findings(const Toggles<attributes>& wanted)
      : wants_([wanted](std::string_view name) { return wanted.adds(name); }) {}

  bool wants(std::string_view name) const { return wants_(name); }
  void add(std::string name, std::string_view value) {
    if (!value.empty() && wants(name)) add_label(std::move(name), value);
  }
  void add_number(std::string name, std::string_view value) {
    if (value.empty() || !wants(name)) return;
    facts_.try_emplace(std::move(name), Fact{.values = {std::string(value)}, .is_number = true});
  }
  void add_list(std::string name, std::vector<std::string> values) {
    if (!values.empty() && wants(name))
      facts_.try_emplace(std::move(name), Fact{.values = std::move(values), .is_list = true});
  }
  // Adds an attribute that no block can switch off, such as a machine's tag.
  void add_label(std::string name, std::string_view value) {
    facts_.try_emplace(std::move(name), Fact{.values = {std::string(value)}, .is_list = false});
  }
  Facts facts() { return std::move(facts_); }

 private:
  std::function<bool(std::string_view)> wants_;
  Facts facts_;
};

// Everything that a detector can use. Copies are cheap, and the options outlive the search.
struct Search {
  std::shared_ptr<const Arguments> arguments;
  const Options* options = nullptr;
  std::shared_ptr<clouds::CloudContext> cloud_context;
  StopToken stop;
};

// The result of a detector. An error of the kind not_found means that the platform doesn't exist
// here. The detector isn't repeated then, unless the user requires a result.
using Detect = Task<Result<Facts>> (*)(Search search);

// The timeout for the first response of a metadata service, which is always very close.
inline constexpr Duration metadata_timeout_max = 2s;

// The local detectors, and those that ask a server that the user runs.
Task<Result<Facts>> detect_environment(Search search);
Task<Result<Facts>> detect_system(Search search);
Task<Result<Facts>> detect_heroku(Search search);
Task<Result<Facts>> detect_lambda(Search search);
Task<Result<Facts>> detect_beanstalk(Search search);
Task<Result<Facts>> detect_dynatrace(Search search);
Task<Result<Facts>> detect_consul(Search search);
Task<Result<Facts>> detect_docker(Search search);
Task<Result<Facts>> detect_openshift(Search search);
Task<Result<Facts>> detect_node(Search search);
Task<Result<Facts>> detect_kubeadm(Search search);
// Detectors of clouds that the table of platforms can't describe.
Task<Result<Facts>> detect_ec2(Search search);
Task<Result<Facts>> detect_ecs(Search search);
Task<Result<Facts>> detect_eks(Search search);
Task<Result<Facts>> detect_gcp(Search search);

// Parses a list such as "a=b,c=d%20e", as in OTEL_RESOURCE_ATTRIBUTES.
Result<Facts> parse_attributes(std::string_view text);
// The value of a line "key<separator>value", without quotes.
std::string value_in(std::string_view text, std::string_view key, char separator);
// Returns the first name of the line of a hosts file that has the host, or an empty text.
std::string canonical_name_in(std::string_view hosts, std::string_view host);
// Adds the machine's tags that the expressions select, as attributes named `prefix` plus the tag.
Result<> add_labels(Findings& findings, std::string_view prefix,
                    const std::vector<std::string>& expressions,
                    const std::vector<std::pair<std::string, std::string>>& labels);

}  // namespace alloy::otelcol::resourcedetection

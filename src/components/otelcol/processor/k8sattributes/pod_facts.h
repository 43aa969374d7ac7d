// Makes attributes of a pod, of its containers, and of the labels and annotations of any object.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "components/otelcol/processor/k8sattributes/cluster_objects.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::k8sattributes {

using Facts = std::map<std::string, std::string, std::less<>>;

struct ContainerFacts {
  std::string name;
  std::string id;
  Facts attributes;
  // `of_run` only holds for the container's present run, which began after `restarts` restarts.
  int64_t restarts = 0;
  Facts of_run;
};

struct PodFacts {
  Facts attributes;
  std::vector<ContainerFacts> containers;
  // The following objects' labels and annotations can be extracted too.
  std::string name_space;
  std::string node;
  std::string deployment_uid;
  std::string stateful_set_uid;
  std::string daemon_set_uid;
  std::string job_uid;
};

// What is known of the cluster beside the pod.
struct ClusterContext {
  // The deployment of each replica set and the cron job of each job, by the uid of the latter. The
  // owner is empty if it has none.
  std::map<std::string, OwnerWithId, std::less<>> controllers;
  std::string cluster_uid;
};

// The `extract` and `exclude` blocks, ready for use.
class Extraction {
 public:
  static Result<Extraction> create(const Arguments& arguments);

  bool ignores(const PodObject& pod) const;
  // `identifying` receives all attributes of the pod, including those that aren't wanted.
  PodFacts facts_of(const PodObject& pod, const ClusterContext& around, Facts& identifying) const;
  // Returns the wanted labels and annotations of an object that isn't a pod.
  Facts facts_of(const kubernetes::ObjectType& type, const Workload& object) const;

 private:
  struct Rule {
    ExtractArguments arguments;
    SearchExpression keys;
  };
  static void apply(const std::vector<Rule>& rules, std::string_view kind, std::string_view what,
                    const kubernetes::Texts& texts, Facts& facts);
  ContainerFacts facts_of(const PodObject& pod, const PodContainer& container) const;

  ExtractBlock extract_;
  std::vector<Rule> labels_;
  std::vector<Rule> annotations_;
  std::vector<SearchExpression> excluded_;
};

}  // namespace alloy::otelcol::k8sattributes

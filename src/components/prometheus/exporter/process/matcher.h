// Assigns processes to groups and names the groups.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "components/prometheus/exporter/process/running_process.h"
#include "schema/fields.h"
#include "text/patterns/search_expression.h"

namespace alloy::go_template {
struct Program;
}

namespace alloy::prometheus::exporter_process {

struct MatcherArguments {
  std::string name;
  std::vector<std::string> comm;
  std::vector<std::string> exe;
  std::vector<std::string> cmdline;

  static constexpr auto schema() {
    return fields(
        optional<&MatcherArguments::name>(
            "name", "Template for the name of the group; {{.ExeBase}} by default."),
        optional<&MatcherArguments::comm>("comm", "Names of processes, one of which must match."),
        optional<&MatcherArguments::exe>(
            "exe", "Paths or names of executables, one of which must equal argv[0]."),
        optional<&MatcherArguments::cmdline>(
            "cmdline", "Regular expressions for the command line, all of which must match."));
  }
  bool operator==(const MatcherArguments&) const = default;
};

// One matcher: a process has to satisfy all kinds of rules that are given.
class Matcher {
 public:
  static Result<Matcher> create(MatcherArguments arguments);

  // Returns the name of the process's group, or an empty text if the matcher doesn't match.
  std::string group_of(const ProcessIdentity& process) const;

 private:
  bool matches_exe(const ProcessIdentity& process) const;

  MatcherArguments rules_;
  std::vector<SearchExpression> expressions_;
  std::shared_ptr<const go_template::Program> name_;
};

}  // namespace alloy::prometheus::exporter_process

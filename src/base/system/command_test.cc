#include "base/system/command.h"

#include <doctest/doctest.h>

namespace alloy {

TEST_CASE("a command gives what it prints, with variables of its own") {
  CHECK(run_command({.line = "echo \"$GREETING you\"", .variables = {{"GREETING", "hello"}}}, {})
            .value_or("") == "hello you\n");
  CHECK(run_command({.line = "head -c 100000 /dev/zero"}, {}).value_or("").size() == 100'000);
}

TEST_CASE("a command that fails says why") {
  CHECK(run_command({.line = "echo no >&2; exit 3"}, {}).error().message() == "exit status 3: no");
  CHECK(run_command({.line = "kill -9 $$"}, {}).error().message() == "signal 9");
  CHECK(run_command({.line = "yes", .output_bytes_max = 1000}, {}).error().message() ==
        "it printed too much");
}

TEST_CASE("a command ends with all that it started when it takes too long or is not wanted") {
  const Command command{.line = "sleep 1000 & sleep 1000", .timeout = std::chrono::milliseconds(1)};
  CHECK(run_command(command, {}).error().kind() == ErrorKind::timeout);
  const Command silent{.line = "exec >&- 2>&-; sleep 1000", .timeout = std::chrono::seconds(1)};
  CHECK(run_command(silent, {}).error().kind() == ErrorKind::timeout);
  StopSource stop;
  stop.request_stop();
  CHECK(run_command({.line = "sleep 1000"}, stop.get_token()).error().kind() == ErrorKind::stopped);
}

}  // namespace alloy

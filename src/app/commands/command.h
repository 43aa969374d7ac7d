// A tree of commands and how a command line finds its way through it. Rules, layout and texts are
// those of cobra, which the real program uses.
//
// A command is a value: what it is called, its flags (bound to options that its `run` shares), how
// many arguments it wants, and what it does. See fmt_command.cc for a short example.
#pragma once

#include <functional>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "app/commands/flags.h"
#include "app/output/console.h"
#include "base/error.h"

namespace alloy::app {

struct Command;

// The arguments of `run`.
struct Invocation {
  Console& console;
  std::vector<std::string> arguments;  // Only the positional arguments, not the flags.
  const Command& root;
  const Command& command;  // The invoked command, with its flags parsed.
  std::string path;        // The command's full name, such as "alloy tools".
};

// The number of arguments that a command accepts.
struct ArgumentCount {
  size_t min = 0;
  size_t max = std::numeric_limits<size_t>::max();
};

struct Command {
  std::string use;  // The usage line, name first: "run [flags] PATH".
  std::vector<std::string> aliases;
  std::string summary;      // One line for the list of commands.
  std::string description;  // The command's help text; if it is empty, the summary is shown.
  FlagSet flags;
  ArgumentCount arguments;
  // Gives the exit status; an error is printed as "Error: ..." and exits with 1. Empty: the command
  // only groups others, and prints its help.
  std::function<Result<int>(const Invocation&)> run;
  std::vector<Command> subcommands;
  bool hidden = false;          // A hidden command isn't listed among the commands.
  bool parses_flags = true;     // If false, every argument is passed on unparsed.
  bool usage_on_error = false;  // Prints the usage after an error message.
  std::string version;          // Printed by --version; only set for the root command.
  // Unless it is long-running, a command that uses too much memory exits with
  // `status_without_memory` (command_watchdog.h).
  bool is_long_running = false;
  int status_without_memory = 1;

  std::string_view name() const { return std::string_view(use).substr(0, use.find(' ')); }
  bool is_called(std::string_view word) const;
  const Command* find(std::string_view word) const;
};

// A command and the rest of the command line after its name.
struct FoundCommand {
  const Command* command = nullptr;
  std::vector<std::string> rest;
  std::string path;
};
// Follows the words of `arguments` down the tree. Fails for an unknown command.
Result<FoundCommand> find_command(const Command& root, const std::vector<std::string>& arguments);

// Adds -h to the flags and, for a root with a version, -v.
FlagSet flags_with_help(const Command& command);

// Returns the output of --help, which is also printed after some errors.
std::string help_text(const Command& command, std::string_view path);
std::string usage_text(const Command& command, std::string_view path);

// The commands every program has: help and completion.
void add_built_in_commands(Command& root);

// Runs a command line (without the program's name) and returns the exit status.
int execute(const Command& root, const std::vector<std::string>& arguments, Console& console);

}  // namespace alloy::app

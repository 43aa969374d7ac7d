#include "lsp/program_blocks.h"

#include <algorithm>
#include <array>

namespace alloy::lsp {
namespace {

using Where = ProgramBlock::Where;

constexpr std::array blocks = {
    ProgramBlock{"argument", Where::declare, "name", "Something that the component takes."},
    ProgramBlock{"declare", Where::module, "name",
                 "A component of your own: it takes arguments, contains components, and exports "
                 "values."},
    ProgramBlock{"export", Where::declare, "name", "A value that the component offers."},
    ProgramBlock{"foreach", Where::module, "name",
                 "One copy of a template for each item of a list."},
    ProgramBlock{"http", Where::root, "",
                 "The program's HTTP server: TLS, and who may ask it what."},
    ProgramBlock{"import.file", Where::module, "name",
                 "Brings what a file or folder declares: as `name.component`."},
    ProgramBlock{"import.git", Where::module, "name",
                 "Brings what a file in a Git repository declares: as `name.component`."},
    ProgramBlock{"import.http", Where::module, "name",
                 "Brings what a text from a web server declares: as `name.component`."},
    ProgramBlock{"import.string", Where::module, "name",
                 "Brings what a text declares: as `name.component`."},
    ProgramBlock{"labelstore", Where::root, "", "Accepted for compatibility; it has no settings."},
    ProgramBlock{"livedebugging", Where::root, "", "Whether data may be looked at while it flows."},
    ProgramBlock{"locals", Where::module, "", "Named values of this module: `locals.name`."},
    ProgramBlock{"logging", Where::root, "", "What the program logs, how, and where to."},
    ProgramBlock{"remotecfg", Where::root, "", "Gets further configuration from a server."},
    ProgramBlock{"tracing", Where::root, "", "Where the program sends traces of its own work."},
};

}  // namespace

std::span<const ProgramBlock> program_blocks() { return blocks; }

const ProgramBlock* find_program_block(std::string_view name) {
  const auto found = std::ranges::find(blocks, name, &ProgramBlock::name);
  return found == blocks.end() ? nullptr : &*found;
}

}  // namespace alloy::lsp

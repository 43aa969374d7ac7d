#include "components/shared/outgoing/halving_note.h"

#include <fstream>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include <fmt/format.h>

namespace alloy::outgoing {
namespace {

uint64_t checksum_of_part(const queue::Record& part) {
  const std::string_view pieces[] = {part.payload, part.shared};
  return queue::checksum(pieces);
}

}  // namespace

bool HalvingNote::Entry::is_about(const queue::Record& part) const {
  return checksum == checksum_of_part(part);
}

HalvingNote::HalvingNote(std::string folder, uint64_t id)
    : folder_(std::move(folder)), path_(fmt::format("{}/{:016x}", folder_, id)) {}

void HalvingNote::add(Step step, const queue::Record& part) const {
  ::mkdir(folder_.c_str(), S_IRWXU);
  std::ofstream(path_, std::ios::app)
      << fmt::format("{} {}\n", std::to_underlying(step), checksum_of_part(part));
}

std::vector<HalvingNote::Entry> HalvingNote::read() const {
  std::vector<Entry> entries;
  std::ifstream file(path_);
  char letter = 0;
  for (uint64_t checksum = 0; file >> letter >> checksum;)
    entries.push_back({letter == 'd' ? Step::done : Step::halved, checksum});
  return entries;
}

void HalvingNote::clear() const { ::unlink(path_.c_str()); }

}  // namespace alloy::outgoing

// Runs one fuzz target as an ordinary test: every seed of a folder, then mutations of them from a
// fixed random seed, so that a failure repeats. An input that takes too much memory is a failure.
//
//   fuzz_corpus TARGET FOLDER
//   fuzz_corpus --greedy           shows that the limit of memory works
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "memory_limit.h"
#include "target.h"

namespace {

constexpr int mutations_a_seed = 200;

std::string mutate(std::string input, std::mt19937_64& random) {
  const auto below = [&](size_t limit) { return limit == 0 ? 0 : random() % limit; };
  for (uint64_t edits = 1 + below(4); edits > 0; --edits) {
    const size_t at = below(input.size() + 1);
    switch (below(4)) {
      case 0:
        input.insert(at, 1, static_cast<char>(random()));
        break;
      case 1:
        input.erase(at, 1 + below(8));
        break;
      case 2:
        input.insert(at, input.substr(below(input.size() + 1), below(32)));
        break;
      default:
        if (at < input.size()) input[at] = static_cast<char>(random());
    }
  }
  return input;
}

int take_too_much() {
  MemoryLimit limit;
  limit.begin("greedy\n");
  const std::vector<std::string> parts(256, std::string(1 << 20, 'x'));
  limit.end();
  fmt::print("{} MiB went unnoticed\n", parts.size());
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 2 && argv[1] == std::string_view("--greedy")) return take_too_much();
  const auto targets = fuzz_targets();
  const auto target = std::ranges::find(targets, argc > 1 ? argv[1] : "", &FuzzTarget::name);
  if (argc != 3 || target == targets.end() || !std::filesystem::is_directory(argv[2])) {
    fmt::print(stderr, "usage: fuzz_corpus TARGET FOLDER\n");
    return 2;
  }
  MemoryLimit limit;
  const auto run = [&](const std::string& input) {
    limit.begin(input);
    target->run(reinterpret_cast<const uint8_t*>(input.data()), input.size());
    limit.end();
  };
  std::vector<std::string> seeds = {""};
  for (const auto& entry : std::filesystem::directory_iterator(argv[2])) {
    std::ifstream in(entry.path(), std::ios::binary);
    seeds.emplace_back(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
  }
  std::mt19937_64 random(1);  // NOLINT: repeatable on purpose.
  for (const auto& seed : seeds) {
    run(seed);
    for (int i = 0; i < mutations_a_seed; ++i) run(mutate(seed, random));
  }
  fmt::print("{} seeds, {} inputs\n", seeds.size(), seeds.size() * (mutations_a_seed + 1));
}

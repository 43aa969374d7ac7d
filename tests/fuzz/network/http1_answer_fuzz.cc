// Fuzzes our HTTP/1 client with answers that are cut anywhere.
#include <algorithm>
#include <cstdlib>
#include <string>
#include <string_view>

#include "net/http/client/transport/http1_answer.h"

namespace {

using namespace alloy::net;

class Collector final : public Receiver {
 public:
  bool receive_head_line(std::string_view line) override {
    text.append(line).append("\n");
    return true;
  }
  bool receive_body(std::string_view piece) override {
    text += piece;
    return true;
  }
  std::string text;
};

// All that was received, and how it ended.
std::string receive(std::string_view answer, size_t step) {
  Collector collector;
  Http1Answer reader(collector);
  std::string pending;
  while (!answer.empty() && !reader.is_done()) {
    pending += answer.substr(0, step);
    answer.remove_prefix(std::min(step, answer.size()));
    std::string_view data = pending;
    if (!reader.take(data)) return "invalid";
    pending.erase(0, pending.size() - data.size());
  }
  return collector.text + (reader.is_done() || reader.end() ? "complete" : "broken off");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  if (receive(text, data[0] % 17 + 1) != receive(text, text.size() + 1)) std::abort();
  return 0;
}

// stage.multiline: the lines of a block become one line.
#include <memory>
#include <unordered_map>

#include "components/loki/process/stages/container_stages.h"
#include "components/loki/process/stages/joining_stage.h"
#include "text/patterns/search_expression.h"

namespace alloy::loki::process {
namespace {

// A block that keeps growing slowly is passed on after this time.
constexpr Duration block_age_max = std::chrono::minutes(5);

class MultilineStage final : public JoiningStage {
 public:
  // The first line is kept even after max_lines, because its labels also apply to the lines up to
  // the next first line.
  MultilineStage(const MultilineArguments& arguments, SearchExpression first, StageContext& context)
      : JoiningStage("multiline",
                     {.quiet_max = arguments.max_wait_time,
                      .age_max = std::max(arguments.max_wait_time, block_age_max),
                      .keeps_heads = true},
                     context),
        arguments_(arguments),
        first_(std::move(first)) {}

 private:
  void process(Line& line, Run& run) override {
    const bool is_first = first_.matches(line.text);
    const uint64_t key = line.labels.hash();
    Joiner::Group* block = is_first ? &joiner().open(key) : joiner().find(key);
    // Lines before the first block pass as they are.
    if (block == nullptr) return pass_unmatched(line, run);
    if (is_first || joiner().is_due(*block, run.steady())) release(*block, run);
    if (is_first) set_head(*block, line, run);
    std::string_view text = line.text;
    if (arguments_.trim_newlines) text = text.substr(0, text.find_last_not_of("\r\n") + 1);
    append(
        *block,
        {.text = text, .separator = "\n", .delivery = *run.source_delivery, .origin = run.origin},
        run);
    if (block->parts() == arguments_.max_lines) release(*block, run);
    if (block->parts() == 0 && joiner().is_full(*block)) joiner().close(key);
  }

  const MultilineArguments arguments_;
  const SearchExpression first_;
};

}  // namespace

Result<> MultilineArguments::validate() const {
  if (max_wait_time <= Duration::zero()) return fail("max_wait_time must be greater than 0");
  return {};
}

Result<StagePointer> make_stage(const MultilineArguments& arguments, StageContext& context) {
  if (arguments.firstline.empty()) {
    return fail("multiline stage config must define `firstline` regular expression");
  }
  auto first = SearchExpression::create(arguments.firstline);
  if (!first) {
    return std::unexpected(std::move(first).error().with_context(
        "multiline stage first line regex compilation error"));
  }
  return std::make_unique<MultilineStage>(arguments, *std::move(first), context);
}

}  // namespace alloy::loki::process

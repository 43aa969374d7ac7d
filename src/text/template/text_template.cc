#include "text/template/text_template.h"

#include <algorithm>

#include "text/parsing_cost.h"
#include "text/template/executor.h"

namespace alloy {

Result<TextTemplate> TextTemplate::parse(std::string_view text) {
  TRY(charge_parsing(text));
  TextTemplate made;
  TRY(auto program, go_template::parse(text));
  made.text_ = text;
  made.program_ = std::make_shared<const go_template::Program>(std::move(program));
  return made;
}

Result<> TextTemplate::execute(const go_template::Data& data, std::string& out,
                               go_template::Allowance* allowance, size_t* shared_steps) const {
  return execute(go_template::Value::data(data), out, allowance, shared_steps);
}

Result<> TextTemplate::execute(const go_template::Value& dot, std::string& out,
                               go_template::Allowance* allowance, size_t* shared_steps) const {
  constexpr size_t free_steps = 64;
  if (program_ == nullptr) return {};
  go_template::Executor executor(*program_, out, allowance, shared_steps ? *shared_steps : 0);
  if (!executor.run(dot))
    return fail(executor.error(),
                executor.is_beyond_limits() ? ErrorKind::full : ErrorKind::failed);
  if (shared_steps)
    *shared_steps = std::max(executor.work(), *shared_steps + free_steps) - free_steps;
  return {};
}

}  // namespace alloy

#include "services/graphql/program_query.h"

#include <memory>

#include "services/graphql/introspection.h"
#include "services/http/component_json.h"
#include "text/json/lazy_json.h"

namespace alloy::graphql {
namespace {

ObjectValue show_health(const Health& health) {
  return {
      .type = "Health",
      .field = [health](std::string_view field, const FieldArguments&) -> Result<FieldValue> {
        return text_value(field == "message" ? health.message : format_local_time(health.updated));
      }};
}

// Lists don't contain arguments and exports, because encoding them is expensive. They are only read
// if the query selects them.
class ShownComponent {
 public:
  ShownComponent(const ComponentDirectory& directory, ComponentInfo info)
      : directory_(directory), info_(std::move(info)) {}

  Result<FieldValue> field(std::string_view field, PageMemory& memory) {
    if (field == "id") return text_value(info_.global_id());
    if (field == "name") return text_value(info_.name);
    if (field == "health") return FieldValue{show_health(info_.health)};
    if (!has_details_) {
      has_details_ = true;
      // If the component has been removed meanwhile, the earlier information is used.
      if (auto found = directory_.find_component(info_.global_id())) info_ = *std::move(found);
    }
    LazyJson json = field == "arguments" ? info_.arguments
                    : field == "exports" ? info_.exports
                                         : info_.debug_info;
    // The text is copied when it is quoted, added to the answer and compressed.
    constexpr size_t copies = 4;
    std::string text;
    for (std::string piece; !(piece = json.take_piece()).empty(); text += piece)
      if (!memory.take(copies * piece.size())) return fail(memory.reason(), ErrorKind::full);
    return text == "[]" && field != "arguments" ? FieldValue() : text_value(text);
  }

 private:
  const ComponentDirectory& directory_;
  ComponentInfo info_;
  bool has_details_ = false;
};

ObjectValue show_component(const ComponentDirectory& directory, ComponentInfo info,
                           PageMemory& memory) {
  auto shown = std::make_shared<ShownComponent>(directory, std::move(info));
  return {.type = "Component",
          .field = [shown, &memory](std::string_view field, const FieldArguments&) {
            return shown->field(field, memory);
          }};
}

Result<FieldValue> all_components(const ProgramView& program) {
  std::vector<ObjectValue> all;
  for (const ComponentDirectory* directory : {program.components, program.remote_components}) {
    if (directory == nullptr) continue;
    TRY(std::vector<ComponentInfo> components, directory->list_components(""));
    for (ComponentInfo& info : components)
      all.push_back(show_component(*directory, std::move(info), *program.memory));
  }
  return FieldValue{std::move(all)};
}

Result<FieldValue> one_component(const ProgramView& program, std::string_view id) {
  for (const ComponentDirectory* directory : {program.components, program.remote_components}) {
    if (directory == nullptr) continue;
    if (auto found = directory->find_component(id))
      return FieldValue{show_component(*directory, *std::move(found), *program.memory)};
  }
  return fail("component not found", ErrorKind::not_found);
}

FieldValue build_field(const ProgramView& program, std::string_view field) {
  const BuildDetails& build = program.build;
  if (field == "isReady") return boolean_value(program.is_ready);
  return text_value(field == "branch"      ? build.branch
                    : field == "buildDate" ? build.date
                    : field == "buildUser" ? build.user
                    : field == "revision"  ? build.revision
                                           : build.version);
}

}  // namespace

ObjectValue program_query(const ProgramView& program) {
  return {.type = "Query",
          .field = [&program](std::string_view field,
                              const FieldArguments& arguments) -> Result<FieldValue> {
            if (field == "components") return all_components(program);
            if (field == "component") return one_component(program, arguments.text("id"));
            if (field == "__schema") return FieldValue{schema_object(program_schema())};
            if (field == "__type") return type_object(program_schema(), arguments.text("name"));
            return FieldValue{
                ObjectValue{.type = "Alloy",
                            .field = [&program](std::string_view inner, const FieldArguments&)
                                -> Result<FieldValue> { return build_field(program, inner); }}};
          }};
}

}  // namespace alloy::graphql

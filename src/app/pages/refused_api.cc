#include "app/pages/refused_api.h"

#include <fmt/format.h>

#include "app/storage/component_folders.h"
#include "app/storage/refused_folders.h"
#include "base/time/time_text.h"
#include "services/pages/api_answers.h"

namespace alloy::app {
namespace {

struct RefusedRow {
  std::string component;
  RefusedGroup group;
};

std::string searched_text_of(const RefusedRow& row) {
  const outgoing::RefusedRequest& last = row.group.last;
  return fmt::format("{} {} {} {} {}", row.component, last.url, last.tenant, last.answer,
                     last.example);
}

void write_refused_row(pages::JsonWriter& json, const RefusedRow& row) {
  const outgoing::RefusedRequest& last = row.group.last;
  json.open('{').key("component").text(row.component).key("url").text(last.url);
  json.key("tenant").text(last.tenant).key("answer").text(last.answer);
  if (last.status > 0) json.key("status").count(last.status);
  json.key("requests").count(row.group.requests).key("items").count(row.group.items);
  json.key("items_name").text(last.items_name).key("example").text(last.example);
  json.key("first").text(format_rfc3339(row.group.first_time));
  json.key("last").text(format_rfc3339(last.time)).close('}');
}

net::ServerResponse list_refused(const std::string& storage_path, const pages::ListQuery& query) {
  const std::string root = fmt::format("{}/{}", storage_path, outgoing::refused_folder);
  std::vector<RefusedRow> rows;
  for (const std::string& component : find_component_folders(root)) {
    auto groups = group_refused(root + "/" + component);
    if (!groups) return pages::error_answer(500, groups.error().message());
    for (RefusedGroup& group : *groups) rows.push_back({component, std::move(group)});
  }
  pages::JsonWriter json;
  pages::write_list(json, rows, query, searched_text_of,
                    [](pages::JsonWriter& out, const RefusedRow& row) {
                      pages::write_later(out, row, write_refused_row);
                    });
  return pages::json_answer(json, query.stop);
}

}  // namespace

void add_refused_route(HttpRouter& router, const std::string& api, std::string storage_path,
                       const pages::ClientEvaluations& clients,
                       std::function<std::string(std::string)> restate) {
  const auto answer = [restate = std::move(restate), path = std::move(storage_path)](
                          const net::ServerRequest& request, const StopToken& stop) {
    const auto query = pages::ListQuery::parse(request.query, restate, stop);
    return query ? list_refused(path, *query) : pages::error_answer(400, query.error().message());
  };
  router.add(api + "refused", clients.page(answer), {"GET"});
}

}  // namespace alloy::app

#include "components/shared/kubernetes/api/list_reader.h"

#include <doctest/doctest.h>

namespace alloy::kubernetes {
namespace {

Result<ObjectList> read_in_pieces(std::string_view text, size_t piece_size) {
  ListReader reader(namespace_type);
  for (size_t i = 0; i < text.size(); i += piece_size) TRY(reader.take(text.substr(i, piece_size)));
  return reader.finish();
}

}  // namespace

TEST_CASE("a list is the same wherever its pieces end") {
  // Custom resources have their metadata after the items.
  constexpr std::string_view text =
      R"({"other":[1,{"items":[2]}], "items" : [ {"metadata":{"name":"a","annotations":)"
      R"({"x":"\"items\":[},]\\"}},"spec":{"items":[{},{}]}} , {"metadata":{"name":"b"}} ],)"
      R"("metadata":{"resourceVersion":"7","continue":"more"}})";
  for (size_t size = 1; size <= text.size(); ++size) {
    const auto list = read_in_pieces(text, size);
    REQUIRE(list);
    REQUIRE(list->objects.size() == 2);
    CHECK(list->objects[0]->meta.annotations == Texts{{"x", R"("items":[},]\)"}});
    CHECK(list->objects[1]->meta.name == "b");
    CHECK(list->version == "7");
    CHECK(list->next == "more");
  }
}

TEST_CASE("a list may be empty, but not cut off") {
  for (const char* text : {R"({"items":[]})", R"({"items":null})", R"({"items":[ ]})"})
    CHECK(read_in_pieces(text, 3).value().objects.empty());
  constexpr std::string_view whole = R"({"items":[{"metadata":{"name":"a"}},{}]})";
  for (size_t size = 0; size < whole.size(); ++size)
    CHECK_FALSE(read_in_pieces(whole.substr(0, size), 3));
  CHECK_FALSE(read_in_pieces(R"({"items":[{"metadata":{"name":5}}]})", 3));
  CHECK_FALSE(read_in_pieces(R"({"items":"a"})", 3));
}

TEST_CASE("the limit of a list is for one object, not for all") {
  const std::string item = R"({"spec":")" + std::string(object_bytes_max / 8, 'x') + R"("},)";
  ListReader reader(namespace_type);
  REQUIRE(reader.take(R"({"items":[)"));
  for (int i = 0; i < 9; ++i) REQUIRE(reader.take(item));
  REQUIRE(reader.take(R"({"spec":")"));
  CHECK_FALSE(reader.take(std::string(object_bytes_max, 'x')));
}

}  // namespace alloy::kubernetes

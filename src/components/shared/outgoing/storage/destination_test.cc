#include "components/shared/outgoing/storage/destination.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/shared/outgoing/storage/owners.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/withholding.h"

namespace alloy::outgoing {
namespace {

DestinationIdentity destination_at(std::string_view url, std::string_view tenant = {},
                                   std::string_view token = {}, std::string name = {}) {
  DestinationIdentity identity{.name = std::move(name)};
  identity.add_url(url);
  identity.add_header("X-Scope-OrgID", tenant);
  identity.add_secret(token);
  return identity;
}

// Returns a word for each former output: the numbers of its heirs, or a dash.
std::string heirs_of(const std::vector<OutputIdentity>& former,
                     const std::vector<OutputIdentity>& next,
                     Inheritance rule = Inheritance::same_owner) {
  std::vector<NextOutput> outputs;
  for (const std::string& key : reader_keys_of(next)) outputs.push_back({key, {}});
  std::string words;
  for (const std::vector<size_t>& heirs : find_heirs(reader_keys_of(former), outputs, rule)) {
    words += words.empty() ? "" : " ";
    words += heirs.empty() ? "-" : "";
    for (const size_t heir : heirs) words += std::to_string(heir);
  }
  return words;
}

const DestinationIdentity for_a = destination_at("http://mimir/push", "a");
const DestinationIdentity for_b = destination_at("http://mimir/push", "b");

}  // namespace

TEST_CASE("only another tenant or account replaces a destination of samples") {
  const auto at = [](std::string_view host, std::string_view tenant) {
    return destination_at(fmt::format("http://{}/push", host), tenant);
  };
  CHECK(find_replaced({for_a}, {for_b}, nullptr) == Replaced::all);
  CHECK(find_replaced({for_a, for_b}, {for_a, at("mimir", "c")}, nullptr) == Replaced::some);
  CHECK(find_replaced({}, {for_a}, nullptr) == Replaced::none);
  CHECK(find_replaced({for_a, for_b}, {for_a}, nullptr) == Replaced::none);
  CHECK(find_replaced({for_a, for_b}, {at("new", "a"), at("new", "b")}, nullptr) == Replaced::none);
  CHECK(find_replaced({at("1", "a"), at("2", "a")}, {at("3", "a"), at("4", "a")}, nullptr) ==
        Replaced::none);
  CHECK(find_replaced({for_a}, {at("mimir", owner_to_come_in("/missing"))}, nullptr) ==
        Replaced::none);
}

TEST_CASE("a backlog follows its tenant, wherever that stands in the list") {
  CHECK(heirs_of({{for_a}, {for_b}}, {{for_b}, {for_a}}) == "1 0");
  CHECK(heirs_of({{for_a}, {for_b}}, {{for_b}}) == "- 0");
  CHECK(heirs_of({{for_a}}, {{for_b}}) == "-");
  CHECK(heirs_of({{destination_at("http://loki", "", "A", "acme")}},
                 {{destination_at("http://loki", "", "C", "corp")}}) == "-");
  CHECK(heirs_of({{destination_at("http://vm/insert/1/a")}},
                 {{destination_at("http://vm/insert/2/a")}}) == "-");
}

TEST_CASE("data whose tenant is still to come goes to the first one that is named") {
  const DestinationIdentity waiting = destination_at("http://mimir/push", owner_to_come_in("/a"));
  CHECK(heirs_of({{waiting}}, {{for_a}}) == "0");
  CHECK(may_turn_into(reader_key_of({waiting}), reader_key_of({for_a})));
  CHECK_FALSE(may_turn_into(reader_key_of({for_b}), reader_key_of({for_a})));
  const DestinationIdentity empty =
      destination_at("http://mimir/push", owner_to_come_in_empty("/a"));
  CHECK(heirs_of({{empty}}, {{for_a}}) == "0");
  CHECK_FALSE(may_turn_into(reader_key_of({empty}), reader_key_of({for_a})));
  const DestinationIdentity released = destination_at("http://mimir/push");
  CHECK_FALSE(may_turn_into(reader_key_of({waiting}), reader_key_of({released})));
  CHECK(heirs_of({{released}}, {{waiting}}) == "0");
  const auto for_tenants = [](std::string_view list) { return destination_at("http://x", list); };
  CHECK(heirs_of({{for_tenants("<in /b>, a")}}, {{for_tenants("a, b")}}) == "0");
  CHECK(heirs_of({{for_tenants("<in /b>, a")}}, {{for_tenants("b, c")}}) == "-");
  CHECK(heirs_of({{for_a}}, {{waiting}}) == "-");
  CHECK(heirs_of({{waiting}}, {{for_a}}, Inheritance::same_destination) == "-");
  CHECK(heirs_of({{waiting}}, {{destination_at("http://mimir/push", owner_to_come_in("/b"))}}) ==
        "-");
}

TEST_CASE("a command gives the only backlog to the only output, however many it leads to") {
  const DestinationIdentity for_c = destination_at("http://mimir/push", "c");
  const DestinationIdentity for_d = destination_at("http://mimir/push", "d");
  CHECK(heirs_of({{for_a, for_b}}, {{for_c, for_d}}, Inheritance::by_command) == "0");
  CHECK(heirs_of({{for_a}, {for_b}}, {{for_c}}, Inheritance::by_command) == "- -");
}

TEST_CASE("equal endpoints keep their own backlogs when the token in their file is renewed") {
  const DestinationIdentity former = destination_at("http://one/push", "", "/no/such/file");
  DestinationIdentity next = former;
  add_token_file(next, "/no/such/file");
  CHECK(heirs_of({{former}, {former}}, {{next}, {next}}) == "0 1");
}

TEST_CASE("a new address doesn't get a backlog whose token in a file isn't known") {
  DestinationIdentity moved = destination_at("http://other/push", "", "/no/such/file");
  add_token_file(moved, "/no/such/file");
  DestinationIdentity former = destination_at("http://one/push", "", "/no/such/file");
  CHECK(heirs_of({{former}}, {{moved}}) == "-");
  add_token_file(former, "/no/such/file");
  CHECK(heirs_of({{former}}, {{moved}}) == "-");
}

TEST_CASE("a destination is replaced if one goes without an heir and a stranger comes") {
  const auto replaces = [](const OutputIdentity& former, const OutputIdentity& next) {
    return has_replacement({reader_key_of(former)}, {reader_key_of(next)});
  };
  const DestinationIdentity other = destination_at("http://other/push");
  CHECK(replaces({for_a}, {for_b}));
  CHECK(replaces({other, for_a}, {other, for_b}));
  CHECK_FALSE(replaces({for_a}, {for_a, for_b}));
  CHECK_FALSE(replaces({for_a, for_b}, {for_b}));
  CHECK_FALSE(replaces({for_a}, {destination_at("http://moved/push", "a")}));
  CHECK_FALSE(replaces({}, {for_a, for_b}));
}

TEST_CASE("the owner changes with a tenant, also in a path, and with the token of another name") {
  CHECK(changes_owner({for_a}, {for_b}));
  CHECK(changes_owner({destination_at("http://x/api/traces/red/push")},
                      {destination_at("http://x/api/traces/blue/push")}));
  const DestinationIdentity acme = destination_at("http://x", "", "A", "acme");
  CHECK(changes_owner({acme}, {destination_at("http://x", "", "C", "corp")}));
  CHECK_FALSE(changes_owner({acme}, {destination_at("http://x", "", "renewed", "acme")}));
  CHECK_FALSE(changes_owner({acme}, {destination_at("http://y", "", "A", "renamed")}));
  CHECK_FALSE(changes_owner({for_a}, {for_a, for_b}));
}

TEST_CASE("neither a name nor an address gives a backlog to another tenant or account") {
  CHECK(heirs_of({{destination_at("http://x", "a", "", "n")}},
                 {{destination_at("http://x", "b", "", "n")}}) == "-");
  CHECK(heirs_of({{destination_at("http://ann:1@x")}}, {{destination_at("http://bob:1@x")}}) ==
        "-");
  CHECK(heirs_of({{destination_at("http://x?tenant=a")}},
                 {{destination_at("http://x?tenant=b")}}) == "-");
}

TEST_CASE("a name among the words of a path is a tenant, unless it is a typing error") {
  const auto moved = [](const std::string& from, const std::string& to) {
    return heirs_of({{destination_at("http://x" + from)}}, {{destination_at("http://x" + to)}});
  };
  CHECK(moved("/api/metrics/team-a/receive", "/api/metrics/team-b/receive") == "-");
  CHECK(moved("/workspaces/ws-1/api/v1/remote_write", "/workspaces/ws-2/api/v1/remote_write") ==
        "-");
  CHECK(moved("/api/metrics/team-a/recieve", "/api/metrics/team-a/receive") == "0");
  CHECK(moved("/loki/apii/v1/push", "/loki/api/v1/push") == "0");
  CHECK(moved("/api/v1/push/team-a", "/api/v1/push/team-b") == "-");
  CHECK(moved("/api/prom/push", "/api/v1/push") == "0");
  const DestinationIdentity topic = destination_at("projects/a/topics/t");
  CHECK(heirs_of({{topic}}, {{destination_at("projects/b/topics/t")}}) == "-");
  CHECK(heirs_of({{topic}}, {{destination_at("projects/a/topics/u")}}) == "0");
}

TEST_CASE("a backlog stays with an output whose address or secret is corrected") {
  CHECK(heirs_of({{for_a}}, {{destination_at("http://new/push", "a")}}) == "0");
  CHECK(heirs_of({{destination_at("http://ann:old@x")}}, {{destination_at("http://ann:new@x")}}) ==
        "0");
  CHECK(heirs_of({{destination_at("http://x")}}, {{destination_at("http://ann:1@x")}}) == "0");
}

TEST_CASE("a name takes no backlog along to another server with another token") {
  const DestinationIdentity vendor = destination_at("http://x", "", "A", "default");
  const DestinationIdentity other = destination_at("http://y", "", "B", "default");
  CHECK(heirs_of({{vendor}}, {{other}}) == "-");
  CHECK(changes_owner({vendor}, {other}));
  CHECK(heirs_of({{vendor}}, {{destination_at("http://y", "", "A", "default")}}) == "0");
  CHECK(heirs_of({{vendor}}, {{destination_at("http://x", "", "B", "default")}}) == "0");
  CHECK(heirs_of({{destination_at("http://x", "", "", "default")}}, {{other}}) == "0");
}

TEST_CASE("an ambiguous match is no match") {
  CHECK(heirs_of({{for_a}},
                 {{destination_at("http://x", "a")}, {destination_at("http://y", "a")}}) == "-");
  CHECK(heirs_of({{destination_at("http://x", "", "1")}, {destination_at("http://x", "", "2")}},
                 {{destination_at("http://x", "", "3")}}) == "- -");
}

TEST_CASE("a backlog in another folder only goes to the very same destination") {
  const Inheritance rule = Inheritance::same_destination;
  CHECK(heirs_of({{for_a}}, {{destination_at("http://mimir/push", "a", "", "new")}}, rule) == "0");
  CHECK(heirs_of({{for_a}}, {{destination_at("http://new/push", "a")}}, rule) == "-");
  CHECK(heirs_of({{for_a}}, {{destination_at("http://mimir/push", "a", "token")}}, rule) == "-");
}

TEST_CASE("the backlog of a processor follows the destinations behind its outputs") {
  CHECK(heirs_of({{for_a, for_b}}, {{for_b}, {for_a}}) == "10");
  CHECK(heirs_of({{for_a}}, {{for_b}, {for_a, destination_at("http://y")}}) == "1");
}

TEST_CASE("a backlog stays behind if a further owner is replaced") {
  const auto with = [](DestinationIdentity destination, const std::vector<std::string>& owners) {
    for (const std::string& owner : owners) add_stage_tenant(destination, owner);
    return destination;
  };
  const DestinationIdentity ann = with(for_a, {"ann"});
  const DestinationIdentity bob = with(for_a, {"bob"});
  CHECK(heirs_of({{ann}}, {{bob}}) == "-");
  CHECK(heirs_of({{ann}}, {{bob}}, Inheritance::same_destination) == "-");
  CHECK(heirs_of({{ann}}, {{with(for_b, {"ann"})}}) == "-");
  CHECK(heirs_of({{ann}}, {{with(ann, {"bob"})}}) == "0");
  CHECK(heirs_of({{with(ann, {"bob"})}}, {{bob}}) == "0");
  CHECK(heirs_of({{for_a}}, {{ann}}) == "0");
  CHECK(is_served_by(reader_key_of({ann}), std::vector{reader_key_of({for_a})}));
  CHECK_FALSE(is_served_by(reader_key_of({ann}), std::vector{reader_key_of({bob})}));
  CHECK(heirs_of({{ann, for_b}}, {{bob, for_b}}) == "0");
  CHECK(number_of(ann) != number_of(bob));
  CHECK(changes_owner({ann, for_b}, {bob, for_b}));
  CHECK_FALSE(changes_owner({for_a, for_b}, {ann, with(for_b, {"bob"})}));
  CHECK(describe_reader(reader_key_of({with(destination_at("http://x"), {"a"})})) ==
        "http://x for the tenant a");
  const OutputIdentity released = {for_a, {.name = "~owner", .tenant = "ann"}};
  CHECK(heirs_of({released}, {{ann}}) == "0");
  CHECK(heirs_of({released}, {{bob}}) == "-");
}

TEST_CASE("the levels of failover keep their backlog until an account is replaced") {
  const DestinationIdentity standby{.name = "standby", .address = "s"};
  const auto levels = [&](std::string address, std::string account, std::string token = "") {
    return with_shared_owners(
        {{"first", std::move(address), "", std::move(account), std::move(token)}, standby});
  };
  CHECK(heirs_of({levels("x", "ann")}, {levels("x", "bob")}) == "-");
  CHECK(heirs_of({levels("x", "ann", "1")}, {levels("y", "ann", "2")}) == "0");
  CHECK(heirs_of({levels("x", "", "1")}, {levels("y", "", "2")}) == "-");
  CHECK(heirs_of({levels("x", "", "1")}, {levels("x", "", "2")}) == "0");
  CHECK(heirs_of({levels("x", "", "1")}, {levels("y", "", "1")}) == "0");
  CHECK(heirs_of({levels("x", owner_to_come_in("/user"))}, {levels("x", "ann")}) == "0");
  CHECK(heirs_of({levels("x", "ann")}, {levels("x", owner_to_come_in("/user"))}) == "0");
  const OutputIdentity released = {{"first", "x", "", "ann"}, standby, {"~owner", "", "", "ann 0"}};
  CHECK(heirs_of({released}, {levels("x", "ann")}) == "0");
  CHECK(heirs_of({released}, {levels("x", "bob")}) == "-");
}

TEST_CASE("a command gives a backlog to whom the user names") {
  CHECK(heirs_of({{for_a}}, {{for_b}}, Inheritance::by_command) == "0");
}

TEST_CASE("no secret is stored or shown") {
  const OutputIdentity output = {destination_at("http://ann:hush@x/push?key=hush", "a", "hush")};
  const std::string key = reader_keys_of(std::span(&output, 1)).at(0);
  CHECK_FALSE(key.contains("hush"));
  CHECK(describe_reader(key) == "http://x/push for the tenant a as ann");
}

}  // namespace alloy::outgoing

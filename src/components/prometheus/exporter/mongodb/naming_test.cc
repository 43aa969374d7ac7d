#include "components/prometheus/exporter/mongodb/naming.h"

#include <doctest/doctest.h>

namespace alloy::prometheus::exporter_mongodb {
namespace {

Document number(double value) { return {.kind = Document::Kind::number, .number = value}; }

Document object(std::string name, Document value) {
  Document result{.kind = Document::Kind::object};
  result.members.push_back({std::move(name), std::move(value)});
  return result;
}

TEST_CASE("metrics of MongoDB are named after the place of their number") {
  CHECK(name_of_path("serverStatus.wiredTiger.cache.bytes read into cache") ==
        "mongodb_ss_wt_cache_bytes_read_into_cache");
  CHECK(name_of_path("replSetGetStatus.myState") == "mongodb_rs_myState");
}

TEST_CASE("every number of a document becomes a metric with the server's labels") {
  Metrics metrics;
  Naming naming({{"rs_nm", "rs0"}}, false, metrics);
  naming.add(object("serverStatus", object("uptime", number(12))), "");
  CHECK(metrics.write().contains("mongodb_ss_uptime{rs_nm=\"rs0\"} 12\n"));
}

TEST_CASE("a folder with two mounts makes one series and no conflict") {
  Metrics metrics;
  Document mounts = object("/dev/shm", object("free", number(1)));
  mounts.members.push_back({"/dev/shm", object("free", number(1))});
  Naming({}, false, metrics).add(mounts, "mounts");
  CHECK(metrics.write().contains("mongodb_mounts_dev_shm_free 1\n"));
  CHECK(metrics.conflicts().empty());
}

TEST_CASE("items of a list are told apart by their names, and nameless ones make one series") {
  Metrics metrics;
  Naming naming({}, false, metrics);
  Document list{.kind = Document::Kind::array};
  for (const std::string_view host : {"a:1", "b:1", "", ""}) {
    Document item = object("votes", number(1));
    if (!host.empty()) {
      item.members.push_back({"host", {.kind = Document::Kind::text, .text = std::string(host)}});
    }
    list.members.push_back({"", std::move(item)});
  }
  Document all = object("members", list);
  all.members.push_back({"histograms", object("classicMicros", list)});
  naming.add(all, "");
  const std::string text = metrics.write();
  CHECK(
      text.contains("\nmongodb_members_votes 1\n"
                    "mongodb_members_votes{member_idx=\"a:1\"} 1\n"
                    "mongodb_members_votes{member_idx=\"b:1\"} 1\n"));
  CHECK_FALSE(text.contains("histograms"));
  CHECK(metrics.conflict_count() == 0);
}

TEST_CASE("the exporter's older names are told, too") {
  Metrics metrics;
  Naming naming({}, true, metrics);
  Document locks = object("Global", object("acquireCount", object("r", number(3))));
  locks.members.push_back({"Database", object("acquireCount", object("r", number(4)))});
  Document status = object("locks", std::move(locks));
  status.members.push_back({"opLatencies", object("transactions", object("ops", number(5)))});
  add_computed(status, naming);
  const std::string text = metrics.write();
  CHECK(text.contains("mongodb_ss_locks_acquireCount{lock_mode=\"r\",resource=\"Global\"} 3\n"));
  CHECK_FALSE(text.contains("Database"));
  CHECK(text.contains("mongodb_mongod_op_latencies_ops_total{type=\"transactions\"} 5\n"));
}

TEST_CASE("tickets of MongoDB 8 have the names that those of older servers have") {
  Metrics metrics;
  Naming naming({}, true, metrics);
  Document tickets = object("available", number(7));
  tickets.members.push_back({"normalPriority", object("canceled", number(0))});
  const Document status = object("queues", object("execution", object("read", tickets)));
  naming.add(status, "serverStatus");
  add_computed(status, naming);
  const std::string text = metrics.write();
  CAPTURE(text);
  CHECK(text.contains("\nmongodb_ss_wt_concurrentTransactions_available{txn_rw=\"read\"} 7\n"));
  CHECK(
      text.contains("\nmongodb_mongod_wiredtiger_concurrent_transactions_available_tickets{txn_rw="
                    "\"read\"} 7\n"));
  CHECK(text.contains("\nmongodb_ss_wt_concurrentTransactions_read_normalPriority_canceled 0\n"));
  CHECK_FALSE(text.contains("queues_execution"));
}

}  // namespace
}  // namespace alloy::prometheus::exporter_mongodb

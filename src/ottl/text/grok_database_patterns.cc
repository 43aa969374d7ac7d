// Grok patterns for the logs of databases.
#include "ottl/text/grok_patterns.h"

namespace alloy::ottl {

std::span<const GrokDefinition> grok_database_patterns() {
  static constexpr GrokDefinition patterns[] = {
      {"MONGO_LOG",
       R"(%{SYSLOGTIMESTAMP:timestamp} \[%{WORD:db.mongodb.component}\] %{GREEDYDATA:message})"},
      {"MONGO_QUERY", R"(\{ (?P<MONGO_QUERY>.*) \} ntoreturn:)"},
      {"MONGO_WORDDASH", R"(\b[\w-]+\b)"},
      {"MONGO_SLOWQUERY",
       R"(%{WORD:db.mongodb.profile.op} )"
       R"(%{MONGO_WORDDASH:db.mongodb.database}\.%{MONGO_WORDDASH:db.mongodb.collection} )"
       R"(\w+: \{ %{GREEDYDATA:db.mongodb.query.original} \} )"
       R"(ntoreturn:%{NONNEGINT:db.mongodb.profile.ntoreturn:int} )"
       R"(ntoskip:%{NONNEGINT:db.mongodb.profile.ntoskip:int} )"
       R"(nscanned:%{NONNEGINT:db.mongodb.profile.nscanned:int}.* )"
       R"(nreturned:%{NONNEGINT:db.mongodb.profile.nreturned:int}.* )"
       R"(%{INT:db.mongodb.profile.duration:int}ms)"},
      {"MONGO3_SEVERITY", R"(\w)"},
      {"MONGO3_COMPONENT", "%{WORD}"},
      {"MONGO3_LOG", R"(%{TIMESTAMP_ISO8601:timestamp} %{MONGO3_SEVERITY:log.level} )"
                     R"((?:-|%{MONGO3_COMPONENT:db.mongodb.component})\s+)"
                     R"((?:\[%{DATA:db.mongodb.context}\] )?%{GREEDYDATA:message})"},
      {"POSTGRESQL",
       "%{DATESTAMP:timestamp} %{TZ:event.timezone} %{DATA:user.name} "
       "%{GREEDYDATA:postgresql.log.connection_id} %{POSINT:process.pid:int}"},
      {"REDISTIMESTAMP", "%{MONTHDAY} %{MONTH} (?:%{YEAR} )?%{TIME}"},
      {"REDISLOG", R"(\[%{POSINT:process.pid:int}\] %{REDISTIMESTAMP:timestamp} \*)"},
      {"REDISMONLOG", R"-(%{NUMBER:timestamp} \[%{INT:redis.database.id} )-"
                      R"-(%{IP:client.address}:%{POSINT:client.port:int}\] )-"
                      R"-("%{WORD:redis.command.name}" ?%{GREEDYDATA:redis.command.args})-"}};
  return patterns;
}

}  // namespace alloy::ottl

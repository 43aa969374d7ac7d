// Grok patterns for Java: stack traces, Tomcat's logs, versions.
#include "ottl/text/grok_patterns.h"

namespace alloy::ottl {

std::span<const GrokDefinition> grok_java_patterns() {
  static constexpr GrokDefinition patterns[] = {
      {"JAVACLASS", R"((?:[\w$]+\.)*[\w$]+)"},
      {"JAVAFILE", R"([\w$. -]+)"},
      {"JAVAMETHOD", R"(<(?:cl)?init>|[A-Za-z_$][\w$]*)"},
      {"JAVASTACKTRACEPART",
       R"(\s*at %{JAVACLASS:java.log.origin.class.name}\.%{JAVAMETHOD:log.origin.function})"
       R"(\(%{JAVAFILE:log.origin.file.name}(?::%{INT:log.origin.file.line:int})?\))"},
      {"JAVATHREAD", R"([A-Z]{2}-Processor\d+)"},
      {"JAVALOGMESSAGE", ".*"},
      {"CATALINA7_DATESTAMP",
       "%{MONTH} %{MONTHDAY}, %{YEAR} %{HOUR}:%{MINUTE}:%{SECOND} (?:AM|PM)"},
      {"CATALINA7_LOG",
       R"(%{CATALINA7_DATESTAMP:timestamp} %{JAVACLASS:java.log.origin.class.name})"
       R"((?:\s+%{JAVAMETHOD:log.origin.function})?\s+(?:%{LOGLEVEL:log.level}: )?)"
       R"(%{JAVALOGMESSAGE:message})"},
      {"CATALINA8_DATESTAMP", "%{MONTHDAY}-%{MONTH}-%{YEAR} %{HOUR}:%{MINUTE}:%{SECOND}"},
      {"CATALINA8_LOG",
       R"(%{CATALINA8_DATESTAMP:timestamp} %{LOGLEVEL:log.level} )"
       R"(\[%{DATA:java.log.origin.thread.name}\] %{JAVACLASS:java.log.origin.class.name})"
       R"(\.%{JAVAMETHOD:log.origin.function} %{JAVALOGMESSAGE:message})"},
      {"CATALINA_DATESTAMP", "%{CATALINA8_DATESTAMP}|%{CATALINA7_DATESTAMP}"},
      {"CATALINALOG", "%{CATALINA8_LOG}|%{CATALINA7_LOG}"},
      {"TOMCAT7_LOG", "%{CATALINA7_LOG}"},
      {"TOMCAT8_LOG", "%{CATALINA8_LOG}"},
      {"TOMCATLEGACY_DATESTAMP",
       "%{YEAR}-%{MONTHNUM}-%{MONTHDAY} %{HOUR}:%{MINUTE}:%{SECOND}(?: %{ISO8601_TIMEZONE})?"},
      {"TOMCATLEGACY_LOG",
       R"(%{TOMCATLEGACY_DATESTAMP:timestamp} \| %{LOGLEVEL:log.level} \| )"
       R"(%{JAVACLASS:java.log.origin.class.name} - %{JAVALOGMESSAGE:message})"},
      {"TOMCAT_DATESTAMP",
       "%{CATALINA8_DATESTAMP}|%{CATALINA7_DATESTAMP}|%{TOMCATLEGACY_DATESTAMP}"},
      {"TOMCATLOG", "%{TOMCAT8_LOG}|%{TOMCAT7_LOG}|%{TOMCATLEGACY_LOG}"},
      {"MAVEN_VERSION", R"(\d+(?:\.\d+){0,2}(?:[.-](?:RELEASE|SNAPSHOT))?)"}};
  return patterns;
}

}  // namespace alloy::ottl

# Which code releases compile for speed, and which for size. Telemetry flows through a small part of the
# program; the rest runs when something starts, reloads, asks a server once a minute or is looked at.

# Patterns of paths below src/. What matches one of them is compiled for speed, everything else for size.
set(ALLOY_BUSY_CODE
  # What every component stands on.
  base/
  syntax/
  values/[^/]*$
  queue/
  signals/[^/]*$
  signals/otlp/
  "ottl/(context|function|map_editors|path|paths|point_paths|program|span_paths|value|walk)[.]"
  wire/

  # Reading and writing JSON, logfmt, expressions and templates in stages.
  "text/(json_document|logfmt|number_text|regular_expression|search_expression)[.]"
  text/jmespath/evaluator
  text/json/
  "text/template/(executor|value)[.]"

  # Connections and messages, without what sets them up.
  "net/socket/(accept|client_connection|socket_stream|stream|throttle|transport|udp)"
  "net/http/(client/|server/)?(accept|answer|body|content|curl_multi|exchange[.]|http|kept_connection|server|whole_gzip)"
  net/url
  net/http2/
  net/grpc/
  net/gzip/

  # Sources, pipelines and writers.
  "components/shared/(file_tail|incoming|kafka|outgoing)/"
  "components/prometheus/(enrich|receive_http|relabel|remote_write|scrape)/"
  components/prometheus/shared/[^/]*$
  "components/loki/(enrich|process|relabel|write)/"
  components/loki/shared/
  "components/loki/source/(api|docker|journal|syslog)/"
  "components/pyroscope/(ebpf|receive_http|relabel|scrape|shared|write)/"
  components/otelcol/shared/
  "components/otelcol/connector/(servicegraph|spanmetrics)/"
  "components/otelcol/exporter/(kafka|loadbalancing|loki|otlp|otlphttp|prometheus)/"
  "components/otelcol/processor/(attributes|batch|filter|groupbyattrs|k8sattributes|memory_limiter)/"
  "components/otelcol/processor/(probabilistic_sampler|span|tail_sampling|transform)/"
  "components/otelcol/receiver/(datadog|filelog|fluentforward|influxdb|jaeger|kafka)/"
  "components/otelcol/receiver/(loki|otlp|prometheus|splunkhec|syslog|zipkin)/"
)

# Exceptions from these: files that set something up, or run when something has changed.
set(ALLOY_QUIET_CODE
  "[/_](arguments|settings|resolver|authorizer|token)[.]"
  "/queue_metrics[.]"
  "^net/(socket/(client_connection|udp_client)|http/server/http_server|grpc/(dial|resolve|target))[.]"
  "^base/(closest_name|command|dynamic_library|file_events|memory_limit|private_storage)[.]"
  "^syntax/diagnostics"
  "^wire/faro_"
  "^queue/log_open[.]"
  "^components/shared/outgoing/(outages|queue_store)[.]"
  "^components/shared/file_tail/(archives|directories|mount_watch|rotated_files|what_happened|targets)[.]"
  "^components/shared/kafka/(group|library|session|session_events|topic_filter)[.]"
  "^components/prometheus/remote_write/(address_rotation|endpoint|remote_write|shards)[.]"
  "^components/prometheus/scrape/(failure_log|fetch_once|scrape|shed_scrapes|target_info)[.]"
  "^components/loki/write/(endpoint|write)[.]"
  "^components/loki/process/(process|strict_checks|trial)[.]"
  "^components/loki/shared/(saved_positions|pod_tail/pod_(state|tailers|target))[.]"
  "^components/loki/source/(docker/docker|syslog/syslog)[.]"
  "^components/pyroscope/(receive_http/(debug_info_calls|receive_http)|write/write)[.]"
  "^components/pyroscope/scrape/(profile_target|scrape)[.]"
  "^components/pyroscope/ebpf/(ebpf|process_targets|.*_layout)[.]"
  "^components/otelcol/shared/[a-z]*/(google_client|kafka_client|vendor_client|statement_mistakes|policy_totals)[.]"
  "^components/otelcol/shared/operators/expression_(parser|tokens)[.]"
  "^components/otelcol/exporter/(kafka/kafka|loadbalancing/loadbalancing|otlp/otlp|otlphttp/otlphttp)[.]"
  "^components/otelcol/processor/k8sattributes/pod_facts[.]"
  "^components/otelcol/receiver/filelog/file_search[.]"
)

# alloy_split_by_use(BUSY REST <file>...)
# Sorts files into those that are compiled for speed and the others, of which only releases have any.
function(alloy_split_by_use busy rest)
  set(first)
  set(second)
  foreach(file ${ARGN})
    set(path ${file})
    if(IS_ABSOLUTE ${file})
      cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${CMAKE_SOURCE_DIR}/src OUTPUT_VARIABLE path)
    endif()
    set(list second)
    foreach(pattern ${ALLOY_BUSY_CODE})
      if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR path MATCHES "^${pattern}")
        set(list first)
        break()
      endif()
    endforeach()
    foreach(pattern ${ALLOY_QUIET_CODE})
      if(CMAKE_BUILD_TYPE STREQUAL "Release" AND path MATCHES "${pattern}")
        set(list second)
      endif()
    endforeach()
    list(APPEND ${list} ${file})
  endforeach()
  set(${busy} ${first} PARENT_SCOPE)
  set(${rest} ${second} PARENT_SCOPE)
endfunction()

# alloy_compile_for_size(<file>...)
# Halves the code of these files in releases. Short functions are inlined nevertheless: without that, calls
# and unwinding tables take more than is saved. (-Oz would need precompiled headers of its own.)
function(alloy_compile_for_size)
  if(ARGN AND CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_OPTIONS
      -mllvm=-force-attribute=optsize -mllvm=-force-attribute=minsize -mllvm=-inline-threshold=25
      -Xclang -fmerge-functions)
  endif()
endfunction()

# alloy_prefer_busy_code(PROGRAM <library>...)
# Many files have a copy of the same template, such as those of strings and of Asio, and the linker keeps the
# first one that it sees. This lets it see those first that were compiled for speed.
function(alloy_prefer_busy_code program)
  if(NOT ALLOY_JOIN_SOURCES)
    return()
  endif()
  foreach(library ${ARGN})
    target_sources(${program} PRIVATE "$<FILTER:$<TARGET_OBJECTS:${library}>,EXCLUDE,_rest[.]cc>")
  endforeach()
endfunction()

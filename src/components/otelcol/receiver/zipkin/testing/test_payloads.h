// These are requests of the Zipkin exporters of OpenTelemetry's Python SDK for one trace of two
// spans.
#pragma once

#include <string_view>

namespace alloy::otelcol::receiver_zipkin {

// Version 2 in JSON.
inline constexpr std::string_view v2_json =
    R"([{"traceId": "0102030405060708090a0b0c0d0e0f10", "id": "000000000000000b", "name": "sq)"
    R"(l", "timestamp": 1750000000000001, "duration": 499, "localEndpoint": {"serviceName": ")"
    R"(shop"}, "kind": "CLIENT", "tags": {"service.name": "shop", "team": "a", "otel.library.)"
    R"(name": "lib", "otel.library.version": "1.2", "otel.scope.name": "lib", "otel.scope.ver)"
    R"(sion": "1.2", "otel.status_code": "ERROR", "error": "no rows"}, "annotations": [{"time)"
    R"(stamp": 1750000000000002, "value": "{\"cache miss\": {\"key\": \"k\"}}"}], "debug": tr)"
    R"(ue, "parentId": "000000000000000a"}, {"traceId": "0102030405060708090a0b0c0d0e0f10", ")"
    R"(id": "000000000000000a", "name": "GET /", "timestamp": 1750000000000000, "duration": 1)"
    R"(500, "localEndpoint": {"serviceName": "shop"}, "kind": "SERVER", "tags": {"http.status)"
    R"(_code": "200", "ok": "true", "rate": "0.5", "service.name": "shop", "team": "a", "otel)"
    R"(.library.name": "lib", "otel.library.version": "1.2", "otel.scope.name": "lib", "otel.)"
    R"(scope.version": "1.2"}, "debug": true}])";

// Version 2 in protobuf, in base64.
inline constexpr std::string_view v2_protobuf =
    "CqQCChABAgMEBQYHCAkKCwwNDg8QEggAAAAAAAAAChoIAAAAAAAAAAsgASoDc3FsMQFgW6CdNwYAOPMDQgYKBHNob3"
    "BSJwkCYFugnTcGABIceyJjYWNoZSBtaXNzIjogeyJrZXkiOiAiayJ9fVoUCgxzZXJ2aWNlLm5hbWUSBHNob3BaCQoE"
    "dGVhbRIBYVoYChFvdGVsLmxpYnJhcnkubmFtZRIDbGliWhsKFG90ZWwubGlicmFyeS52ZXJzaW9uEgMxLjJaFgoPb3"
    "RlbC5zY29wZS5uYW1lEgNsaWJaGQoSb3RlbC5zY29wZS52ZXJzaW9uEgMxLjJaGQoQb3RlbC5zdGF0dXNfY29kZRIF"
    "RVJST1JaEAoFZXJyb3ISB25vIHJvd3NgAQr4AQoQAQIDBAUGBwgJCgsMDQ4PEBoIAAAAAAAAAAogAioFR0VUIC8xAG"
    "BboJ03BgA43AtCBgoEc2hvcFoXChBodHRwLnN0YXR1c19jb2RlEgMyMDBaCgoCb2sSBHRydWVaCwoEcmF0ZRIDMC41"
    "WhQKDHNlcnZpY2UubmFtZRIEc2hvcFoJCgR0ZWFtEgFhWhgKEW90ZWwubGlicmFyeS5uYW1lEgNsaWJaGwoUb3RlbC"
    "5saWJyYXJ5LnZlcnNpb24SAzEuMloWCg9vdGVsLnNjb3BlLm5hbWUSA2xpYloZChJvdGVsLnNjb3BlLnZlcnNpb24S"
    "AzEuMmAB";

// Version 1 in Thrift, as its Python library writes it, in base64.
inline constexpr std::string_view v1_thrift =
    "DAAAAAEKAAEAAAAAAAAKvAsAAwAAAANnZXQKAAQAAAAAAAAACg8ABgwAAAACCgABAAY3naBbYAALAAIAAAACc3IMAA"
    "MIAAEKAAABBgACAFALAAMAAAAFZnJvbnQAAAoAAQAGN52gW2K8CwACAAAABWZsdXNoDAADCAABCgAAAQYAAgBQCwAD"
    "AAAABWZyb250AAAPAAgMAAAAAgsAAQAAAAFuCwACAAAABAAAAAcIAAMAAAADAAsAAQAAAAN5ZXMLAAIAAAABAQgAAw"
    "AAAAAACgAKAAY3naBbYAAKAAsAAAAAAAAF3AA=";

}  // namespace alloy::otelcol::receiver_zipkin

"""The parts of bench/compare, which measures telemetry agents side by side under the same load."""

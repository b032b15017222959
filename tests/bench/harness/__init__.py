"""Starts servers, sends requests and prints reports for all benchmarks."""

package io.synap.bench.system;

/**
 * The rate of an operation, and its CPU time. Immutable.
 *
 * @param serverMicros CPU time of the server per operation
 * @param generatorMicros CPU time of this process per operation
 */
public record OperationCost(double perSecond, double serverMicros, double generatorMicros) {}

package io.synap.logs.store;

/**
 * A project's analysis retention limits. Immutable.
 *
 * @param bytesMax of their states and compressed results
 */
public record AnalysisRetention(long countMax, long bytesMax) {}

package io.synap.logs.store;

/**
 * A project's analysis retention limits. Immutable.
 *
 * @param bytesMax the limit on the total size of analysis states and compressed results
 */
public record AnalysisRetention(long countMax, long bytesMax) {}

package io.synap.logs.store;

/**
 * What a project may keep of its analyses. Immutable.
 *
 * @param bytesMax of their states and compressed results
 */
public record AnalysisSettings(long countMax, long bytesMax) {}

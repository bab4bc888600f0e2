package io.synap.logs.mining.pattern;

/**
 * A hard-deleted file whose retained records have been subtracted from the patterns. Immutable.
 *
 * @param firstMillis no entry of it was received before this time
 * @param lastMillis no entry of it was received after this time
 * @param hasExpiredEntries whether the patterns may still count entries of it
 */
public record PurgedSource(String id, long firstMillis, long lastMillis, boolean hasExpiredEntries) {}

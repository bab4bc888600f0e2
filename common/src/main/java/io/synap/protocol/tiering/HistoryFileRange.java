package io.synap.protocol.tiering;

/** A byte range in the content of a history file. */
public record HistoryFileRange(HistoryFileId fileId, int position, int length) {}

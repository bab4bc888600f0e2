package io.synap.protocol.tiering;

/** Consecutive bytes of a run's content. */
public record RunRange(RunId run, int position, int length) {}

package io.synap.replication.segment;

import io.synap.replication.history.ShardSequenceVector;

/** A segment in use, and the sequences before its first operation. */
public record LiveWalSegment(long number, ShardSequenceVector start) {}

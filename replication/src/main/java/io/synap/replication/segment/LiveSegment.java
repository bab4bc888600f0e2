package io.synap.replication.segment;

import io.synap.replication.history.SequenceVector;

/** A segment in use, and the sequences before its first operation. */
public record LiveSegment(long number, SequenceVector start) {}

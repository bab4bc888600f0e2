package io.synap.replication.segment;

import io.synap.replication.files.StoredFile;

/** A segment file that is ready for writing: its header is durable, and this much disk space is reserved. */
public record PreparedSegment(SegmentHeader header, StoredFile file, long bytes) {}

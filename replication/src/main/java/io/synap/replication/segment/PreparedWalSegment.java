package io.synap.replication.segment;

import io.synap.replication.files.FileHandle;

/** A segment file that is ready for writing: its header is durable, and this much disk space is reserved. */
public record PreparedWalSegment(WalSegmentHeader header, FileHandle file, long bytes) {}

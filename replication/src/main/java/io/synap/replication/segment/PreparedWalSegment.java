package io.synap.replication.segment;

import io.synap.replication.files.FileHandle;

/** A segment file that is ready for writing: its header is durable, and {@code bytes} of disk space are reserved. */
public record PreparedWalSegment(WalSegmentHeader header, FileHandle file, long bytes) {}

package io.synap.logs.analysis.knowledge;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** An entry's on-heap summary: enough to select it, and its offsets in the room. Thread-safe. */
final class KnowledgeEntrySummary {
    final String project;
    final String id;
    final String publicId;
    final long version;
    final long updatedMs;
    final boolean isPublic;
    final boolean isDeleted;
    final List<String> patternIds;
    /** The event offset of each version, oldest first. Must not be modified. */
    final long[] offsets;

    /** The event size of each version in bytes, parallel to {@link #offsets}. */
    final int[] sizes;

    /** The embedding from the built-in encoder; null until a suggestion needs it. */
    volatile byte @Nullable [] builtInVector;
    /** The embedding from the model; null until it is computed. */
    volatile byte @Nullable [] modelVector;

    KnowledgeEntrySummary(KnowledgeEntry entry, long[] offsets, int[] sizes) {
        project = entry.project().intern();
        id = entry.id();
        publicId = entry.publicId();
        version = entry.version();
        updatedMs = entry.updatedMs();
        isPublic = entry.content().published();
        isDeleted = entry.deletedMs() != 0;
        patternIds = List.copyOf(entry.content().patternIds());
        this.offsets = offsets;
        this.sizes = sizes;
    }

    /** Returns the stored size of the current version. */
    int bytes() {
        return sizes[sizes.length - 1];
    }

    long offset() {
        return offsets[offsets.length - 1];
    }
}

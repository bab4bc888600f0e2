package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.Arrays;

/**
 * The first few sources and files whose entries a pattern has counted, as hashes. They outlast the records, and so tell
 * the hard delete of a file whether the template comes from that file alone. Confined to one thread.
 */
final class PatternSources {
    /** The estimated heap size without the hashes. */
    private static final int FIXED_BYTES = 40;

    private static final int HASHES_MAX = 4;

    /** Stored values of {@link #unlisted}. */
    private static final int NONE_UNLISTED = 0;

    private static final int SOME_UNLISTED = 1;

    /** There are unlisted sources, and the pattern's last entry may be from a file that is deleted. */
    private static final int SOME_UNLISTED_AFTER_PURGE = 2;

    private long[] hashes = SmallHashSets.NONE;
    private int unlisted = NONE_UNLISTED;

    void add(String source) {
        add(source.hashCode());
    }

    private void add(long hash) {
        if (SmallHashSets.indexOf(hashes, hash) < 0) {
            unlisted = Math.max(unlisted, hashes.length < HASHES_MAX ? NONE_UNLISTED : SOME_UNLISTED);
            hashes = SmallHashSets.with(hashes, hash, HASHES_MAX);
        }
    }

    void addAll(PatternSources other) {
        unlisted = Math.max(unlisted, other.unlisted);
        for (long hash : other.hashes) {
            add(hash);
        }
    }

    boolean lists(String source) {
        return SmallHashSets.indexOf(hashes, source.hashCode()) >= 0;
    }

    boolean isOnly(String source) {
        return hashes.length == 1 && lists(source) && !hasUnlisted();
    }

    boolean hasUnlisted() {
        return unlisted != NONE_UNLISTED;
    }

    /**
     * Removes a source, and returns whether another one has certainly used the pattern.
     *
     * @param hasOtherEntries whether entries remain that cannot be from this source
     * @param isLastEntryLater whether the pattern's last entry was received after all entries of this source
     */
    boolean remove(String source, boolean hasOtherEntries, boolean isLastEntryLater) {
        boolean hasUnlistedUser = hasUnlisted() && (hasOtherEntries || (isLastEntryLater && unlisted == SOME_UNLISTED));
        hashes = Arrays.stream(hashes).filter(hash -> hash != source.hashCode()).toArray();
        if (hasUnlisted() && !isLastEntryLater) {
            unlisted = SOME_UNLISTED_AFTER_PURGE;
        }
        return hashes.length > 0 || hasUnlistedUser;
    }

    int bytes() {
        return FIXED_BYTES + hashes.length * Long.BYTES;
    }

    /** Writes an array of {@link #unlisted} and the hashes. */
    void write(JsonGenerator json) throws IOException {
        json.writeStartArray();
        json.writeNumber(unlisted);
        for (long hash : hashes) {
            json.writeNumber(hash);
        }
        json.writeEndArray();
    }

    /** @param json missing in a pattern of version 1.2 or earlier, whose sources are all unlisted */
    void read(JsonNode json) {
        unlisted = json.path(0).asInt(SOME_UNLISTED);
        for (int i = 1; i < json.size(); i++) {
            add(json.path(i).longValue());
        }
    }
}

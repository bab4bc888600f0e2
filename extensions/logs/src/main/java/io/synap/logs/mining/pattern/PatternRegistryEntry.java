package io.synap.logs.mining.pattern;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A pattern in a {@link LogPatternRegistry}. Its statistics are objects while it is open, and compressed otherwise. {@link PatternRegistryTable} opens
 * and closes it. Confined to the registry's thread.
 */
final class PatternRegistryEntry {
    /** An open pattern's decoded state, ready for the next entry. */
    static final class Open {
        final PatternStatistics statistics;
        final LogPatternRegistry.Mined mined;
        /** The positions of its variables, as bits. */
        final long variables;

        private Open(PatternStatistics statistics, LogPatternRegistry.Mined mined, long variables) {
            this.statistics = statistics;
            this.mined = mined;
            this.variables = variables;
        }
    }

    /** The ids of further patterns that it replaces lead nowhere. */
    private static final int FORMER_IDS_MAX = 256;

    /** The object, its entry in the registry's table and the header of its array. */
    private static final int FIXED_BYTES = 136;

    private static final int OPEN_BYTES = 150;
    private static final byte[] EMPTY = {};

    final long id;
    /** The id of the pattern whose split has made it; else empty. */
    final String splitFrom;
    /** Null if a split has made it. */
    @Nullable
    LogPattern pattern;

    long lastUse;
    /** As {@link PatternRegistryTable} has counted them. */
    int bytes;

    boolean isStored;
    boolean isChanged;

    private String pieces;
    private PatternOverrides edits = PatternOverrides.NONE;
    private long[] formerIds = SmallHashSets.NONE;
    private @Nullable Open open;
    private byte[] closed = EMPTY;
    private long closedCount;

    PatternRegistryEntry(long id, String pieces, @Nullable LogPattern pattern, String splitFrom) {
        this.id = id;
        this.pieces = pieces;
        this.pattern = pattern;
        this.splitFrom = splitFrom;
    }

    static PatternRegistryEntry restore(StoredPattern stored, PatternMiner miner) {
        StoredPattern.Head head = stored.head();
        long id = SmallHashSets.ofId(head.id());
        LogPattern pattern = stored.mined() == null ? null : miner.restore(id, head.pieces(), stored.mined());
        PatternRegistryEntry trackedPattern = new PatternRegistryEntry(id, head.pieces(), pattern, head.splitFrom());
        trackedPattern.edit(head.editsOrNone());
        head.formerIds().forEach(each -> trackedPattern.replaces(SmallHashSets.ofId(each)));
        trackedPattern.closed = stored.statistics();
        trackedPattern.closedCount = head.count();
        trackedPattern.isStored = true;
        return trackedPattern;
    }

    byte[] toStored() {
        PatternStatistics statistics = statistics();
        StoredPattern.Head head = new StoredPattern.Head(
                SmallHashSets.toId(id),
                pieces,
                statistics.count(),
                statistics.firstMillis(),
                statistics.lastMillis(),
                statistics.levels(),
                Arrays.stream(formerIds).mapToObj(SmallHashSets::toId).toList(),
                splitFrom,
                isEdited() ? edits : null);
        return new StoredPattern(
                        head, pattern == null ? null : pattern.stored(), open == null ? closed : statistics.compress())
                .write();
    }

    String pieces() {
        return pieces;
    }

    PatternOverrides edits() {
        return edits;
    }

    boolean isEdited() {
        return !edits.equals(PatternOverrides.NONE);
    }

    void edit(PatternOverrides next) {
        edits = next;
        if (pattern != null) {
            pattern.pin(isEdited());
        }
        if (open != null) {
            open = opened(open.statistics);
        }
    }

    /** The position of the variable at which it is split; -1 if it is not. */
    int splitPosition() {
        if (edits.splitVariable() == 0) {
            return -1;
        }
        long rest = open == null ? TokenizedTemplate.variables(pieces) : open.variables;
        for (int i = 1; i < edits.splitVariable(); i++) {
            rest &= rest - 1;
        }
        return Long.numberOfTrailingZeros(rest);
    }

    void replaces(long formerId) {
        formerIds = formerId == id ? formerIds : SmallHashSets.with(formerIds, formerId, FORMER_IDS_MAX);
    }

    boolean hasReplaced(long formerId) {
        return SmallHashSets.indexOf(formerIds, formerId) >= 0;
    }

    /** Gives it a wider template. It must be open. */
    void widen(String wider) {
        PatternStatistics statistics = statistics();
        statistics.widen(pieces, wider);
        pieces = wider;
        open = opened(statistics);
    }

    /** Takes over the entries and the ids of a narrower pattern. It must be open. */
    void absorb(PatternRegistryEntry other) {
        PatternStatistics more = other.statistics();
        more.widen(other.pieces, pieces);
        statistics().addAll(more);
        replaces(other.id);
        Arrays.stream(other.formerIds).forEach(this::replaces);
    }

    /** Forgets its entries, and continues with another miner. It must be open. */
    void restart(PatternMiner miner) {
        open = opened(new PatternStatistics());
        pattern = pattern == null ? null : miner.restore(id, pieces, pattern.stored());
        edit(edits);
    }

    long count() {
        return open == null ? closedCount : open.statistics.count();
    }

    /** A copy unless it is open. */
    PatternStatistics statistics() {
        if (open != null) {
            return open.statistics;
        }
        return closed.length == 0 ? new PatternStatistics() : PatternStatistics.decompress(closed);
    }

    /** Null if it is closed. */
    @Nullable
    Open ifOpen() {
        return open;
    }

    Open open() {
        open = opened(statistics());
        closed = EMPTY;
        return open;
    }

    private Open opened(PatternStatistics statistics) {
        LogPatternRegistry.Mined mined = edits.inMerge()
                ? new LogPatternRegistry.Mined(edits.mergedInto(), edits.mergedTemplate())
                : new LogPatternRegistry.Mined(SmallHashSets.toId(id), TokenizedTemplate.template(pieces));
        return new Open(statistics, mined, TokenizedTemplate.variables(pieces));
    }

    void close() {
        closedCount = count();
        closed = statistics().compress();
        open = null;
    }

    /** The heap that it takes beside the miner's pattern. */
    int measure() {
        return FIXED_BYTES
                + formerIds.length * Long.BYTES
                + (pattern == null ? PatternStrings.bytes(pieces) + PatternStrings.bytes(splitFrom) : 0)
                + (isEdited()
                        ? 100 + PatternStrings.bytes(edits.name()) + PatternStrings.bytes(edits.mergedTemplate())
                        : 0)
                + (open == null ? closed.length : OPEN_BYTES + pieces.length() + open.statistics.bytes());
    }
}

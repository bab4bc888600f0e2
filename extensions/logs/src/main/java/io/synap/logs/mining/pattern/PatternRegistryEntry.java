package io.synap.logs.mining.pattern;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A pattern in a {@link LogPatternRegistry}. An entry is either open, with its statistics decoded, or closed, with them
 * compressed. {@link PatternRegistryTable} opens and closes entries. Confined to the registry's thread.
 */
final class PatternRegistryEntry {
    /** The estimated heap size of the user edits, without their strings. */
    private static final int OVERRIDES_BYTES = 100;

    /** The decoded state of an open pattern, which each matching log message updates. */
    static final class OpenState {
        final PatternStatistics statistics;

        /** The id and template reported for matching messages; after a user's merge, those of the merged pattern. */
        final LogPatternRegistry.Mined mined;
        /** A bit mask of the variable positions. */
        final long variables;

        private OpenState(PatternStatistics statistics, LogPatternRegistry.Mined mined, long variables) {
            this.statistics = statistics;
            this.mined = mined;
            this.variables = variables;
        }
    }

    /** The most former ids that redirect to this pattern. Further ids no longer resolve. */
    private static final int FORMER_IDS_MAX = 256;

    /** The estimated heap size of the object, its table entry and its array header. */
    private static final int FIXED_BYTES = 136;

    private static final int OPEN_BYTES = 150;
    private static final byte[] EMPTY = {};

    final long id;
    /** The id of the pattern that this one was split from; otherwise empty. */
    final String splitFrom;
    /** The miner's pattern; null for an entry created by a split. */
    @Nullable
    LogPattern pattern;

    long lastUse;
    /** The heap size last recorded by {@link PatternRegistryTable}. */
    int bytes;

    /** Whether the pattern exists in storage. */
    boolean isStored;

    /** Whether the pattern has changed since the registry last collected its changes. */
    boolean isDirty;

    private String tokenizedTemplate;
    private PatternOverrides overrides = PatternOverrides.NONE;

    /** The ids that redirect to this pattern, such as those of patterns merged into it. */
    private long[] formerIds = SmallHashSets.NONE;

    private @Nullable OpenState open;
    private byte[] compressedStatistics = EMPTY;

    /** The message count, cached while the statistics are compressed. */
    private long closedCount;

    PatternRegistryEntry(long id, String tokenizedTemplate, @Nullable LogPattern pattern, String splitFrom) {
        this.id = id;
        this.tokenizedTemplate = tokenizedTemplate;
        this.pattern = pattern;
        this.splitFrom = splitFrom;
    }

    static PatternRegistryEntry restore(StoredPattern stored, PatternMiner miner) {
        StoredPattern.Head head = stored.head();
        long id = SmallHashSets.ofId(head.id());
        LogPattern pattern = stored.mined() == null
                ? null
                : miner.restore(
                        id,
                        head.pieces(),
                        stored.mined().withLevels(head.levels().keySet()));
        PatternRegistryEntry trackedPattern = new PatternRegistryEntry(id, head.pieces(), pattern, head.splitFrom());
        trackedPattern.setOverrides(head.editsOrNone());
        head.formerIds().forEach(formerId -> trackedPattern.addFormerId(SmallHashSets.ofId(formerId)));
        trackedPattern.compressedStatistics = stored.statistics();
        trackedPattern.closedCount = head.count();
        trackedPattern.isStored = true;
        return trackedPattern;
    }

    byte[] toStored() {
        PatternStatistics statistics = statistics();
        StoredPattern.Head head = new StoredPattern.Head(
                SmallHashSets.toId(id),
                tokenizedTemplate,
                statistics.count(),
                statistics.firstMillis(),
                statistics.lastMillis(),
                statistics.countsByLevel(),
                Arrays.stream(formerIds).mapToObj(SmallHashSets::toId).toList(),
                splitFrom,
                isEdited() ? overrides : null);
        return new StoredPattern(
                        head,
                        pattern == null ? null : pattern.toStored(),
                        open == null ? compressedStatistics : statistics.compress())
                .write();
    }

    String tokenizedTemplate() {
        return tokenizedTemplate;
    }

    PatternOverrides overrides() {
        return overrides;
    }

    boolean isEdited() {
        return !overrides.equals(PatternOverrides.NONE);
    }

    /** Replaces the user edits. An edited pattern is also pinned, so that the miner does not change its template. */
    void setOverrides(PatternOverrides newOverrides) {
        overrides = newOverrides;
        if (pattern != null) {
            pattern.setPinned(isEdited());
        }
        if (open != null) {
            open = newOpenState(open.statistics);
        }
    }

    /**
     * Returns the token position of the variable at which a user split this pattern into one child per value; -1 if it
     * is not split.
     */
    int splitPosition() {
        if (overrides.splitVariable() == 0) {
            return -1;
        }
        long rest = open == null ? TokenizedTemplate.variables(tokenizedTemplate) : open.variables;
        // Variables are numbered from 1. Clear the bits of those before the split variable.
        for (int i = 1; i < overrides.splitVariable(); i++) {
            rest &= rest - 1;
        }
        return Long.numberOfTrailingZeros(rest);
    }

    void addFormerId(long formerId) {
        formerIds = formerId == id ? formerIds : SmallHashSets.with(formerIds, formerId, FORMER_IDS_MAX);
    }

    boolean hasFormerId(long formerId) {
        return SmallHashSets.indexOf(formerIds, formerId) >= 0;
    }

    /** Replaces the template with a more general one. This entry must be open. */
    void widen(String wider) {
        PatternStatistics statistics = statistics();
        statistics.adaptToWiderTemplate(tokenizedTemplate, wider);
        tokenizedTemplate = wider;
        open = newOpenState(statistics);
    }

    /** Takes over the statistics and ids of a more specific pattern. This entry must be open. */
    void absorb(PatternRegistryEntry other) {
        PatternStatistics otherStatistics = other.statistics();
        otherStatistics.adaptToWiderTemplate(other.tokenizedTemplate, tokenizedTemplate);
        statistics().mergeAndConsume(otherStatistics);
        addFormerId(other.id);
        Arrays.stream(other.formerIds).forEach(this::addFormerId);
    }

    /** This entry must be open. */
    void clearStatistics() {
        open = newOpenState(new PatternStatistics());
    }

    /** Registers the pattern with another miner. */
    void moveTo(PatternMiner miner) {
        pattern = pattern == null ? null : miner.restore(id, tokenizedTemplate, pattern.toStored());
        setOverrides(overrides);
    }

    long count() {
        return open == null ? closedCount : open.statistics.count();
    }

    /** Returns the live statistics of an open entry, or a decompressed copy for a closed one. */
    PatternStatistics statistics() {
        if (open != null) {
            return open.statistics;
        }
        return compressedStatistics.length == 0
                ? new PatternStatistics()
                : PatternStatistics.decompress(compressedStatistics);
    }

    /** Returns null while the statistics are compressed. */
    @Nullable
    OpenState openStateOrNull() {
        return open;
    }

    OpenState open() {
        open = newOpenState(statistics());
        compressedStatistics = EMPTY;
        return open;
    }

    private OpenState newOpenState(PatternStatistics statistics) {
        LogPatternRegistry.Mined mined = overrides.inMerge()
                ? new LogPatternRegistry.Mined(overrides.mergedInto(), overrides.mergedTemplate())
                : new LogPatternRegistry.Mined(SmallHashSets.toId(id), TokenizedTemplate.template(tokenizedTemplate));
        return new OpenState(statistics, mined, TokenizedTemplate.variables(tokenizedTemplate));
    }

    void close() {
        closedCount = count();
        compressedStatistics = statistics().compress();
        open = null;
    }

    /** The estimated heap size, excluding the miner's pattern. */
    int estimateBytes() {
        return FIXED_BYTES
                + formerIds.length * Long.BYTES
                + (pattern == null ? PatternStrings.bytes(tokenizedTemplate) + PatternStrings.bytes(splitFrom) : 0)
                + (isEdited()
                        ? OVERRIDES_BYTES
                                + PatternStrings.bytes(overrides.name())
                                + PatternStrings.bytes(overrides.mergedTemplate())
                        : 0)
                + (open == null
                        ? compressedStatistics.length
                        : OPEN_BYTES + tokenizedTemplate.length() + open.statistics.estimateHeapBytes());
    }
}

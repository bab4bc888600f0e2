package io.synap.logs.mining.pattern;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A project's log patterns (message templates) with their statistics and user edits. It feeds messages to a
 * {@link PatternMiner}, evicts patterns to stay within a heap limit, and collects changes for the next checkpoint.
 * Confined to one thread at a time.
 *
 * <p>A pattern is open while its statistics are decoded for updates, and closed while they are compressed. Under memory
 * pressure, patterns are closed before any is evicted. A user can split a pattern at a variable, which gives each value
 * of that variable a child pattern.
 */
public final class LogPatternRegistry {
    /** Open patterns may normally use the heap limit divided by this number. */
    private static final int OPEN_SHARE_DIVISOR = 8;

    /** Before an eviction, open patterns are reduced to the heap limit divided by this number. */
    private static final int OPEN_SHARE_UNDER_PRESSURE_DIVISOR = 32;

    /** The pattern of a message at the moment when it was added. */
    public record Mined(String id, String template) {}

    /**
     * Changes to store atomically.
     *
     * @param changed the stored form of each pattern, by id
     * @param removed the ids of patterns that were merged or evicted, and are not in {@code changed}
     * @param evicted how many were evicted
     */
    public record Changes(Map<String, byte[]> changed, Set<String> removed, long evicted) {}

    /** The most values of a split variable that get their own pattern. Other values stay in the parent pattern. */
    static final int SPLIT_VALUES_MAX = 50;

    /** The estimated heap size of an empty registry and its miner. */
    private static final int FIXED_BYTES = 2_200;

    /** The number of entries between heap estimates of a frequent pattern. */
    private static final int ENTRIES_PER_HEAP_ESTIMATE = 64;

    private final long bytesMax;
    private final PatternRegistryTable trackedPatterns;
    /** The patterns merged for the current message. */
    private final List<LogPattern> pendingMerges = new ArrayList<>();

    private PatternMiner miner = newMiner();

    /**
     * A copy of the miner from the start of re-mining. Ids would not suffice to recognize a known pattern, because a
     * relearned pattern gets its id from its first message. The copy goes before an eviction.
     */
    private @Nullable PatternMiner formerMiner;

    /**
     * The eviction threshold. It exceeds {@link #bytesMax} only if edited patterns, which are never evicted, nearly
     * fill the limit.
     */
    private long evictAboveBytes;

    private boolean lastEntryWasFirstOfPattern;

    /** A logical clock for the LRU order. */
    private long lruClock;

    /** The number of patterns evicted since the last {@link #takeChanges}. */
    private long evicted;

    private long evictedEntries;

    /** @param bytesMax the approximate heap limit */
    public LogPatternRegistry(long bytesMax) {
        this.bytesMax = bytesMax;
        this.evictAboveBytes = bytesMax;
        this.trackedPatterns = new PatternRegistryTable(bytesMax / OPEN_SHARE_DIVISOR);
    }

    /**
     * Creates a miner without a heap limit of its own. The registry does the eviction, because it knows the statistics
     * and the user edits.
     */
    private PatternMiner newMiner() {
        return new PatternMiner(Long.MAX_VALUE, retired -> {
            // The miner reports both merged and evicted patterns. Only a merged pattern resolves to another one.
            if (retired.current() != retired) {
                pendingMerges.add(retired);
            }
        });
    }

    /** Adds a pattern in its stored form. Patterns are restored before the first message, the least recently stored one first. */
    public void restore(byte[] stored) {
        trackedPatterns.add(PatternRegistryEntry.restore(StoredPattern.read(stored), miner)).lastUse = ++lruClock;
        compressOrEvictIfFull();
    }

    /**
     * Counts an entry. It adds at most one pattern to {@link #changedCount}.
     *
     * @param timeMillis the time of the entry, which can be wrong by years
     * @param receivedMillis when the server received it
     * @param level as {@code LogEntryLevel.text()}
     * @param body the whole entry, for examples
     */
    public Mined add(String message, long timeMillis, long receivedMillis, String level, String body) {
        return countEntry(
                "",
                "",
                miner.add(message, body, Map.of(), LogEntryLevel.of(level)),
                timeMillis,
                receivedMillis,
                level,
                body);
    }

    /**
     * Counts a parsed entry, or a stored record during re-mining. The record's former pattern id then redirects to the
     * entry's pattern, unless another pattern owns that id.
     *
     * @param formerId empty if the record has none
     */
    public Mined add(String source, String formerId, ParsedLogEntry entry, long receivedMillis) {
        return countEntry(
                source,
                formerId,
                miner.add(entry),
                timeMillis(entry, receivedMillis),
                receivedMillis,
                entry.level().text(),
                entry.body());
    }

    private static long timeMillis(ParsedLogEntry entry, long receivedMillis) {
        return entry.timeNanos() == 0 ? receivedMillis : Math.floorDiv(entry.timeNanos(), 1_000_000);
    }

    /**
     * Subtracts a stored record from the pattern that has counted it. That is the pattern which it matches, a pattern
     * which that one was split from, or the pattern of its id. No pattern has counted it if its own was evicted. It adds
     * at most one pattern to {@link #changedCount}.
     */
    public void subtract(String patternId, ParsedLogEntry entry, long receivedMillis) {
        LogPattern pattern = miner.add(entry);
        LogMessageTokens tokens = miner.lastMessageTokens();
        PatternRegistryEntry candidate = registerAndApplyPendingMerges(pattern);
        if (tokens.tryMergeTokensToMatch(pattern.tokens())) {
            candidate = findOrCreateSplitChild(candidate, tokens);
        }
        tokens.releaseMessage();
        while (candidate != null && !trySubtract(candidate, entry, receivedMillis)) {
            candidate =
                    candidate.splitFrom.isEmpty() ? null : trackedPatterns.get(SmallHashSets.ofId(candidate.splitFrom));
        }
        PatternRegistryEntry named = candidate == null ? trackedPatterns.get(SmallHashSets.ofId(patternId)) : null;
        if (named != null) {
            var _ = trySubtract(named, entry, receivedMillis);
        }
        compressOrEvictIfFull();
    }

    private boolean trySubtract(PatternRegistryEntry trackedPattern, ParsedLogEntry entry, long receivedMillis) {
        long millis = timeMillis(entry, receivedMillis);
        String level = entry.level().text();
        boolean hasCounted = trackedPattern.statistics().mayHaveCounted(millis, receivedMillis, level);
        if (hasCounted) {
            trackedPatterns.openForUpdate(trackedPattern).statistics.subtractEntry(millis, receivedMillis, level);
        }
        return hasCounted;
    }

    /**
     * Clears the examples and values of the patterns that may quote a source, and all statistics of those that no other
     * source has used. {@link #regroup} then removes the latter. Returns whether there are any.
     *
     * @param beforeChange runs before each pattern that is added to {@link #changedCount}
     */
    public boolean forget(PurgedSource source, Runnable beforeChange) {
        List<PatternRegistryEntry> quoting = trackedPatterns.all().stream()
                .filter(entry -> entry.statistics().mayQuote(source))
                .toList();
        for (PatternRegistryEntry entry : quoting) {
            beforeChange.run();
            if (!trackedPatterns.openForUpdate(entry).statistics.forget(source)) {
                entry.clearStatistics();
            }
            trackedPatterns.updateHeapUsage(entry);
        }
        return !quoting.isEmpty();
    }

    /**
     * Adds the log entry that the miner has just tokenized to the statistics of its pattern, or of the child pattern if
     * that is split.
     *
     * @param formerId the entry's pattern id before re-mining; empty if none
     */
    private Mined countEntry(
            String source,
            String formerId,
            LogPattern pattern,
            long timeMillis,
            long receivedMillis,
            String level,
            String body) {
        LogMessageTokens tokens = miner.lastMessageTokens();
        PatternRegistryEntry trackedPattern = registerAndApplyPendingMerges(pattern);
        // Variable values can be read by position only if the message's tokens align with the template.
        boolean isAligned = tokens.tryMergeTokensToMatch(pattern.tokens());
        trackedPattern = isAligned ? findOrCreateSplitChild(trackedPattern, tokens) : trackedPattern;
        trackedPattern.lastUse = ++lruClock;
        PatternRegistryEntry.OpenState state = trackedPatterns.openForUpdate(trackedPattern);
        state.statistics.recordEntry(source, timeMillis, receivedMillis, level, body);
        state.statistics.recordVariableValues(tokens, isAligned ? state.variables : 0);
        tokens.releaseMessage();
        if (!formerId.isEmpty()
                && !formerId.equals(state.mined.id())
                && trackedPatterns.get(SmallHashSets.ofId(formerId)) == null) {
            trackedPattern.addFormerId(SmallHashSets.ofId(formerId));
        }
        long count = state.statistics.count();
        lastEntryWasFirstOfPattern = count == 1;
        // A pattern's statistics grow fastest during its first entries, so each of those is measured.
        if (count % ENTRIES_PER_HEAP_ESTIMATE == 0 || count < ENTRIES_PER_HEAP_ESTIMATE / 2) {
            trackedPatterns.updateHeapUsage(trackedPattern);
        }
        compressOrEvictIfFull();
        return state.mined;
    }

    /** Whether the entry that was added last is the only one of its pattern. */
    public boolean lastEntryWasFirstOfPattern() {
        return lastEntryWasFirstOfPattern;
    }

    /**
     * Copies the patterns for {@link #addToFormerPatterns}, before re-mining resets them.
     *
     * @param purgedSource the patterns of only this source are left out, so that the retry of a failed upload has their
     *     first occurrences; empty if none
     * @return the copy, which {@link #restoreFormerPatterns} takes after a restart
     */
    public List<FormerPattern> keepFormerPatterns(String purgedSource) {
        List<FormerPattern> former = new ArrayList<>();
        for (PatternRegistryEntry entry : trackedPatterns.all()) {
            if (entry.pattern != null
                    && (entry.isEdited()
                            || (entry.count() > 0 && !entry.statistics().isOnlyFrom(purgedSource)))) {
                former.add(new FormerPattern(
                        entry.id, entry.tokenizedTemplate(), entry.pattern.toStored(), entry.isEdited()));
            }
        }
        discardFormerPatterns();
        restoreFormerPatterns(former);
        return former;
    }

    /** Adds to the copy of the patterns from before re-mining. */
    public void restoreFormerPatterns(List<FormerPattern> former) {
        PatternMiner copy = formerMiner == null ? new PatternMiner(Long.MAX_VALUE, _ -> {}) : formerMiner;
        former.forEach(each -> each.addTo(copy));
        formerMiner = copy;
    }

    public boolean hasFormerPatterns() {
        return formerMiner != null;
    }

    /** Returns whether the entry matches none of the patterns from before re-mining; false if their copy is gone. */
    public boolean addToFormerPatterns(ParsedLogEntry entry) {
        return formerMiner != null && formerMiner.addAndCheckIfNew(entry);
    }

    public void discardFormerPatterns() {
        formerMiner = null;
    }

    /** Applies the miner's pending merges and returns the pattern's registry entry. */
    private PatternRegistryEntry registerAndApplyPendingMerges(LogPattern pattern) {
        PatternRegistryEntry trackedPattern = trackedPatterns.get(pattern.hash());
        if (trackedPattern == null) {
            trackedPattern = trackedPatterns.add(
                    new PatternRegistryEntry(pattern.hash(), pattern.tokenizedTemplate(), pattern, ""));
        }
        if (!pendingMerges.isEmpty()) {
            var _ = trackedPatterns.openForUpdate(trackedPattern);
            trackedPattern.widen(pattern.tokenizedTemplate());
            for (LogPattern mergedPattern : pendingMerges) {
                // A pattern created for the current message has no registry entry yet.
                PatternRegistryEntry narrower = trackedPatterns.get(mergedPattern.hash());
                if (narrower != null) {
                    trackedPattern.absorb(narrower);
                    trackedPatterns.remove(narrower);
                }
            }
            pendingMerges.clear();
            trackedPatterns.updateHeapUsage(trackedPattern);
        }
        return trackedPattern;
    }

    /** Returns the child pattern for the message's values, creating it if needed, or the parent if no split applies. */
    private PatternRegistryEntry findOrCreateSplitChild(PatternRegistryEntry parent, LogMessageTokens tokens) {
        PatternRegistryEntry trackedPattern = parent;
        // Each iteration descends into the child pattern of one split variable.
        for (int position; (position = trackedPattern.splitPosition()) >= 0; ) {
            String value = tokens.text(position, PatternVariableStats.CHARS_MAX);
            long id = PatternStrings.hash(trackedPattern.id * LogMessageTokens.COUNT_MAX + position, value);
            PatternRegistryEntry child = trackedPatterns.get(id);
            if (child == null) {
                if (trackedPatterns.splitChildren(trackedPattern).size() >= SPLIT_VALUES_MAX) {
                    break;
                }
                // A value that looks like a placeholder must not become a variable.
                String text = value.endsWith(LogMessageTokens.PLACEHOLDER) ? value + " " : value;
                String tokenizedTemplate =
                        TokenizedTemplate.replace(trackedPattern.tokenizedTemplate(), 1L << position, text);
                child = trackedPatterns.add(
                        new PatternRegistryEntry(id, tokenizedTemplate, null, SmallHashSets.toId(trackedPattern.id)));
            }
            trackedPattern = child;
        }
        return trackedPattern;
    }

    private void compressOrEvictIfFull() {
        while (estimateHeapBytes() > evictAboveBytes) {
            if (!trackedPatterns.closeOldestIfAbove(bytesMax / OPEN_SHARE_UNDER_PRESSURE_DIVISOR)) {
                evictIfAbove(evictAboveBytes, bytesMax);
            }
        }
    }

    /** Evicts patterns if heap usage exceeds the limit. The registry can grow again afterwards. */
    public void shrinkTo(long limit) {
        for (boolean hasOpen = true; hasOpen && estimateHeapBytes() > limit; ) {
            hasOpen = trackedPatterns.closeOldestIfAbove(limit / OPEN_SHARE_UNDER_PRESSURE_DIVISOR);
        }
        if (estimateHeapBytes() > limit) {
            evictIfAbove(limit, limit);
        }
    }

    /** Discards the former patterns, and evicts if that does not suffice. */
    private void evictIfAbove(long threshold, long limit) {
        discardFormerPatterns();
        if (estimateHeapBytes() > threshold) {
            evict(limit);
        }
    }

    /**
     * Evicts down to 7/8 of the limit, to amortize the sort. Single-entry patterns go first unless they are recent, so
     * a flood of unique messages does not displace established patterns. The rest go in LRU order.
     */
    private void evict(long limit) {
        List<PatternRegistryEntry> evictionOrder = new ArrayList<>(trackedPatterns.all());
        evictionOrder.removeIf(PatternRegistryEntry::isEdited);
        evictionOrder.sort(Comparator.comparingLong(candidate -> candidate.lastUse));
        // This stable sort moves single-entry patterns to the front, sparing the most recently used eighth.
        evictionOrder
                .subList(0, evictionOrder.size() - evictionOrder.size() / 8)
                .sort(Comparator.comparing(candidate -> candidate.count() > 1));
        List<LogPattern> victims = new ArrayList<>();
        long minerBytes = miner.bytesAfterIndexRebuild();
        for (PatternRegistryEntry candidate : evictionOrder) {
            if (FIXED_BYTES + minerBytes + trackedPatterns.bytes() <= limit / 8 * 7) {
                break;
            }
            if (candidate.pattern != null) {
                victims.add(candidate.pattern);
                minerBytes -= PatternMiner.retainedBytes(candidate.pattern);
            }
            evicted++;
            evictedEntries += candidate.count();
            trackedPatterns.remove(candidate);
        }
        miner.evictAndRebuildIndexes(victims);
        // Leave headroom, so that unevictable patterns do not trigger an eviction pass for every message.
        evictAboveBytes = Math.max(bytesMax, estimateHeapBytes() + bytesMax / 16);
    }

    /**
     * Applies an edit of a user. It adds at most 100 patterns to {@link #changedCount}.
     *
     * @throws io.synap.protocol.error.SynapException if the edit is not possible; nothing changes then
     */
    public void applyUserEdit(byte[] edit) {
        new PatternEditor(trackedPatterns).apply(SnakeCaseJson.read(edit, PatternEdit.class));
        compressOrEvictIfFull();
    }

    /**
     * Clears all counts and removes all unedited patterns, before retained entries are re-mined. Adds at most 400
     * patterns to {@link #changedCount}.
     */
    public void resetForRemining() {
        for (PatternRegistryEntry trackedPattern : List.copyOf(trackedPatterns.all())) {
            if (trackedPattern.isEdited()) {
                var _ = trackedPatterns.openForUpdate(trackedPattern);
                trackedPattern.clearStatistics();
                trackedPatterns.updateHeapUsage(trackedPattern);
            } else {
                trackedPatterns.remove(trackedPattern);
            }
        }
        regroup();
    }

    /**
     * Removes the unedited patterns without entries, after the retained records were subtracted and before they are
     * re-mined. A pattern that counts expired records keeps its template, because those cannot be regrouped.
     */
    public void regroup() {
        miner = newMiner();
        for (PatternRegistryEntry trackedPattern : List.copyOf(trackedPatterns.all())) {
            if (trackedPattern.isEdited() || trackedPattern.count() > 0) {
                trackedPattern.moveTo(miner);
            } else {
                trackedPatterns.remove(trackedPattern);
            }
        }
    }

    /** Returns the edited patterns that may have counted an entry which was received at or after this time. */
    public List<Long> editedPatternsUsedSince(long millis) {
        return trackedPatterns.all().stream()
                .filter(PatternRegistryEntry::isEdited)
                // The entries of a split pattern count in its children.
                .filter(entry ->
                        entry.splitPosition() >= 0 || entry.statistics().hasReceivedSince(millis))
                .map(entry -> entry.id)
                .toList();
    }

    /**
     * Removes those of the edited patterns that have no entries and no children. Adds at most 400 patterns to
     * {@link #changedCount}.
     */
    public void removeUnused(Set<Long> ids) {
        List<LogPattern> victims = new ArrayList<>();
        // The removal of its last child leaves a split pattern unused.
        for (boolean hasRemoved = true; hasRemoved; ) {
            hasRemoved = false;
            for (long id : ids) {
                PatternRegistryEntry entry = trackedPatterns.get(id);
                if (entry != null
                        && entry.count() == 0
                        && trackedPatterns.splitChildren(entry).isEmpty()) {
                    new PatternEditor(trackedPatterns).remove(entry);
                    if (entry.pattern != null) {
                        victims.add(entry.pattern);
                    }
                    hasRemoved = true;
                }
            }
        }
        if (!victims.isEmpty()) {
            miner.evictAndRebuildIndexes(victims);
        }
    }

    /** The size that {@link Changes#changed} would have. */
    public int changedCount() {
        return trackedPatterns.changedCount();
    }

    /** Returns what has changed since the last call. */
    public Changes takeChanges() {
        Changes changes = trackedPatterns.takeChanges(evicted);
        evicted = 0;
        return changes;
    }

    /** The entry count of the patterns that this object has evicted. */
    long evictedEntries() {
        return evictedEntries;
    }

    /** The estimated heap usage. */
    public long estimateHeapBytes() {
        return FIXED_BYTES + miner.bytes() + trackedPatterns.bytes() + (formerMiner == null ? 0 : formerMiner.bytes());
    }
}

package io.synap.logs.mining.pattern;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The patterns of a project, with their statistics and the edits of users. Confined to one thread at a time. */
public final class LogPatternRegistry {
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

    /** So many values of a split variable get patterns of their own. The others stay with the split pattern. */
    static final int SPLIT_VALUES_MAX = 50;

    /** An empty registry with its miner. */
    private static final int FIXED_BYTES = 2_200;

    /** A busy pattern is measured after so many entries. */
    private static final int ENTRIES_PER_MEASURE = 64;

    private final long bytesMax;
    private final PatternRegistryTable trackedPatterns;
    /** The patterns merged for the current message. */
    private final List<LogPattern> merged = new ArrayList<>();

    private PatternMiner miner = newMiner();
    /** Above {@link #bytesMax} only if the edited patterns alone need nearly as much. */
    private long evictAboveBytes;

    private boolean wasFirst;
    private long uses;
    private long evicted;
    private long evictedEntries;

    /** @param bytesMax about how much heap it may use */
    public LogPatternRegistry(long bytesMax) {
        this.bytesMax = bytesMax;
        this.evictAboveBytes = bytesMax;
        this.trackedPatterns = new PatternRegistryTable(bytesMax / 8);
    }

    /** The registry decides what is evicted, because it knows the statistics and the edits. */
    private PatternMiner newMiner() {
        return new PatternMiner(Long.MAX_VALUE, ended -> {
            if (ended.current() != ended) {
                merged.add(ended);
            }
        });
    }

    /** Adds a pattern in its stored form. Patterns are restored before the first message, the least recently stored one first. */
    public void restore(byte[] stored) {
        trackedPatterns.add(PatternRegistryEntry.restore(StoredPattern.read(stored), miner)).lastUse = ++uses;
        evictIfFull();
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
        return count("", miner.add(message, body, Map.of()), timeMillis, receivedMillis, level, body);
    }

    /**
     * Counts a parsed entry, or a stored record after {@link #reset}. The id in the record leads to the entry's pattern afterwards,
     * unless another pattern has it.
     *
     * @param formerId empty if the record has none
     */
    public Mined add(String formerId, ParsedLogEntry entry, long receivedMillis) {
        long millis = entry.timeNanos() == 0 ? receivedMillis : Math.floorDiv(entry.timeNanos(), 1_000_000);
        return count(
                formerId,
                miner.add(entry),
                millis,
                receivedMillis,
                entry.level().text(),
                entry.body());
    }

    private Mined count(
            String formerId, LogPattern pattern, long timeMillis, long receivedMillis, String level, String body) {
        LogMessageTokens tokens = miner.tokens();
        PatternRegistryEntry trackedPattern = pageOf(pattern);
        boolean hasValues = tokens.alignWith(pattern.tokens());
        trackedPattern = hasValues ? afterSplits(trackedPattern, tokens) : trackedPattern;
        trackedPattern.lastUse = ++uses;
        PatternRegistryEntry.Open open = trackedPatterns.change(trackedPattern);
        open.statistics.add(timeMillis, receivedMillis, level, body);
        open.statistics.addValues(tokens, hasValues ? open.variables : 0);
        tokens.release();
        if (!formerId.isEmpty()
                && !formerId.equals(open.mined.id())
                && trackedPatterns.get(SmallHashSets.ofId(formerId)) == null) {
            trackedPattern.replaces(SmallHashSets.ofId(formerId));
        }
        long count = open.statistics.count();
        wasFirst = count == 1;
        if (count % ENTRIES_PER_MEASURE == 0 || count < ENTRIES_PER_MEASURE / 2) {
            trackedPatterns.measure(trackedPattern);
        }
        evictIfFull();
        return open.mined;
    }

    /** Whether the entry that was added last is the only one of its pattern. */
    public boolean wasFirst() {
        return wasFirst;
    }

    /** The tracked form of a pattern, after the merges that the miner has just made. */
    private PatternRegistryEntry pageOf(LogPattern pattern) {
        PatternRegistryEntry trackedPattern = trackedPatterns.get(pattern.hash());
        if (trackedPattern == null) {
            trackedPattern =
                    trackedPatterns.add(new PatternRegistryEntry(pattern.hash(), pattern.pieces(), pattern, ""));
        }
        if (!merged.isEmpty()) {
            var _ = trackedPatterns.change(trackedPattern);
            trackedPattern.widen(pattern.pieces());
            for (LogPattern each : merged) {
                // The pattern of this very message is not tracked.
                PatternRegistryEntry narrower = trackedPatterns.get(each.hash());
                if (narrower != null) {
                    trackedPattern.absorb(narrower);
                    trackedPatterns.remove(narrower);
                }
            }
            merged.clear();
            trackedPatterns.measure(trackedPattern);
        }
        return trackedPattern;
    }

    private PatternRegistryEntry afterSplits(PatternRegistryEntry whole, LogMessageTokens tokens) {
        PatternRegistryEntry trackedPattern = whole;
        // Each round fills another variable.
        for (int position; (position = trackedPattern.splitPosition()) >= 0; ) {
            String value = tokens.text(position, PatternVariableStats.CHARS_MAX);
            long id = PatternStrings.hash(trackedPattern.id * LogMessageTokens.COUNT_MAX + position, value);
            PatternRegistryEntry own = trackedPatterns.get(id);
            if (own == null) {
                if (trackedPatterns.splitFrom(trackedPattern).size() >= SPLIT_VALUES_MAX) {
                    break;
                }
                // A value that looks like a placeholder must not become a variable.
                String text = value.endsWith(LogMessageTokens.PLACEHOLDER) ? value + " " : value;
                String pieces = TokenizedTemplate.replace(trackedPattern.pieces(), 1L << position, text);
                own = trackedPatterns.add(
                        new PatternRegistryEntry(id, pieces, null, SmallHashSets.toId(trackedPattern.id)));
            }
            trackedPattern = own;
        }
        return trackedPattern;
    }

    private void evictIfFull() {
        while (bytes() > evictAboveBytes) {
            if (!trackedPatterns.closeOneAbove(bytesMax / 32)) {
                evict(bytesMax);
            }
        }
    }

    /** Evicts patterns if it uses more heap than this. It can grow again afterwards. */
    public void shrinkTo(long limit) {
        for (boolean hasOpen = true; hasOpen && bytes() > limit; ) {
            hasOpen = trackedPatterns.closeOneAbove(limit / 32);
        }
        if (bytes() > limit) {
            evict(limit);
        }
    }

    /**
     * Frees an eighth of the memory at once, so that the sorting is rare. Patterns with one entry go first unless they are recent,
     * so that a flood of distinct messages leaves the others alone. Then those go that were not seen for the longest time.
     */
    private void evict(long limit) {
        List<PatternRegistryEntry> byAge = new ArrayList<>(trackedPatterns.all());
        byAge.removeIf(PatternRegistryEntry::isEdited);
        byAge.sort(Comparator.comparingLong(each -> each.lastUse));
        byAge.subList(0, byAge.size() - byAge.size() / 8).sort(Comparator.comparing(each -> each.count() > 1));
        List<LogPattern> victims = new ArrayList<>();
        long minerBytes = miner.bytesKept();
        for (PatternRegistryEntry each : byAge) {
            if (FIXED_BYTES + minerBytes + trackedPatterns.bytes() <= limit / 8 * 7) {
                break;
            }
            if (each.pattern != null) {
                victims.add(each.pattern);
                minerBytes -= PatternMiner.bytesKept(each.pattern);
            }
            evicted++;
            evictedEntries += each.count();
            trackedPatterns.remove(each);
        }
        miner.evict(victims);
        evictAboveBytes = Math.max(bytesMax, bytes() + bytesMax / 16);
    }

    /**
     * Applies an edit of a user. It adds at most 100 patterns to {@link #changedCount}.
     *
     * @throws io.synap.protocol.error.SynapException if the edit is not possible; nothing changes then
     */
    public void edit(byte[] edit) {
        new PatternEditor(trackedPatterns).apply(SnakeCaseJson.read(edit, PatternEdit.class));
        evictIfFull();
    }

    /**
     * Forgets all counts and all patterns but the edits of users, before the retained entries are added again. It adds at most
     * 400 patterns to {@link #changedCount}.
     */
    public void reset() {
        miner = newMiner();
        for (PatternRegistryEntry each : List.copyOf(trackedPatterns.all())) {
            if (each.isEdited()) {
                var _ = trackedPatterns.change(each);
                each.restart(miner);
                trackedPatterns.measure(each);
            } else {
                trackedPatterns.remove(each);
            }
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

    /** About how much heap it uses. */
    public long bytes() {
        return FIXED_BYTES + miner.bytes() + trackedPatterns.bytes();
    }
}

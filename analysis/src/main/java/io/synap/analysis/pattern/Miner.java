package io.synap.analysis.pattern;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Groups messages into patterns, one message at a time, with nothing known beforehand. The same messages in the same order give
 * the same patterns. Its memory is bounded: it evicts the patterns that were not seen for the longest time. Confined to one thread.
 */
public final class Miner {
    /** The heap that an entry of {@link #byTokens} takes. */
    private static final int ENTRY_BYTES = 64;

    private final long bytesMax;
    private final Consumer<LogPattern> ended;
    private final Masker masker = new Masker();
    private final Contexts contexts = new Contexts();
    private final Set<LogPattern> patterns = new LinkedHashSet<>();
    /** By the hash of a message's tokens, so that most messages need one lookup. */
    private final Map<Long, LogPattern> byTokens = new HashMap<>();

    private final Map<Long, Neighbours> byLayout = new HashMap<>();
    private long patternBytes;
    /** Merged patterns stay in {@link #byTokens} until the next eviction. */
    private long mergedBytes;

    private long messages;
    private long created;
    private long evicted;

    /**
     * @param bytesMax about how much heap it may use
     * @param ended gets each pattern that is merged into another one, or evicted; that pattern does not change afterwards
     */
    public Miner(long bytesMax, Consumer<LogPattern> ended) {
        this.bytesMax = bytesMax;
        this.ended = ended;
    }

    /**
     * Returns the pattern of a message. Later messages can merge it into another one, see {@link LogPattern#current}.
     *
     * @param start where the message starts in the line
     */
    public LogPattern add(String line, int start) {
        Tokens tokens = masker.mask(line, start);
        Long hash = tokens.hash();
        LogPattern pattern = byTokens.get(hash);
        if (pattern == null) {
            if (patternBytes + mergedBytes + (long) byTokens.size() * ENTRY_BYTES > bytesMax) {
                evict();
            }
            pattern = learn(tokens);
            byTokens.put(hash, pattern);
        }
        pattern = pattern.current();
        pattern.used(++messages);
        return pattern;
    }

    /** The patterns that were neither merged nor evicted, the oldest first. */
    public Collection<LogPattern> patterns() {
        return Collections.unmodifiableSet(patterns);
    }

    /** How many patterns were evicted. */
    public long evicted() {
        return evicted;
    }

    private LogPattern learn(Tokens tokens) {
        int[] values = tokens.toArray();
        for (Long simpler : tokens.simplerHashes()) {
            LogPattern known = byTokens.get(simpler);
            if (known != null) {
                return known;
            }
        }
        Neighbours neighbours = byLayout.computeIfAbsent(Neighbours.layout(values), layout -> new Neighbours());
        LogPattern pattern = neighbours.match(values);
        if (pattern != null) {
            return pattern;
        }
        pattern = new LogPattern(tokens, created++);
        patterns.add(pattern);
        patternBytes += pattern.bytes();
        neighbours.add(pattern);
        // Each merge removes a pattern, and can make the next one possible.
        for (Neighbours.Merge merge; (merge = neighbours.mergeWith(pattern, contexts)) != null; ) {
            pattern = merge(merge, neighbours);
        }
        return pattern;
    }

    private LogPattern merge(Neighbours.Merge merge, Neighbours neighbours) {
        LogPattern oldest = Collections.min(merge.patterns(), Comparator.comparingLong(LogPattern::number));
        for (LogPattern each : merge.patterns()) {
            patternBytes -= each.bytes();
            neighbours.remove(each);
            if (each != oldest) {
                mergedBytes += each.bytes();
                each.mergeInto(oldest);
                end(each);
            }
        }
        oldest.widen(merge.positions());
        patternBytes += oldest.bytes();
        neighbours.add(oldest);
        if (Long.bitCount(merge.positions()) == 1 && merge.patterns().size() > 2) {
            contexts.learn(oldest.tokens(), Long.numberOfTrailingZeros(merge.positions()));
        }
        return oldest;
    }

    private void end(LogPattern pattern) {
        patterns.remove(pattern);
        ended.accept(pattern);
    }

    /** Frees a quarter of the memory at once, so that the sorting is rare. */
    private void evict() {
        List<LogPattern> byAge = new ArrayList<>(patterns);
        byAge.sort(Comparator.comparingLong(LogPattern::lastUse));
        for (LogPattern each : byAge) {
            if (patternBytes + (long) patterns.size() * ENTRY_BYTES <= bytesMax / 4 * 3) {
                break;
            }
            byLayout.computeIfPresent(Neighbours.layout(each.tokens()), (layout, neighbours) -> {
                neighbours.remove(each);
                return neighbours.isEmpty() ? null : neighbours;
            });
            patternBytes -= each.bytes();
            evicted++;
            end(each);
        }
        // A message of a wider pattern finds it again among its neighbours.
        byTokens.clear();
        mergedBytes = 0;
        patterns.forEach(each -> byTokens.put(Tokens.hash(each.tokens(), each.tokens().length), each));
    }
}

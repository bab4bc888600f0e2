package io.synap.logs.mining.pattern;

import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.ParsedLogEntry;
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
import org.jspecify.annotations.Nullable;

/**
 * An online, deterministic log template miner that needs no training data. Confined to one thread.
 *
 * <p>{@link VariableMasker} tokenizes each message, and a known token hash resolves with one lookup. Other messages
 * match a wildcard pattern or start a pattern of their own. That pattern can merge with patterns of the same layout,
 * meaning equal token count and punctuation ({@link PatternMergeCandidates}), or with similar ones
 * ({@link SimilarPatternIndex}). Both happen only within one of the {@link SeverityClasses}.
 *
 * <p>In a merge the oldest pattern survives and is widened: it gets wildcards where the patterns differ. A pinned
 * pattern (user-edited or legacy) never merges. LRU eviction bounds the memory.
 */
public final class PatternMiner {
    /** More quoted sentences than this within the same text are free text, such as search queries. */
    private static final int QUOTED_SENTENCES_MAX = 256;

    private static final int SENTENCE_CONTEXTS_MAX = 64;

    /** The heap that an entry of {@link #patternsByTokenHash} takes. */
    static final int ENTRY_BYTES = 60;

    static final int LAYOUT_BYTES = 140;

    private final long bytesMax;
    private final Consumer<LogPattern> retiredListener;
    private final VariableMasker masker = new VariableMasker();

    /** The words seen as variable values. They count as evidence for merging other patterns that contain them. */
    private final PatternVariableHints hints = new PatternVariableHints();

    private final Set<LogPattern> patterns = new LinkedHashSet<>();
    /**
     * Patterns keyed by token hash, both of seen messages and of the patterns themselves, so that most messages need
     * one lookup.
     */
    private final Map<Long, LogPattern> patternsByTokenHash = new HashMap<>();

    private final Map<Long, PatternMergeCandidates> candidatesByLayoutHash = new HashMap<>();
    private final SimilarPatternIndex similarIndex = new SimilarPatternIndex();

    /**
     * The patterns stored under the legacy (version 0) mining rules. They are matched first and never change, so that
     * their ids stay valid.
     */
    private final Version0Patterns legacyPatterns = new Version0Patterns(masker);

    private boolean hasVersion1Patterns;
    /** The number of patterns that quoted sentences have added, by the salted hash of the text around the quotes. */
    private final Map<Long, Integer> sentencesByContext = new HashMap<>();

    private long patternBytes;
    /**
     * The heap size of patterns that were merged into others. {@link #patternsByTokenHash} references them until the next
     * eviction.
     */
    private long mergedBytes;

    private long messageCount;
    private long createdCount;
    private long evictedCount;

    /**
     * @param bytesMax about how much heap it may use
     * @param retiredListener gets each pattern that is merged into another one, or evicted; that pattern does not change afterwards
     */
    public PatternMiner(long bytesMax, Consumer<LogPattern> retiredListener) {
        this.bytesMax = bytesMax;
        this.retiredListener = retiredListener;
    }

    /**
     * Returns the pattern of a message. Later messages can merge it into another one, see {@link LogPattern#current}.
     *
     * @param start where the message starts in the line
     */
    public LogPattern add(String line, int start) {
        return addTokenized(masker.mask(line, start), line, start, SeverityClasses.ROUTINE);
    }

    /** Returns the pattern of a parsed log entry, creating or merging patterns as needed. */
    public LogPattern add(ParsedLogEntry entry) {
        return add(entry.message(), entry.body(), entry.fields(), entry.level());
    }

    /** Adds an entry, and returns whether it has started a pattern that did not merge into an older one. */
    boolean addAndCheckIfNew(ParsedLogEntry entry) {
        long nextNumber = createdCount;
        boolean isNew = add(entry).number() >= nextNumber;
        lastMessageTokens().releaseMessage();
        return isNew;
    }

    LogPattern add(String message, String body, Map<String, String> fields, LogEntryLevel level) {
        LogPattern legacyPattern = legacyPatterns.findIfLikely(message);
        if (legacyPattern != null) {
            return legacyPattern;
        }
        // Restore the parts that the log parser split off but that identify the event: the HTTP request, and a device
        // message code such as %LINK-3-UPDOWN.
        String text = HttpRequestAttributes.withRequest(NestedHeader.withCode(message, body), fields);
        LogMessageTokens tokens = masker.mask(text, 0);
        legacyPattern = legacyPatterns.isEmpty()
                ? null
                : legacyPatterns.find(text, message, body, patternsByTokenHash.containsKey(tokens.hash()));
        return legacyPattern != null ? legacyPattern : addTokenized(tokens, text, 0, SeverityClasses.of(level));
    }

    private LogPattern addTokenized(LogMessageTokens tokens, String text, int start, int severity) {
        long hash = tokens.hash();
        LogPattern pattern = patternsByTokenHash.get(hash);
        if (pattern == null || !accepts(pattern.current(), tokens, severity)) {
            // The severity class that has these tokens first gets the plain hash.
            long saltedHash = SeverityClasses.salt(hash, severity);
            hash = pattern == null ? hash : saltedHash;
            pattern = patternsByTokenHash.get(saltedHash);
        }
        if (pattern == null) {
            if (bytes() > bytesMax) {
                evictLeastRecentlyUsed();
            }
            pattern = masker.hasQuotedSentence()
                    ? matchOrCreateQuoted(hash, text, start, severity).current()
                    : matchOrCreate(hash, tokens, severity).current();
            pattern.addMessageHash(hash);
            patternsByTokenHash.put(hash, pattern);
        }
        // The cached pattern may have been merged; continue with the survivor.
        pattern = pattern.current();
        if (pattern.hintCountAtMergeCheck() != hints.size()) {
            // Hints learned from other patterns since the last check may enable a merge.
            pattern = mergeUntilStable(pattern, /* hasNoSimilar= */ false);
        }
        pattern.markUsed(++messageCount);
        return pattern;
    }

    /** Mines a quoted sentence word by word, unless a version 1 pattern or its variation shows that it is a value. */
    private LogPattern matchOrCreateQuoted(long id, String text, int start, int severity) {
        LogMessageTokens asValue = masker.mask(text, start, /* version= */ 1);
        long context = SeverityClasses.salt(asValue.hash(), severity);
        int sentences = sentencesByContext.getOrDefault(context, 0);
        LogPattern pattern = hasVersion1Patterns ? matchVersion1(asValue, severity) : null;
        if (pattern == null && sentences >= QUOTED_SENTENCES_MAX && asValue.wordCount() > 0) {
            pattern = addTokenized(asValue, text, start, severity);
        }
        LogMessageTokens tokens = masker.mask(text, start);
        if (pattern != null) {
            return pattern;
        }
        int countBefore = patterns.size();
        pattern = matchOrCreate(id, tokens, severity);
        sentencesByContext.put(context, sentences + patterns.size() - countBefore);
        if (sentencesByContext.size() > SENTENCE_CONTEXTS_MAX) {
            sentencesByContext.values().remove(Collections.min(sentencesByContext.values()));
        }
        return pattern;
    }

    /** A pattern takes a message of another severity class only if both have the same text. */
    private static boolean accepts(LogPattern pattern, LogMessageTokens tokens, int severity) {
        return pattern.hasSeverity(severity)
                || (pattern.hash() == tokens.hash() && pattern.wildcards() == 0 && !tokens.isUnspecific());
    }

    /** Returns the version 1 pattern that covers these tokens under its own rules, or null. */
    private @Nullable LogPattern matchVersion1(LogMessageTokens tokens, int severity) {
        LogPattern known = patternsByTokenHash.get(tokens.hash());
        known = known != null ? known.current() : match(tokens.toArray(), severity);
        if (known != null && known.isVersion1() && known.hasSeverity(severity)) {
            return known;
        }
        LogPattern message = new LogPattern(tokens.hash(), tokens, createdCount, /* version= */ 1, severity);
        return coveringPattern(similarIndex.find(message, /* isMessage= */ true, hints));
    }

    /** Returns the existing pattern if it has variables wherever the message differs, and refreshes its LRU position. */
    private @Nullable LogPattern coveringPattern(@Nullable TemplateDiff diff) {
        if (diff == null || !diff.justifiesMergeAlone() || !diff.isCoveredByExistingTemplate()) {
            return null;
        }
        similarIndex.add(diff.existing());
        return diff.existing();
    }

    /** The tokens of the last message, which are valid until the next one. */
    LogMessageTokens lastMessageTokens() {
        return masker.tokens();
    }

    /** Restores a pattern from its stored state. */
    LogPattern restore(long id, String tokenizedTemplate, LogPattern.Stored stored) {
        LogPattern pattern = new LogPattern(id, tokenizedTemplate, stored);
        hasVersion1Patterns |= pattern.isVersion1();
        createdCount = Math.max(createdCount, pattern.number() + 1);
        patterns.add(pattern);
        addMergeCandidate(pattern);
        index(pattern);
        // The stored contexts are the hints that this pattern contributed.
        for (long wordHash : stored.contexts()) {
            var _ = hints.add(wordHash);
        }
        return pattern;
    }

    /** The estimated heap usage. */
    long bytes() {
        return patternBytes
                + mergedBytes
                + similarIndex.bytes()
                + legacyPatterns.bytes()
                + (long) (patternsByTokenHash.size() + hints.size()) * ENTRY_BYTES
                + (long) candidatesByLayoutHash.size() * LAYOUT_BYTES;
    }

    /** The estimated heap usage after rebuilding the indexes without evicting any pattern. */
    long bytesAfterIndexRebuild() {
        return patterns.stream().mapToLong(PatternMiner::retainedBytes).sum()
                + similarIndex.bytes()
                + (long) hints.size() * ENTRY_BYTES
                + (long) candidatesByLayoutHash.size() * LAYOUT_BYTES;
    }

    static long retainedBytes(LogPattern pattern) {
        // The lookup table has one entry per message hash, one for the id, and one per severity class if the template
        // has wildcards.
        return pattern.bytes()
                + (pattern.messageHashes().length
                                + (pattern.wildcards() == 0 ? 1L : 1L + Integer.bitCount(pattern.severities())))
                        * ENTRY_BYTES;
    }

    /** The patterns that were neither merged nor evicted, the oldest first. */
    public Collection<LogPattern> patterns() {
        return Collections.unmodifiableSet(patterns);
    }

    /** The number of evicted patterns. */
    public long evictedCount() {
        return evictedCount;
    }

    private LogPattern matchOrCreate(long id, LogMessageTokens tokens, int severity) {
        int[] tokenCodes = tokens.toArray();
        LogPattern pattern = match(tokenCodes, severity);
        if (pattern != null) {
            hints.learnValues(pattern, tokenCodes, pattern.wildcards());
            return pattern;
        }
        pattern = new LogPattern(id, tokens, createdCount, LogPattern.VERSION, severity);
        LogPattern covering =
                hasVersion1Patterns && !pattern.roles().enclosed().isEmpty() ? matchVersion1(tokens, severity) : null;
        if (covering != null) {
            return covering;
        }
        TemplateDiff diff = similarIndex.find(pattern, /* isMessage= */ true, hints);
        covering = coveringPattern(diff);
        if (covering != null) {
            return covering;
        }
        createdCount++;
        patterns.add(pattern);
        addMergeCandidate(pattern);
        return mergeUntilStable(diff == null ? pattern : mergeSimilar(diff, pattern), diff == null);
    }

    /**
     * Merges repeatedly until no merge applies.
     *
     * @param hasNoSimilar whether the similarity search has just failed for this pattern
     */
    private LogPattern mergeUntilStable(LogPattern first, boolean hasNoSimilar) {
        LogPattern pattern = first;
        // Each merge removes a pattern, and can make the next one possible.
        for (boolean skipsSimilaritySearch = hasNoSimilar; !pattern.isPinned(); skipsSimilaritySearch = false) {
            PatternMergeCandidates.Merge merge =
                    getOrCreateMergeCandidates(pattern.tokens()).findMerge(pattern);
            TemplateDiff diff = merge != null || skipsSimilaritySearch
                    ? null
                    : similarIndex.find(pattern, /* isMessage= */ false, hints);
            if (merge != null) {
                pattern = mergeSameLayout(merge);
            } else if (diff != null) {
                pattern = mergeSimilar(diff, pattern);
            } else {
                break;
            }
        }
        pattern.markMergeChecked(hints.size());
        return pattern;
    }

    /** Makes a pattern a candidate for merges. */
    private void addMergeCandidate(LogPattern pattern) {
        patternBytes += pattern.bytes();
        getOrCreateMergeCandidates(pattern.tokens()).add(pattern);
        similarIndex.add(pattern);
    }

    private @Nullable LogPattern match(int[] tokens, int severity) {
        PatternMergeCandidates mergeCandidates = candidatesByLayoutHash.get(PatternMergeCandidates.layoutHash(tokens));
        return mergeCandidates == null ? null : mergeCandidates.matchAndMarkUsed(tokens, severity, patternsByTokenHash);
    }

    private PatternMergeCandidates getOrCreateMergeCandidates(int[] tokens) {
        return candidatesByLayoutHash.computeIfAbsent(
                PatternMergeCandidates.layoutHash(tokens), layout -> new PatternMergeCandidates());
    }

    /** Adds a pattern to the lookup tables. Its first message always maps to it, so no other pattern can get its id. */
    private void index(LogPattern pattern) {
        if (pattern.isVersion0()) {
            legacyPatterns.add(pattern);
            return;
        }
        patternsByTokenHash.put(pattern.hash(), pattern);
        for (long messageHash : pattern.messageHashes()) {
            patternsByTokenHash.putIfAbsent(messageHash, pattern);
        }
        if (pattern.wildcards() != 0) {
            forEachTemplateHash(pattern, hash -> patternsByTokenHash.put(hash, pattern));
            getOrCreateMergeCandidates(pattern.tokens()).addWildcardMask(pattern.wildcards());
        }
    }

    private static void forEachTemplateHash(LogPattern pattern, Consumer<Long> action) {
        long hash = LogMessageTokens.hash(pattern.tokens(), pattern.tokens().length);
        for (int rest = pattern.severities(); rest != 0; rest &= rest - 1) {
            action.accept(SeverityClasses.salt(hash, Integer.lowestOneBit(rest)));
        }
    }

    private LogPattern mergeSameLayout(PatternMergeCandidates.Merge merge) {
        return mergeIntoOldest(merge.patterns(), oldest -> {
            merge.patterns().forEach(pattern -> hints.learnValues(oldest, pattern.tokens(), merge.positions()));
            oldest.widen(merge.positions());
        });
    }

    private LogPattern mergeSimilar(TemplateDiff diff, LogPattern pattern) {
        return mergeIntoOldest(List.of(diff.existing(), pattern), diff::applyMergeAndLearnValues);
    }

    private LogPattern mergeIntoOldest(List<LogPattern> group, Consumer<LogPattern> widening) {
        LogPattern oldest = Collections.min(group, Comparator.comparingLong(LogPattern::number));
        for (LogPattern pattern : group) {
            patternBytes -= pattern.bytes();
            getOrCreateMergeCandidates(pattern.tokens()).remove(pattern);
            similarIndex.remove(pattern);
            if (pattern.wildcards() != 0) {
                forEachTemplateHash(pattern, patternsByTokenHash::remove);
            }
            if (pattern != oldest) {
                mergedBytes += pattern.bytes();
                pattern.mergeInto(oldest);
                removeAndNotify(pattern);
            }
        }
        widening.accept(oldest);
        addMergeCandidate(oldest);
        index(oldest);
        return oldest;
    }

    private void removeAndNotify(LogPattern pattern) {
        patterns.remove(pattern);
        retiredListener.accept(pattern);
    }

    /** Evicts in LRU order down to 3/4 of the limit, to amortize the sort. */
    private void evictLeastRecentlyUsed() {
        List<LogPattern> lruOrder = new ArrayList<>(patterns);
        lruOrder.sort(Comparator.comparingLong(LogPattern::lastUse));
        int count = 0;
        for (long excess = bytesAfterIndexRebuild() - bytesMax / 4 * 3;
                excess > 0 && count < lruOrder.size();
                count++) {
            excess -= retainedBytes(lruOrder.get(count));
        }
        evictAndRebuildIndexes(lruOrder.subList(0, count));
    }

    /**
     * Removes these patterns and rebuilds the indexes, dropping cached message hashes that token matching can recover.
     */
    void evictAndRebuildIndexes(List<LogPattern> victims) {
        for (LogPattern pattern : victims) {
            patternBytes -= pattern.bytes();
            evictedCount++;
            removeAndNotify(pattern);
        }
        candidatesByLayoutHash.values().removeIf(mergeCandidates -> !mergeCandidates.retainAndResetMasks(patterns));
        similarIndex.retain(patterns);
        legacyPatterns.clear();
        patternsByTokenHash.clear();
        mergedBytes = 0;
        patterns.forEach(this::index);
    }
}

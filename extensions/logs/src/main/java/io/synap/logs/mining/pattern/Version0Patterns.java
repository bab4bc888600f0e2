package io.synap.logs.mining.pattern;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Matches messages against patterns stored under the legacy mining rules ({@link LogPattern#VERSION} 0). Alert rules
 * and knowledge base entries refer to these patterns by id, so they take precedence over all others. Confined to the
 * miner's thread.
 *
 * <p>The legacy tokenizer ignores structure (nested headers, HTTP requests and quoted messages), so a message with
 * structure is tokenized a second time.
 */
final class Version0Patterns {
    /**
     * The most header columns to try. A stored pattern can include header columns if the parser did not recognize the
     * format.
     */
    private static final int COLUMNS_MAX = 16;

    private final VariableMasker masker;

    /** The legacy patterns, keyed by the token hashes of their templates and of messages that matched them. */
    private final Map<Long, LogPattern> byTokens = new HashMap<>();

    /** The wildcard positions of the legacy patterns, keyed by a hash of token count and punctuation. */
    private final Map<Long, PatternMergeCandidates> byLayout = new HashMap<>();
    /** The column from which the last line matched, which is tried first. */
    private int lastColumn;
    /** Whether the last message matched a version 0 pattern. */
    private boolean lastMessageMatched;

    Version0Patterns(VariableMasker masker) {
        this.masker = masker;
    }

    boolean isEmpty() {
        return byTokens.isEmpty();
    }

    void add(LogPattern pattern) {
        byTokens.put(pattern.hash(), pattern);
        for (long messageHash : pattern.messageHashes()) {
            byTokens.putIfAbsent(messageHash, pattern);
        }
        if (pattern.wildcards() != 0) {
            byTokens.put(LogMessageTokens.hash(pattern.tokens(), pattern.tokens().length), pattern);
            byLayout.computeIfAbsent(
                            PatternMergeCandidates.layoutHash(pattern.tokens()), _ -> new PatternMergeCandidates())
                    .addWildcardMask(pattern.wildcards());
        }
    }

    void clear() {
        byTokens.clear();
        byLayout.clear();
    }

    long bytes() {
        return (long) byTokens.size() * PatternMiner.ENTRY_BYTES + (long) byLayout.size() * PatternMiner.LAYOUT_BYTES;
    }

    /**
     * If the previous message matched a legacy pattern, looks this one up by its legacy token hash. This avoids
     * tokenizing each message under both rule versions. If it returns null, call {@link #find}.
     */
    @Nullable
    LogPattern findIfLikely(String message) {
        LogPattern pattern = lastMessageMatched
                ? byTokens.get(masker.maskAsVersion0(message, 0).hash())
                : null;
        lastMessageMatched = pattern != null;
        return pattern;
    }

    /**
     * Finds the pattern of the message that the masker has just tokenized. On a match the masker holds the matching
     * tokens; otherwise its tokens are unchanged.
     *
     * @param text the masker's input, including the message code or request
     * @param isKnownMiss whether an earlier message with these tokens matched no version 0 pattern
     */
    @Nullable
    LogPattern find(String text, String message, String body, boolean isKnownMiss) {
        boolean hasStructure = masker.differsFromLegacyTokenization() || text.length() != message.length();
        if (isKnownMiss && !hasStructure) {
            return null;
        }
        LogPattern pattern = match(hasStructure ? masker.maskAsVersion0(message, 0) : masker.tokens());
        lastMessageMatched = pattern != null;
        pattern = pattern != null || isKnownMiss ? pattern : matchWithHeader(message, body);
        // Also check the current token hash, so that no other pattern gets a version 0 pattern's id.
        return pattern != null ? pattern : byTokens.get(masker.mask(text, 0).hash());
    }

    /**
     * Tries to match the raw line from each whitespace-separated header column, because a legacy template can include
     * part of the header.
     */
    private @Nullable LogPattern matchWithHeader(String message, String body) {
        int lineEnd = body.indexOf('\n');
        String line = lineEnd < 0 ? body : body.substring(0, lineEnd);
        int messageStart = line.indexOf(message);
        // In version 0, the message of an auditd record starts at a later column.
        int lastStartIndex = messageStart < 0 || line.contains(" msg=audit(") ? line.length() - 1 : messageStart;
        int[] starts = new int[COLUMNS_MAX];
        int count = 0;
        for (int i = 0; i <= lastStartIndex && i < line.length() && count < COLUMNS_MAX; i++) {
            if (i == 0 || (line.charAt(i - 1) <= ' ' && line.charAt(i) > ' ')) {
                starts[count++] = i;
            }
        }
        for (int i = 0; i < count; i++) {
            int column = (lastColumn + i) % count;
            LogMessageTokens tokens = masker.maskAsVersion0(line, starts[column]);
            LogPattern pattern = tokens.wordCount() > 0 ? match(tokens) : null;
            if (pattern != null) {
                lastColumn = column;
                return pattern;
            }
        }
        return null;
    }

    /**
     * Looks up the tokens exactly, then through wildcards, and caches a match. Both steps also try simplified variants,
     * in which a token group such as LOCAL(0) is one variable. Returns null if nothing matches.
     */
    private @Nullable LogPattern match(LogMessageTokens tokens) {
        LogPattern pattern = byTokens.get(tokens.hash());
        if (pattern != null) {
            return pattern;
        }
        List<int[]> variants = tokens.simplifiedVariants();
        for (int i = 0; pattern == null && i < variants.size(); i++) {
            pattern = byTokens.get(LogMessageTokens.hash(variants.get(i), variants.get(i).length));
        }
        pattern = pattern != null ? pattern : matchWildcards(tokens.toArray());
        for (int i = 0; pattern == null && i < variants.size(); i++) {
            pattern = matchWildcards(variants.get(i));
        }
        if (pattern != null) {
            byTokens.put(tokens.hash(), pattern);
        }
        return pattern;
    }

    private @Nullable LogPattern matchWildcards(int[] tokens) {
        PatternMergeCandidates candidates = byLayout.get(PatternMergeCandidates.layoutHash(tokens));
        return candidates == null ? null : candidates.matchAndMarkUsed(tokens, /* severity= */ 0, byTokens);
    }
}

package io.synap.logs.mining.pattern;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Matches messages with the stored patterns of {@link LogPattern#VERSION} 0, by the rules of that version. Alert rules and knowledge
 * entries name their ids, so they take precedence over all other patterns. Confined to the miner's thread.
 */
final class Version0Patterns {
    /** So many columns before the message can have been a part of it, when the parser did not know the format. */
    private static final int COLUMNS_MAX = 16;

    private final VariableMasker masker;
    private final Map<Long, LogPattern> byTokens = new HashMap<>();
    private final Map<Long, PatternMergeCandidates> byLayout = new HashMap<>();
    /** The column from which the last line matched, which is tried first. */
    private int lastColumn;
    /** Whether the last message had a pattern here. */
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
            byLayout.computeIfAbsent(PatternMergeCandidates.layoutHash(pattern.tokens()), _ -> new PatternMergeCandidates())
                    .addWildcards(pattern.wildcards());
        }
    }

    void clear() {
        byTokens.clear();
        byLayout.clear();
    }

    long bytes() {
        return (long) byTokens.size() * PatternMiner.ENTRY_BYTES + (long) byLayout.size() * PatternMiner.LAYOUT_BYTES;
    }

    /** Saves masking each message by the rules of both versions. If it returns null, {@link #find} decides. */
    @Nullable
    LogPattern findIfLikely(String message) {
        LogPattern found =
                lastMessageMatched ? byTokens.get(masker.maskAsVersion0(message, 0).hash()) : null;
        lastMessageMatched = found != null;
        return found;
    }

    /**
     * The pattern of the message that the masker has just read. Afterwards the masker has the tokens that matched, or else the same
     * as before.
     *
     * @param text the message as the masker has read it, with its code or its request
     * @param isKnownMiss whether an earlier message with these tokens had no pattern here
     */
    @Nullable
    LogPattern find(String text, String message, String body, boolean isKnownMiss) {
        boolean hasStructure = masker.hasStructure() || text.length() != message.length();
        if (isKnownMiss && !hasStructure) {
            return null;
        }
        LogPattern found = match(hasStructure ? masker.maskAsVersion0(message, 0) : masker.tokens());
        lastMessageMatched = found != null;
        found = found != null || isKnownMiss ? found : matchWithHeader(message, body);
        // No second pattern may get the id of one of these.
        return found != null ? found : byTokens.get(masker.mask(text, 0).hash());
    }

    private @Nullable LogPattern matchWithHeader(String message, String body) {
        int lineEnd = body.indexOf('\n');
        String line = lineEnd < 0 ? body : body.substring(0, lineEnd);
        int messageStart = line.indexOf(message);
        // The message of an auditd record started later.
        int last = messageStart < 0 || line.contains(" msg=audit(") ? line.length() - 1 : messageStart;
        int[] starts = new int[COLUMNS_MAX];
        int count = 0;
        for (int i = 0; i <= last && i < line.length() && count < COLUMNS_MAX; i++) {
            if (i == 0 || (line.charAt(i - 1) <= ' ' && line.charAt(i) > ' ')) {
                starts[count++] = i;
            }
        }
        for (int i = 0; i < count; i++) {
            int column = (lastColumn + i) % count;
            LogMessageTokens tokens = masker.maskAsVersion0(line, starts[column]);
            LogPattern found = tokens.wordCount() > 0 ? match(tokens) : null;
            if (found != null) {
                lastColumn = column;
                return found;
            }
        }
        return null;
    }

    private @Nullable LogPattern match(LogMessageTokens tokens) {
        LogPattern found = byTokens.get(tokens.hash());
        if (found != null) {
            return found;
        }
        List<int[]> variants = tokens.simplifiedVariants();
        for (int i = 0; found == null && i < variants.size(); i++) {
            found = byTokens.get(LogMessageTokens.hash(variants.get(i), variants.get(i).length));
        }
        found = found != null ? found : matchWildcards(tokens.toArray());
        for (int i = 0; found == null && i < variants.size(); i++) {
            found = matchWildcards(variants.get(i));
        }
        if (found != null) {
            byTokens.put(tokens.hash(), found);
        }
        return found;
    }

    private @Nullable LogPattern matchWildcards(int[] tokens) {
        PatternMergeCandidates candidates = byLayout.get(PatternMergeCandidates.layoutHash(tokens));
        return candidates == null ? null : candidates.match(tokens, byTokens);
    }
}

package io.synap.logs.mining.pattern;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Operations on the stored template encoding, which separates token texts with line feeds to preserve their positions.
 */
final class TokenizedTemplate {
    /** Tokens never contain a line feed. */
    private static final String TOKEN_SEPARATOR = "\n";

    private TokenizedTemplate() {}

    static String join(String[] texts) {
        return String.join(TOKEN_SEPARATOR, texts);
    }

    static String[] split(String tokenized) {
        return tokenized.split(TOKEN_SEPARATOR, -1);
    }

    static String template(String tokenized) {
        return tokenized.replace(TOKEN_SEPARATOR, "");
    }

    /** Returns a bit mask of the placeholder positions. */
    static long variables(String tokenized) {
        long variables = 0;
        for (int position = 0, from = 0; from < tokenized.length(); position++) {
            int found = tokenized.indexOf('\n', from);
            int end = found < 0 ? tokenized.length() : found;
            variables |= tokenized.startsWith(LogMessageTokens.PLACEHOLDER, end - LogMessageTokens.PLACEHOLDER.length())
                    ? 1L << position
                    : 0;
            from = end + 1;
        }
        return variables;
    }

    /** As {@link WildcardSpans#of}, for a template and a narrower one. */
    static int @Nullable [] spans(String wider, String tokenized) {
        int[] tokens = tokens(tokenized);
        return WildcardSpans.of(tokens(wider), tokens, tokens.length);
    }

    private static int[] tokens(String tokenized) {
        return Stream.of(split(tokenized))
                .mapToInt(text -> text.endsWith(LogMessageTokens.PLACEHOLDER)
                        ? LogMessageTokens.ANY
                        : LogMessageTokens.wordHash(text.strip()))
                .toArray();
    }

    /** Puts a text at the positions whose bits are set. */
    static String replace(String tokenized, long positions, String text) {
        String[] texts = split(tokenized);
        for (long rest = positions; rest != 0; rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            texts[position] = (texts[position].startsWith(" ") ? " " : "") + text.replace('\n', ' ');
        }
        return join(texts);
    }

    /**
     * Returns the tokens common to all templates, with a placeholder for each gap. Falls back to the first template if
     * they share no word.
     */
    static String commonTemplate(List<String> patterns) {
        String[] common = patterns.stream()
                .map(TokenizedTemplate::split)
                .reduce(TokenizedTemplate::common)
                .orElseThrow();
        String template = String.join("", common).strip();
        return template.codePoints().anyMatch(Character::isLetter) ? template : template(patterns.getFirst());
    }

    /** The longest common subsequence. */
    private static String[] common(String[] left, String[] right) {
        int[][] longest = new int[left.length + 1][right.length + 1];
        for (int i = left.length - 1; i >= 0; i--) {
            for (int j = right.length - 1; j >= 0; j--) {
                longest[i][j] = isSameConstant(left[i], right[j])
                        ? longest[i + 1][j + 1] + 1
                        : Math.max(longest[i + 1][j], longest[i][j + 1]);
            }
        }
        List<String> common = new ArrayList<>();
        boolean inGap = false;
        for (int i = 0, j = 0; i < left.length || j < right.length; ) {
            if (i < left.length && j < right.length && isSameConstant(left[i], right[j])) {
                common.add(right[j].length() > left[i].length() ? right[j] : left[i]);
                inGap = false;
                i++;
                j++;
                continue;
            }
            boolean skipsLeft = j == right.length || (i < left.length && longest[i + 1][j] >= longest[i][j + 1]);
            String skipped = skipsLeft ? left[i++] : right[j++];
            if (!inGap) {
                common.add((skipped.startsWith(" ") ? " " : "") + LogMessageTokens.PLACEHOLDER);
            }
            inGap = true;
        }
        return common.toArray(String[]::new);
    }

    private static boolean isSameConstant(String left, String right) {
        return left.strip().equals(right.strip()) && !left.strip().equals(LogMessageTokens.PLACEHOLDER);
    }
}

package io.synap.logs.mining.pattern;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A template with a line feed between the texts of its tokens, so that each position can be found in it. */
final class TokenizedTemplate {
    /** No token contains it. */
    private static final String BETWEEN = "\n";

    private TokenizedTemplate() {}

    static String join(String[] texts) {
        return String.join(BETWEEN, texts);
    }

    static String[] split(String pieces) {
        return pieces.split(BETWEEN, -1);
    }

    static String template(String pieces) {
        return pieces.replace(BETWEEN, "");
    }

    /** The positions that have a placeholder, as bits. */
    static long variables(String pieces) {
        long variables = 0;
        for (int position = 0, from = 0; from < pieces.length(); position++) {
            int found = pieces.indexOf('\n', from);
            int end = found < 0 ? pieces.length() : found;
            variables |= pieces.startsWith(LogMessageTokens.PLACEHOLDER, end - LogMessageTokens.PLACEHOLDER.length())
                    ? 1L << position
                    : 0;
            from = end + 1;
        }
        return variables;
    }

    /** As {@link WildcardSpans#of}, for a template and a narrower one. */
    static int @Nullable [] spans(String wider, String pieces) {
        int[] tokens = tokens(pieces);
        return WildcardSpans.of(tokens(wider), tokens, tokens.length);
    }

    private static int[] tokens(String pieces) {
        return Stream.of(split(pieces))
                .mapToInt(text -> text.endsWith(LogMessageTokens.PLACEHOLDER)
                        ? LogMessageTokens.ANY
                        : LogMessageTokens.spelling(text.strip()))
                .toArray();
    }

    /** Puts a text at the positions whose bits are set. */
    static String replace(String pieces, long positions, String text) {
        String[] texts = split(pieces);
        for (long rest = positions; rest != 0; rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            texts[position] = (texts[position].startsWith(" ") ? " " : "") + text.replace('\n', ' ');
        }
        return join(texts);
    }

    /** The tokens that these have in common, with a placeholder for each gap. If they have no word in common, the first one. */
    static String commonTemplate(List<String> patterns) {
        String[] common = patterns.stream()
                .map(TokenizedTemplate::split)
                .reduce(TokenizedTemplate::common)
                .orElseThrow();
        String template = String.join("", common).strip();
        return template.codePoints().anyMatch(Character::isLetter) ? template : template(patterns.getFirst());
    }

    /** The longest common subsequence. */
    private static String[] common(String[] one, String[] other) {
        int[][] longest = new int[one.length + 1][other.length + 1];
        for (int i = one.length - 1; i >= 0; i--) {
            for (int j = other.length - 1; j >= 0; j--) {
                longest[i][j] = isSameConstant(one[i], other[j])
                        ? longest[i + 1][j + 1] + 1
                        : Math.max(longest[i + 1][j], longest[i][j + 1]);
            }
        }
        List<String> common = new ArrayList<>();
        boolean inGap = false;
        for (int i = 0, j = 0; i < one.length || j < other.length; ) {
            if (i < one.length && j < other.length && isSameConstant(one[i], other[j])) {
                common.add(other[j].length() > one[i].length() ? other[j] : one[i]);
                inGap = false;
                i++;
                j++;
                continue;
            }
            boolean skipsOne = j == other.length || (i < one.length && longest[i + 1][j] >= longest[i][j + 1]);
            String skipped = skipsOne ? one[i++] : other[j++];
            if (!inGap) {
                common.add((skipped.startsWith(" ") ? " " : "") + LogMessageTokens.PLACEHOLDER);
            }
            inGap = true;
        }
        return common.toArray(String[]::new);
    }

    private static boolean isSameConstant(String one, String other) {
        return one.strip().equals(other.strip()) && !one.strip().equals(LogMessageTokens.PLACEHOLDER);
    }
}

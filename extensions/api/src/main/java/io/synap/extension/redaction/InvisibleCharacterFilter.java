package io.synap.extension.redaction;

import java.util.regex.Pattern;

/** Removes characters that are invisible to people but still read by programs. Stateless. */
public final class InvisibleCharacterFilter {

    private static final Pattern COLOUR = Pattern.compile("\\e\\[[0-9;]{0,32}[mK]");

    /** Includes the Unicode Tags block, variation selectors and Hangul fillers. */
    private static final Pattern HIDDEN = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Co}\\x{E0000}-\\x{E0FFF}"
            + "\\x{FE00}-\\x{FE0F}\\x{180B}-\\x{180F}\\x{34F}\\x{115F}\\x{1160}\\x{3164}\\x{FFA0}&&[^\\n\\t]]");

    private static final Pattern LINE_END = Pattern.compile("\\R");

    private InvisibleCharacterFilter() {}

    /** Removes ANSI color codes and control, bidirectional and zero-width characters. Normalizes line endings to LF. */
    public static String strip(String text) {
        if (text.chars()
                .allMatch(character ->
                        (character >= ' ' && character <= '~') || character == '\n' || character == '\t')) {
            return text;
        }
        String lines = LINE_END.matcher(COLOUR.matcher(text).replaceAll("")).replaceAll("\n");
        return HIDDEN.matcher(lines).replaceAll("");
    }
}

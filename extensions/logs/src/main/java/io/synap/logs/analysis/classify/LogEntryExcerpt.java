package io.synap.logs.analysis.classify;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A line of an entry, or a part of its first line. Immutable.
 *
 * @param weightFactor by which the weight of a rule is multiplied if it matches here
 */
record LogEntryExcerpt(NormalizedWords words, double weightFactor) {
    static final double TEMPLATE = 1;
    /** Values differ between the entries of a pattern. */
    static final double EXAMPLE = 0.8;
    /** The host, the program and the logger. */
    static final double HEADER = 0.4;
    /** The last "Caused by" of a stack trace. */
    static final double ROOT_CAUSE = 1.3;

    /** As much as a pattern keeps of an example. */
    private static final int EXAMPLE_CHARS_MAX = 1_000;

    /** The frames of Java, Node.js, Python and Go name where an error has passed, and not what it is. */
    private static final Pattern FRAME = Pattern.compile("\\s+(at |File \"|\\.\\.\\. |/)");

    static List<LogEntryExcerpt> of(String template, String example) {
        List<LogEntryExcerpt> excerpts =
                new ArrayList<>(List.of(new LogEntryExcerpt(new NormalizedWords(template), TEMPLATE)));
        List<String> lines = example.substring(0, Math.min(example.length(), EXAMPLE_CHARS_MAX))
                .lines()
                .toList();
        boolean hasCause = false;
        for (int i = lines.size() - 1; i > 0; i--) {
            String line = lines.get(i);
            boolean isRootCause = !hasCause && line.startsWith("Caused by");
            hasCause |= isRootCause;
            if (!FRAME.matcher(line).lookingAt()) {
                excerpts.add(new LogEntryExcerpt(new NormalizedWords(line), isRootCause ? ROOT_CAUSE : EXAMPLE));
            }
        }
        if (!lines.isEmpty()) {
            String firstLine = lines.getFirst();
            int firstVariableIndex = template.indexOf("<*>");
            int messageStart = Math.max(0, firstLine.indexOf(firstVariableIndex < 0 ? template : template.substring(0, firstVariableIndex)));
            excerpts.add(new LogEntryExcerpt(new NormalizedWords(firstLine.substring(messageStart)), EXAMPLE));
            excerpts.add(new LogEntryExcerpt(new NormalizedWords(firstLine.substring(0, messageStart)), HEADER));
        }
        return excerpts;
    }
}

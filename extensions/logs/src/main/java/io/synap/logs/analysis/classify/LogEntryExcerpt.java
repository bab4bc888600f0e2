package io.synap.logs.analysis.classify;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A weighted piece of a log entry that rules are matched against. Immutable.
 *
 * @param weightFactor multiplies the weight of a rule that matches this excerpt
 */
record LogEntryExcerpt(NormalizedWords words, double weightFactor) {
    static final double TEMPLATE = 1;
    /** Example text weighs less than the template, because its values vary between entries. */
    static final double EXAMPLE = 0.8;
    /** The weight factor of the line header: host, program and logger. */
    static final double HEADER = 0.4;
    /** The weight factor of the last "Caused by" line of a stack trace. */
    static final double ROOT_CAUSE = 1.3;

    /** Equals the length of a pattern's stored example. */
    private static final int EXAMPLE_CHARS_MAX = 1_000;

    /** Matches Java, Node.js, Python and Go stack frames, which are skipped because they do not describe the error. */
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
            int messageStart = Math.max(
                    0,
                    firstLine.indexOf(firstVariableIndex < 0 ? template : template.substring(0, firstVariableIndex)));
            excerpts.add(new LogEntryExcerpt(new NormalizedWords(firstLine.substring(messageStart)), EXAMPLE));
            excerpts.add(new LogEntryExcerpt(new NormalizedWords(firstLine.substring(0, messageStart)), HEADER));
        }
        return excerpts;
    }
}

package io.synap.logs.parse;

/**
 * Parses logs that name their columns in a {@code #Fields} directive: the W3C format of IIS and CloudFront, and that of Zeek.
 * Confined to one thread.
 */
public final class ColumnDirectiveParser {
    private static final int DIRECTIVE_CHARS_MAX = 2_048;
    private static final int NAME_BYTES = 64;

    private String directive = "";
    private String[] names = {};

    ColumnDirectiveParser() {}

    /** Whether the line names the columns of the rows below it. */
    public static boolean isDirective(String line) {
        return (line.startsWith("#Fields: ") || line.startsWith("#fields\t")) && line.length() <= DIRECTIVE_CHARS_MAX;
    }

    /** The last directive; empty if there was none. */
    String directive() {
        return directive;
    }

    /** Ignores a line that is no directive. */
    void readDirective(String line) {
        if (isDirective(line)) {
            directive = line;
            names = split(line.substring("#Fields:".length()).strip(), LogEntryBuilder.FIELDS_MAX);
        }
    }

    /** Whether the line is a row of the last directive; if not, the builder is unchanged. */
    boolean read(String line, LogEntryBuilder entryBuilder, TimestampParser timestampParser) {
        if (line.startsWith("#")) {
            readDirective(line);
            return false;
        }
        String[] values = names.length < 2 ? names : split(line, names.length + 1);
        if (names.length < 2 || values.length != names.length) {
            return false;
        }
        StructuredLogFields fields = new StructuredLogFields();
        for (int i = 0; i < names.length; i++) {
            if (!values[i].equals("-")) {
                // The W3C format has its times in UTC.
                fields.add(names[i], names[i].equals("time") ? values[i] + "Z" : values[i], /* mayBeMessage= */ true);
            }
        }
        fields.applyTo(entryBuilder, timestampParser, /* takesMessage= */ true, /* searchesMessage= */ true);
        entryBuilder.setFormatIfAbsent("w3c");
        return true;
    }

    private static String[] split(String line, int limit) {
        return line.split(line.indexOf('\t') >= 0 ? "\t" : " ", limit);
    }

    long bytes() {
        return (long) NAME_BYTES * names.length;
    }
}

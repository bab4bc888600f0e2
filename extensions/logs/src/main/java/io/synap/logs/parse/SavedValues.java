package io.synap.logs.parse;

/**
 * A row of saved parser state, whose values are separated by tabs. A missing value reads as 0 or as empty, so values can
 * be added at the end. Confined to one thread.
 */
final class SavedValues {
    private final String[] values;
    private int next;

    SavedValues(String row) {
        values = row.split("\t", -1);
    }

    /** Joins numbers, and texts without tabs and line feeds. */
    static String of(Object... values) {
        StringBuilder row = new StringBuilder();
        for (int i = 0; i < values.length; i++) {
            row.append(i == 0 ? "" : "\t").append(values[i]);
        }
        return row.toString();
    }

    String nextText() {
        return next < values.length ? values[next++] : "";
    }

    long nextLong() {
        String text = nextText();
        return text.isEmpty() ? 0 : Long.parseLong(text);
    }

    int nextInt() {
        return (int) nextLong();
    }

    boolean nextFlag() {
        return nextText().equals("true");
    }
}

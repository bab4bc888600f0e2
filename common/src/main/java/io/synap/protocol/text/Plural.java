package io.synap.protocol.text;

/** Formats a count with the matching form of its noun: "1 event loop", "2 event loops". Stateless. */
public final class Plural {
    private Plural() {}

    /** Formats a count of a noun whose plural appends an "s". */
    public static String of(long count, String singular) {
        return of(count, singular, singular + "s");
    }

    public static String of(long count, String singular, String plural) {
        return count + " " + (count == 1 ? singular : plural);
    }
}

package io.synap.client.codec;

/** Finds JSON that Jackson 2 or 3 may write, but not read. Stateless. */
final class JsonReadLimits {
    /**
     * Jackson's smallest default read limit, the length of a number. Jackson can write larger values that it then
     * cannot read.
     */
    private static final int ALWAYS_READABLE_BYTES_MAX = 1000;

    private JsonReadLimits() {}

    /**
     * Whether the JSON needs a trial parse: it may exceed a read limit, or contain an escaped unpaired surrogate in a
     * field name, which Jackson writes but cannot read.
     */
    static boolean mayBeUnreadable(byte[] json) {
        boolean suspect = json.length > ALWAYS_READABLE_BYTES_MAX;
        for (int i = 0; i < json.length && !suspect; i++) {
            suspect = json[i] == '\\';
        }
        return suspect;
    }
}

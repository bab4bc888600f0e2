package io.synap.server.data.job;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * The progress that a worker has reported in its current attempt. It is stored as the annotation of the job's message: a byte for
 * the percentage, and then the note. Immutable.
 */
public record JobProgress(int percent, String note) {
    public static final JobProgress NONE = new JobProgress(0, "");

    public byte[] encode() {
        byte[] text = note.getBytes(UTF_8);
        return ByteBuffer.allocate(1 + text.length)
                .put((byte) percent)
                .put(text)
                .array();
    }

    /** Returns {@link #NONE} for an empty array. */
    public static JobProgress decode(byte[] encoded) {
        return encoded.length == 0
                ? NONE
                : new JobProgress(encoded[0], new String(encoded, 1, encoded.length - 1, UTF_8));
    }
}

package io.synap.server.data.job;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * What a worker has reported in its current attempt. It is stored as the annotation of the job's message. Immutable.
 *
 * <p>The encoding is a byte for the percentage, the note with a length of two bytes, and the result.
 *
 * @param result the JSON text of a result that was reported before the completion; empty if there is none
 */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
public record JobProgress(int percent, String note, byte[] result) {
    public static final JobProgress NONE = new JobProgress(0, "", new byte[0]);

    /** Returns an empty array if nothing was reported. */
    public byte[] encode() {
        if (percent == 0 && note.isEmpty() && result.length == 0) {
            return result;
        }
        byte[] text = note.getBytes(UTF_8);
        ByteBuffer out = ByteBuffer.allocate(1 + Short.BYTES + text.length + result.length);
        JobOrigin.putText(out.put((byte) percent), text);
        return out.put(result).array();
    }

    public static JobProgress decode(byte[] encoded) {
        if (encoded.length == 0) {
            return NONE;
        }
        ByteBuffer in = ByteBuffer.wrap(encoded);
        int percent = in.get();
        String note = JobOrigin.getText(in);
        byte[] result = new byte[in.remaining()];
        in.get(result);
        return new JobProgress(percent, note, result);
    }
}

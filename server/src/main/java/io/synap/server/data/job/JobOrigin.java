package io.synap.server.data.job;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.server.core.security.OperationRequester;
import java.nio.ByteBuffer;

/**
 * The server's record of the start of a job. It is stored as the origin of the job's message, which no client can
 * set, and stays in its outcome. Immutable.
 *
 * <p>The encoding is a byte of flags and the time of creation. The recipient's two ids follow if there is a recipient,
 * and then the schedule and the tick if there is a schedule. A text has a length of two bytes. Numbers are big-endian.
 *
 * @param createdMillis in milliseconds since 1970, like {@code tickMillis}; 0 for the time of the message
 * @param recipient who gets the completion event
 * @param schedule empty if the job has none
 * @param tickMillis 0 if no tick has started the job
 * @param hasFinalError whether the outcome's last error is shown as it is, because the migration has stored it
 */
public record JobOrigin(
        long createdMillis, OperationRequester recipient, String schedule, long tickMillis, boolean hasFinalError) {
    /** The origin of a message that a client has published directly. */
    public static final JobOrigin NONE = new JobOrigin(0, OperationRequester.NOBODY, "", 0, /* hasFinalError= */ false);

    private static final int HAS_RECIPIENT = 1;
    private static final int HAS_REQUEST_ROOM = 2;
    private static final int HAS_SCHEDULE = 4;
    private static final int HAS_FINAL_ERROR = 8;

    public byte[] encode() {
        boolean hasRecipient = recipient.hasResultRoom();
        byte[] requestId = recipient.requestId().getBytes(UTF_8);
        byte[] userId = recipient.userId().getBytes(UTF_8);
        byte[] scheduleId = schedule.getBytes(UTF_8);
        ByteBuffer out = ByteBuffer.allocate(1
                + Long.BYTES
                + (hasRecipient ? 2 * Short.BYTES + requestId.length + userId.length : 0)
                + (schedule.isEmpty() ? 0 : Short.BYTES + scheduleId.length + Long.BYTES));
        int flags = (hasRecipient ? HAS_RECIPIENT : 0)
                | (recipient.hasRequestRoom() ? HAS_REQUEST_ROOM : 0)
                | (schedule.isEmpty() ? 0 : HAS_SCHEDULE)
                | (hasFinalError ? HAS_FINAL_ERROR : 0);
        out.put((byte) flags).putLong(createdMillis);
        if (hasRecipient) {
            putText(out, requestId);
            putText(out, userId);
        }
        if (!schedule.isEmpty()) {
            putText(out, scheduleId);
            out.putLong(tickMillis);
        }
        return out.array();
    }

    /** Returns {@link #NONE} for an empty array. */
    public static JobOrigin decode(byte[] encoded) {
        if (encoded.length == 0) {
            return NONE;
        }
        ByteBuffer in = ByteBuffer.wrap(encoded);
        int flags = in.get();
        long createdMillis = in.getLong();
        OperationRequester recipient = (flags & HAS_RECIPIENT) == 0
                ? OperationRequester.NOBODY
                : new OperationRequester(getText(in), getText(in), (flags & HAS_REQUEST_ROOM) != 0);
        String schedule = (flags & HAS_SCHEDULE) == 0 ? "" : getText(in);
        long tickMillis = (flags & HAS_SCHEDULE) == 0 ? 0 : in.getLong();
        return new JobOrigin(createdMillis, recipient, schedule, tickMillis, (flags & HAS_FINAL_ERROR) != 0);
    }

    private static void putText(ByteBuffer out, byte[] text) {
        out.putShort((short) text.length).put(text);
    }

    private static String getText(ByteBuffer in) {
        byte[] text = new byte[Short.toUnsignedInt(in.getShort())];
        in.get(text);
        return new String(text, UTF_8);
    }
}

package io.synap.server.data.queue;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The pagination cursor of the queue list: the last name of a page in base64url. Stateless. */
public final class QueueListCursor {
    /** The cursor of the first page; in the Redis protocol also the end of the list. */
    public static final String START = "0";

    private QueueListCursor() {}

    /**
     * Returns the name after which the page starts; null for the first page.
     *
     * @throws SynapException INVALID_CURSOR if the cursor is malformed
     */
    public static byte @Nullable [] read(@Nullable String cursor) {
        if (cursor == null || cursor.equals(START)) {
            return null;
        }
        try {
            byte[] name = Base64.getUrlDecoder().decode(cursor.getBytes(StandardCharsets.ISO_8859_1));
            if (name.length > 0) {
                return name;
            }
        } catch (IllegalArgumentException e) {
            // Falls through to INVALID_CURSOR, like an empty name.
        }
        throw new SynapException(ErrorCode.INVALID_CURSOR);
    }

    /** The cursor of the next page; null if this page is not full, which makes it the last. */
    public static @Nullable String next(List<byte[]> page, int countMax) {
        return page.size() < countMax
                ? null
                : Base64.getUrlEncoder().withoutPadding().encodeToString(page.getLast());
    }
}

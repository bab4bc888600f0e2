package io.synap.extension.command;

import java.util.Map;

/**
 * Publishes the completion of long-running operations to user and request rooms, even if a previous leader accepted the
 * request. Thread-safe.
 */
public interface CompletionNotifier {
    /**
     * The request and user to notify. Can be persisted.
     *
     * @param requestId empty if unknown, like {@code userId}
     */
    record Recipient(String requestId, String userId, boolean hasRequestRoom) {
        public static final Recipient NOBODY = new Recipient("", "", /* hasRequestRoom= */ false);
    }

    /**
     * Like {@link ExtensionRequest.Caller#publishCompletion}, for a stored recipient.
     *
     * @param subject the project id
     */
    void completed(Recipient recipient, String subject, String type, boolean succeeded, Map<String, Object> data);
}

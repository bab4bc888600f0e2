package io.synap.extension.command;

import java.util.Map;

/** Reports the end of long operations to the rooms of users and requests, also for a request to an earlier leader. Thread-safe. */
public interface CompletionNotifier {
    /**
     * Whom to report to. It can be stored.
     *
     * @param requestId empty if it is not known, as is {@code userId}
     */
    record Recipient(String requestId, String userId, boolean hasRequestRoom) {
        public static final Recipient NOBODY = new Recipient("", "", false);
    }

    /**
     * As {@link ExtensionRequest.Caller#completed}.
     *
     * @param subject the id of the project, or for the type {@code job} that of the job
     */
    void completed(Recipient recipient, String subject, String type, boolean succeeded, Map<String, Object> data);
}

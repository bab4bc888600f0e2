package io.synap.server.data.completion;

import io.synap.server.core.security.OperationRequester;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of an operation.
 *
 * @param type such as {@code backup}
 * @param aggregateType the type of the object of the operation
 * @param aggregateId the ID of that object
 * @param data text, numbers and booleans
 * @param error null if the operation succeeded
 */
record OperationCompletionEvent(
        OperationRequester requester,
        String type,
        String aggregateType,
        String aggregateId,
        Map<String, Object> data,
        @Nullable String error) {
    /** The name of the event. */
    String eventName() {
        return type + (error == null ? ".completed" : ".failed");
    }
}

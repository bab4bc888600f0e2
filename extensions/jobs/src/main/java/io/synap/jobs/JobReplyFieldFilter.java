package io.synap.jobs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.command.Permission;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Omits reply fields that have no value, or that the caller may not read. Stateless. */
final class JobReplyFieldFilter {
    private JobReplyFieldFilter() {}

    static @Nullable Long orNull(long millis) {
        return millis == 0 || millis == TickSequence.NEVER ? null : millis;
    }

    /** Removes all but the listed fields if the caller may not read the job type's queue. */
    static ObjectNode restrictToCaller(ExtensionRequest request, String type, ObjectNode json, List<String> fields) {
        return request.caller().hasQueuePermission(Permission.READ, JobStorageNames.queueOf(type))
                ? json
                : json.retain(fields);
    }

    /** Removes nulls and empty texts. */
    static ObjectNode compact(ObjectNode json) {
        return json.removeIf(value -> value.isNull() || "".equals(value.textValue()));
    }
}

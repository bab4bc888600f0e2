package io.synap.jobs;

import static io.synap.jobs.descriptor.JobTypeDescriptors.TYPE;

import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.stream.Stream;

/** Looks up job types, including built-in types, which are not stored until their first use. Stateless. */
final class JobTypeRegistry {
    private JobTypeRegistry() {}

    static List<JobType> all(JobStore.Contents contents) {
        return Stream.concat(
                        contents.list(JobType.class).stream(),
                        Stream.of(BuiltInJobType.values())
                                .map(BuiltInJobType::type)
                                .filter(type ->
                                        contents.find(JobType.class, type.id()).isEmpty()))
                .toList();
    }

    /** @throws SynapException JOB_NOT_FOUND */
    static JobType find(JobStore.Contents contents, String id) {
        return contents.find(JobType.class, id)
                .or(() -> Stream.of(BuiltInJobType.values())
                        .filter(type -> type.name().equals(id))
                        .findFirst()
                        .map(BuiltInJobType::type))
                .orElseThrow(() -> new SynapException(
                        ErrorCode.JOB_NOT_FOUND, "the job type '" + id + "' has no handler; create the type first"));
    }

    /**
     * Returns the type that the request names. The permission is checked first, so an unauthorized caller cannot learn
     * whether the type exists.
     */
    static JobType findAuthorized(JobStore.Contents contents, ExtensionRequest request, Permission permission) {
        String id = LogProjectStore.checkId("job type", request.text(TYPE));
        request.caller().requireQueue(permission, JobType.queue(id));
        JobType type = find(contents, id);
        type.requirePermission(request.caller(), permission);
        return type;
    }
}

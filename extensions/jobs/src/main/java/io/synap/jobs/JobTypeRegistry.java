package io.synap.jobs;

import static io.synap.jobs.descriptor.JobTypeDescriptors.TYPE;

import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.stream.Stream;

/** The stored types, and the built-in ones, which are stored when they are first used. Stateless. */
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
        return all(contents).stream()
                .filter(type -> type.id().equals(id))
                .findFirst()
                .orElseThrow(() -> new SynapException(
                        ErrorCode.JOB_NOT_FOUND, "the type of job '" + id + "' has no handler; create the type first"));
    }

    /** Only a caller with the right learns whether the type exists. */
    static JobType named(JobStore.Contents contents, ExtensionRequest request, Permission right) {
        String id = LogProjectStore.checkId("type of job", request.text(TYPE));
        request.caller().requireQueue(right, JobType.queue(id));
        JobType type = find(contents, id);
        type.require(request.caller(), right);
        return type;
    }
}

package io.synap.client.queue;

/** The names of the queues of job types. They follow from the type's name, without a lookup. Stateless. */
public final class JobQueueNames {
    private static final String PREFIX = "{logs}:jobs:";

    /** It has no hash tag, so the tag of the type selects the shard. */
    private static final String TAGGED_PREFIX = "synap-jobs:";

    private JobQueueNames() {}

    public static String queueOf(String type) {
        return (type.startsWith("{") ? TAGGED_PREFIX : PREFIX) + type;
    }

    /** Whether the queue belongs to a type with a hash tag. */
    static boolean isTagged(String queue) {
        return queue.startsWith(TAGGED_PREFIX + "{");
    }
}

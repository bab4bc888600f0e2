package io.synap.server.core.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.ReservedNames;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.node.ShardAccessor;
import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The internal queues: those that the server creates, for notifications, jobs and its benchmark. Stateless. */
public final class InternalQueues {
    private static final byte[] INTERNAL_PREFIX = ReservedNames.PREFIX.getBytes(UTF_8);
    private static final byte[] JOB_QUEUE_PREFIX = JobStorageNames.PREFIX.getBytes(UTF_8);
    private static final byte[] TAGGED_JOB_QUEUE_PREFIX = JobStorageNames.TAGGED_QUEUE_START.getBytes(UTF_8);
    private static final Bytes JOB_ROOM = Bytes.utf8(JobStorageNames.ROOM);
    private static final Set<String> BUILT_IN_QUEUES = ExtensionRegistry.namesWith(ExtensionStorageFlag.BUILT_IN_QUEUE);

    private InternalQueues() {}

    public static boolean isInternal(byte[] name) {
        return startsWith(name, INTERNAL_PREFIX) || startsWith(name, TAGGED_JOB_QUEUE_PREFIX);
    }

    private static boolean startsWith(byte[] name, byte[] prefix) {
        return name.length >= prefix.length && Arrays.equals(name, 0, prefix.length, prefix, 0, prefix.length);
    }

    /** The job type of a user to which the queue belongs; null for other queues, and for those of built-in types. */
    public static @Nullable String userJobType(byte[] queue) {
        String name = new String(queue, UTF_8);
        return BUILT_IN_QUEUES.contains(name) ? null : JobStorageNames.typeOfQueue(name);
    }

    /**
     * Whether the queue belongs to a built-in or webhook job type. The stored job type decides, so the result is
     * correct even before the extension has started. These types are stored in the same shard as their queues.
     */
    public static boolean hasServerJobs(ShardAccessor access, NativeRange queue) {
        if (queue.length() <= JOB_QUEUE_PREFIX.length
                || !RawMemory.contentEquals(queue.address(), JOB_QUEUE_PREFIX.length, JOB_QUEUE_PREFIX)) {
            return false;
        }
        String name = new String(queue.toArray(), UTF_8);
        return BUILT_IN_QUEUES.contains(name)
                || JobStorageNames.isWebhook(
                        name.substring(JOB_QUEUE_PREFIX.length), key -> eventData(access, queue, key));
    }

    /** Whether a type without a hash tag is stored. Its queue is in the shard of the job types. */
    public static boolean hasStoredType(ShardAccessor access, NativeRange queue, String type) {
        return !eventData(access, queue, "type/" + type).isEmpty();
    }

    /**
     * Returns the data of the event with this key in the job room (the stream that stores job type definitions) of the
     * queue's shard; an empty string if there is no such event.
     */
    private static String eventData(ShardAccessor access, NativeRange queue, String key) {
        try (Arena arena = Arena.ofConfined()) {
            long keyAddress = arena.allocateFrom(key).address();
            StreamRoom room = access.open(queue.address(), queue.length())
                    .streams()
                    .roomIndex()
                    .of(0)
                    .find(JOB_ROOM);
            long eventAddress = room == null ? 0 : room.eventWithKey(keyAddress, key.getBytes(UTF_8).length);
            StreamEventFieldCursor data = new StreamEventFieldCursor();
            if (eventAddress == 0
                    || !(data.of(eventAddress).seek(StreamEventFieldFormat.DATA_TEXT)
                            || data.of(eventAddress).seek(StreamEventFieldFormat.DATA))) {
                return "";
            }
            long copyAddress = arena.allocate(data.valueLength()).address();
            data.copyValue(0, data.valueLength(), copyAddress);
            return new String(RawMemory.toArray(copyAddress, data.valueLength()), UTF_8);
        } finally {
            access.close();
        }
    }
}

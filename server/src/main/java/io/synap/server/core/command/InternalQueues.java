package io.synap.server.core.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.ReservedNames;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.node.ShardAccessor;
import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.Set;

/** The internal queues: those that the server creates, for notifications, jobs and its benchmark. Stateless. */
public final class InternalQueues {
    private static final byte[] INTERNAL = ReservedNames.PREFIX.getBytes(UTF_8);
    private static final byte[] JOBS = JobStorageNames.PREFIX.getBytes(UTF_8);
    private static final Bytes JOB_ROOM = Bytes.utf8(JobStorageNames.ROOM);
    private static final Set<String> BUILT_IN_QUEUES = ExtensionRegistry.namesWith(ExtensionStorageFlag.BUILT_IN_QUEUE);

    private InternalQueues() {}

    public static boolean isInternal(byte[] name) {
        return name.length >= INTERNAL.length && Arrays.equals(name, 0, INTERNAL.length, INTERNAL, 0, INTERNAL.length);
    }

    /**
     * Whether it is the queue of a built-in or webhook job type. The stored type decides, so the answer is also right before log analysis
     * has started. The types are in the shard of their queues.
     */
    public static boolean hasServerJobs(ShardAccessor access, NativeRange queue) {
        if (queue.length() <= JOBS.length || !RawMemory.same(queue.address(), JOBS.length, JOBS)) {
            return false;
        }
        String name = new String(queue.toArray(), UTF_8);
        return BUILT_IN_QUEUES.contains(name)
                || JobStorageNames.isWebhook(name.substring(JOBS.length), key -> eventData(access, queue, key));
    }

    private static String eventData(ShardAccessor access, NativeRange queue, String key) {
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocateFrom(key).address();
            StreamRoom room = access.open(queue.address(), queue.length())
                    .streams()
                    .tables()
                    .of(0)
                    .find(JOB_ROOM);
            long event = room == null ? 0 : room.eventWithKey(address, key.getBytes(UTF_8).length);
            StreamEventFieldCursor data = new StreamEventFieldCursor();
            if (event == 0
                    || !(data.of(event).seek(StreamEventFieldFormat.DATA_TEXT)
                            || data.of(event).seek(StreamEventFieldFormat.DATA))) {
                return "";
            }
            long copy = arena.allocate(data.valueLength()).address();
            data.copyValue(0, data.valueLength(), copy);
            return new String(RawMemory.toArray(copy, data.valueLength()), UTF_8);
        } finally {
            access.close();
        }
    }
}

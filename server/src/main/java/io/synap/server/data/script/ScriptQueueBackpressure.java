package io.synap.server.data.script;

import io.synap.protocol.HashSlots;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.node.ShardAccessor;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the first write of a script while a queue that it has overfilled is above its capacity. Thread-safe.
 *
 * <p>A script that has written may publish to a full queue, so backpressure has to stop its next run. The declared keys do not tell to
 * which queues that run publishes: a script need not declare them, and one that drains the queue declares it too. So the node remembers
 * each overshoot. If it forgets one, the script overshoots once more, and no data is lost.
 */
final class ScriptQueueBackpressure {
    private static final int OVERSHOOTS_MAX = 1024;

    /** By the digest of a script or the name of a function. Changed under the lock of this. */
    private final Map<String, Set<Overshoot>> overshoots = new ConcurrentHashMap<>();

    private int count;

    /** @param nameArguments tells this run from those in which the same script publishes to other queues */
    private record Overshoot(Bytes queue, int nameArguments) {
        static Overshoot of(Bytes queue, List<byte[]> arguments) {
            String name = new String(queue.toArray(), StandardCharsets.ISO_8859_1);
            int hash = 0;
            for (int i = ScriptInvocation.FIRST_KEY; i < arguments.size(); i++) {
                String argument = new String(arguments.get(i), StandardCharsets.ISO_8859_1);
                hash = name.contains(argument) ? Objects.hash(hash, i, argument) : hash;
            }
            return new Overshoot(queue, hash);
        }
    }

    /** @param arguments those of the command that runs the script */
    synchronized void add(String script, List<byte[]> arguments, Bytes queue) {
        if (count == OVERSHOOTS_MAX) {
            overshoots.clear();
            count = 0;
        }
        if (overshoots
                .computeIfAbsent(script, _ -> ConcurrentHashMap.newKeySet())
                .add(Overshoot.of(queue, arguments))) {
            count++;
        }
    }

    private synchronized void remove(String script, Overshoot ended) {
        Set<Overshoot> own = overshoots.get(script);
        if (own != null && own.remove(ended)) {
            count--;
            if (own.isEmpty()) {
                overshoots.remove(script);
            }
        }
    }

    boolean appliesTo(String script) {
        return overshoots.containsKey(script);
    }

    /**
     * Whether the first write of a script must be refused.
     *
     * @param target the queue of that write, if it has one. Such a write can drain the queue, and a publish meets its limit by itself
     */
    boolean refuses(ShardAccessor access, String script, List<byte[]> arguments, @Nullable Bytes target) {
        for (Overshoot each : overshoots.getOrDefault(script, Set.of())) {
            if (!Objects.equals(each.queue(), target) && each.equals(Overshoot.of(each.queue(), arguments))) {
                if (exceedsBounds(access, each.queue().toArray())) {
                    return true;
                }
                remove(script, each);
            }
        }
        return false;
    }

    private static boolean exceedsBounds(ShardAccessor access, byte[] queue) {
        int shard = HashSlots.shardOf(queue);
        try {
            return access.transaction().mayUse(shard)
                    && access.openAt(shard).queues().exceedsBounds(queue);
        } finally {
            access.close();
        }
    }
}

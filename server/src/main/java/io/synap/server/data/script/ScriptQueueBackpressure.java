package io.synap.server.data.script;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.ShardAccessor;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a script's first write while a queue that the script has overfilled is still over capacity. Thread-safe.
 *
 * <p>A script that has written may publish to a full queue, so backpressure has to stop its next run. The declared keys
 * do not identify the target queues: a script need not declare them, and a consumer declares them too. The node
 * therefore records each overshoot in memory. If a record is dropped, the script overshoots once more, and no data is
 * lost.
 */
final class ScriptQueueBackpressure {
    private static final int OVERSHOOTS_MAX = 1024;

    /** The overshoots, keyed by script digest or function name. Writes hold this object's lock. */
    private final Map<String, Set<Overshoot>> overshoots = new ConcurrentHashMap<>();

    private int count;

    /**
     * A queue that a script has overfilled.
     *
     * @param argumentsHash the hash of the script arguments that occur in the queue's name. It distinguishes runs of
     *     the same script that publish to different queues
     */
    private record Overshoot(Bytes queue, int argumentsHash) {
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

    /** Records an overshoot by the script run with these EVAL or FCALL arguments. */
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

    synchronized void remove(String script, List<byte[]> arguments, Bytes queue) {
        Set<Overshoot> scriptOvershoots = overshoots.get(script);
        if (scriptOvershoots != null && scriptOvershoots.remove(Overshoot.of(queue, arguments))) {
            count--;
            if (scriptOvershoots.isEmpty()) {
                overshoots.remove(script);
            }
        }
    }

    boolean hasOvershoots(String script) {
        return overshoots.containsKey(script);
    }

    /**
     * Whether the first write of a script must be refused.
     *
     * @param target the queue that the write operates on, or null. That queue is exempt, because the write may drain
     *     it, and a publish has its own capacity check
     */
    boolean refuses(ShardAccessor access, String script, List<byte[]> arguments, @Nullable Bytes target) {
        for (Overshoot overshoot : overshoots.getOrDefault(script, Set.of())) {
            if (!Objects.equals(overshoot.queue(), target)
                    && overshoot.equals(Overshoot.of(overshoot.queue(), arguments))) {
                if (exceedsBounds(access, overshoot.queue().toArray())) {
                    return true;
                }
                remove(script, arguments, overshoot.queue());
            }
        }
        return false;
    }

    private static boolean exceedsBounds(ShardAccessor access, byte[] queue) {
        int shard = HashSlots.shardOf(queue);
        try {
            return access.transaction().isShardAllowed(shard)
                    && access.openShardOrPlaceholder(shard).queues().exceedsBounds(queue);
        } finally {
            access.close();
        }
    }
}

package io.synap.server.cluster.membership;

import io.synap.server.testkit.ThreeVoterCluster;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Delays each Raft flush and each vote of in-process members, until it is closed. Thread-safe. Ratis has no injection point there, but
 * both read the clock of the {@code RaftDirectorySyncer}.
 */
final class SlowRaftDisk implements AutoCloseable {
    static final long HUNG_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final CompletableFuture<Boolean> repaired = new CompletableFuture<>();

    SlowRaftDisk(ThreeVoterCluster cluster, List<String> members, long flushMillis)
            throws ReflectiveOperationException {
        LongSupplier delayed = () -> {
            var _ = repaired.copy()
                    .completeOnTimeout(false, flushMillis, TimeUnit.MILLISECONDS)
                    .join();
            return System.nanoTime();
        };
        for (String member : members) {
            Object owner = cluster.member(member).instance();
            for (String name : List.of("clusterComponents", "raftNode", "stateMachine", "directorySyncer")) {
                owner = field(owner, name).get(owner);
            }
            field(owner, "nanoClock").set(owner, delayed);
        }
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    @Override
    public void close() {
        repaired.complete(true);
    }
}

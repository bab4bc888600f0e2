package io.synap.server.data.job;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The requests that wait for the end of a job, and the heap that they retain. Thread-safe; no method blocks.
 *
 * <p>The limits are dynamic thresholds, as in the shared buffer of a network switch. A type may hold as much as all
 * types leave free, and a tenant as much as its type could still get. So one tenant gets a third of the capacity, one
 * type gets half, and something is always left for the others.
 */
final class JobWaiters {
    /**
     * The part of the capacity that a wait takes.
     *
     * @param tenant the user and the fairness key of the request
     * @param bytes the heap that the request retains
     */
    record Share(String type, String tenant, long bytes) {}

    private static final class TypeWaiters {
        final Map<String, Set<JobWait>> byId = new HashMap<>();
        final Map<String, Long> bytesByTenant = new HashMap<>();
        final int shard;
        long bytes;

        TypeWaiters(int shard) {
            this.shard = shard;
        }

        Stream<JobWait> all() {
            return byId.values().stream().flatMap(Set::stream);
        }
    }

    private final long bytesMax;

    // Guarded by this.
    private final Map<String, TypeWaiters> byType = new HashMap<>();
    private long bytes;

    JobWaiters(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** @throws SynapException TOO_MANY_REQUESTS */
    synchronized void ensureCapacity(Share share) {
        TypeWaiters type = byType.get(share.type());
        long typeBytes = type == null ? 0 : type.bytes;
        long tenantBytes = type == null ? 0 : type.bytesByTenant.getOrDefault(share.tenant(), 0L);
        if (tenantBytes + share.bytes() > bytesMax - bytes - typeBytes) {
            throw LimitHitCounter.WAITING_REQUESTS.recordRefusal(new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS, "too many requests wait for jobs of this type; retry later"));
        }
    }

    /** The caller holds the lock of the job's shard, so that it cannot miss the end of the job. */
    synchronized void add(JobWait wait) {
        Share share = wait.share();
        TypeWaiters type = byType.computeIfAbsent(share.type(), _ -> new TypeWaiters(wait.shard()));
        type.byId
                .computeIfAbsent(wait.id(), _ -> LinkedHashSet.newLinkedHashSet(1))
                .add(wait);
        type.bytesByTenant.merge(share.tenant(), share.bytes(), Long::sum);
        type.bytes += share.bytes();
        bytes += share.bytes();
    }

    synchronized void remove(JobWait wait) {
        Share share = wait.share();
        TypeWaiters type = byType.get(share.type());
        Set<JobWait> waits = type == null ? null : type.byId.get(wait.id());
        if (type == null || waits == null || !waits.remove(wait)) {
            return;
        }
        if (waits.isEmpty()) {
            type.byId.remove(wait.id());
        }
        type.bytesByTenant.computeIfPresent(
                share.tenant(), (_, held) -> held == share.bytes() ? null : held - share.bytes());
        type.bytes -= share.bytes();
        bytes -= share.bytes();
        if (type.byId.isEmpty()) {
            byType.remove(share.type());
        }
    }

    synchronized List<JobWait> ofJob(String type, String id) {
        TypeWaiters waiters = byType.get(type);
        return waiters == null ? List.of() : List.copyOf(waiters.byId.getOrDefault(id, Set.of()));
    }

    synchronized List<JobWait> ofType(String type) {
        TypeWaiters waiters = byType.get(type);
        return waiters == null ? List.of() : waiters.all().toList();
    }

    synchronized List<JobWait> ofShard(int shard) {
        return byType.values().stream()
                .filter(type -> type.shard == shard)
                .flatMap(TypeWaiters::all)
                .toList();
    }
}

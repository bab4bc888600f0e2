package io.synap.server.data.collection.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.ClientIdentity;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The transactions that clients build with several requests, under a {@code client_id}. Thread-safe.
 *
 * <p>A transaction that is idle for too long, or has failed to take a command, is kept without its commands. It refuses further ones, which
 * would else be executed at once.
 */
public final class OpenTransactionRegistry {
    static final int OPEN_MAX = 10_000;
    static final int OPEN_PER_ACCOUNT_MAX = 1_000;
    static final long BYTES_MAX = 4L << 20;
    static final long ALL_BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);
    static final long IDLE_MILLIS = 60_000;
    static final long KEPT_MILLIS = 600_000;

    private static final int NODE_BYTES = 64;

    /** Whose transaction it is. */
    record Owner(String account, String user, String client) {
        Owner(ClientIdentity identity, String client) {
            this(identity.account(), identity.user(), client);
        }
    }

    /** A command in a transaction. */
    record Step(String command, JsonNode payload) {}

    /** The version that a key must have; 0 if it must be absent. */
    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    record Watched(byte[] key, long version) {}

    /** Guarded by its {@link OpenTransactionRegistry} until it is taken. */
    static final class OpenTransaction {
        final List<Step> steps = new ArrayList<>();
        final List<Watched> watched = new ArrayList<>();
        private boolean queues;
        private @Nullable String failure;
        private long bytes;
        private long usedMillis;
    }

    /** In the order of their last use. */
    private final Map<Owner, OpenTransaction> open = new LinkedHashMap<>(16, 0.75f, true);

    private long bytes;
    private long sweptMillis;
    private volatile boolean any;

    OpenTransactionRegistry discardedAtLeaderChange(DataNode node) {
        node.onRoleChange(() -> {
            if (node.isBehindLeader()) {
                discardAll();
            }
        });
        return this;
    }

    /** False if no client has a transaction. */
    boolean hasAny() {
        return any;
    }

    synchronized void begin(Owner owner, long now) {
        OpenTransaction own = findOrAdd(owner, now);
        if (own.queues && own.failure == null) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "this client_id already has a transaction");
        }
        if (own.queues) {
            own.failure = null;
        }
        own.queues = true;
    }

    /** Whether commands with this id are queued. */
    synchronized boolean queues(Owner owner, long now) {
        OpenTransaction own = find(owner, now);
        return own != null && own.queues;
    }

    synchronized void add(Owner owner, Step step, int stepsMax, long now) {
        OpenTransaction own = queueing(owner, now);
        ensureIntact(own);
        grow(own, own.steps.size() < stepsMax, bytesOf(step.payload()));
        own.steps.add(step);
    }

    /** The transaction cannot be executed, because a command was refused. */
    synchronized void fail(Owner owner, String reason) {
        OpenTransaction own = open.get(owner);
        if (own != null) {
            drop(own, reason);
        }
    }

    /** If a former leader leads again, its transactions lack the commands that were sent in between. */
    private synchronized void discardAll() {
        open.values().forEach(each -> drop(each, "the leader has changed"));
    }

    synchronized void watch(Owner owner, List<Watched> keys, int keysMax, long now) {
        OpenTransaction own = findOrAdd(owner, now);
        long size = keys.stream()
                .mapToLong(each -> NODE_BYTES + (long) each.key().length)
                .sum();
        grow(own, own.watched.size() + keys.size() <= keysMax, size);
        own.watched.addAll(keys);
    }

    synchronized void unwatch(Owner owner, long now) {
        OpenTransaction own = find(owner, now);
        if (own != null && own.queues) {
            own.watched.clear();
        } else {
            remove(owner);
        }
    }

    /** Ends a transaction without executing it. */
    synchronized void discard(Owner owner, long now) {
        var _ = queueing(owner, now);
        remove(owner);
    }

    /** Ends a transaction, and returns it for its execution. */
    synchronized OpenTransaction take(Owner owner, long now) {
        OpenTransaction own = queueing(owner, now);
        remove(owner);
        ensureIntact(own);
        return own;
    }

    /** Undoes {@link #take}, because the request is executed again. */
    synchronized void giveBack(Owner owner, OpenTransaction own) {
        remove(owner);
        open.put(owner, own);
        bytes += own.bytes;
        any = true;
    }

    /** An estimate of the heap that a payload takes, which is also more than it takes in the log. */
    static long bytesOf(JsonNode node) {
        long[] sum = {NODE_BYTES + 2L * (node.isValueNode() ? node.asText().length() : 0)};
        node.fieldNames().forEachRemaining(name -> sum[0] += NODE_BYTES + 2L * name.length());
        node.forEach(each -> sum[0] += bytesOf(each));
        return sum[0];
    }

    private void grow(OpenTransaction own, boolean fits, long more) {
        if (!fits || own.bytes + more > BYTES_MAX || bytes + more > ALL_BYTES_MAX) {
            String reason = "a transaction has at most limits.command_batch_max commands and " + (BYTES_MAX >> 20)
                    + " MiB, and all together " + (ALL_BYTES_MAX >> 20) + " MiB";
            drop(own, reason);
            throw new SynapException(ErrorCode.LIMIT_REACHED, reason);
        }
        own.bytes += more;
        bytes += more;
    }

    private static void ensureIntact(OpenTransaction own) {
        if (own.failure != null) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "the transaction was discarded: " + own.failure);
        }
    }

    private OpenTransaction queueing(Owner owner, long now) {
        OpenTransaction own = find(owner, now);
        if (own == null || !own.queues) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "this client_id has no transaction; send transaction.multi");
        }
        return own;
    }

    private OpenTransaction findOrAdd(Owner owner, long now) {
        OpenTransaction own = find(owner, now);
        if (own != null) {
            return own;
        }
        if (open.size() >= OPEN_MAX || (open.size() >= OPEN_PER_ACCOUNT_MAX && isAtLimit(owner.account()))) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "at most " + OPEN_MAX + " transactions can be open, and " + OPEN_PER_ACCOUNT_MAX
                            + " of one account");
        }
        own = new OpenTransaction();
        own.usedMillis = now;
        open.put(owner, own);
        any = true;
        return own;
    }

    private boolean isAtLimit(String account) {
        return !account.isEmpty()
                && open.keySet().stream()
                                .filter(each -> each.account().equals(account))
                                .count()
                        >= OPEN_PER_ACCOUNT_MAX;
    }

    private @Nullable OpenTransaction find(Owner owner, long now) {
        sweep(now);
        OpenTransaction own = open.get(owner);
        if (own != null) {
            own.usedMillis = now;
        }
        return own;
    }

    /** Looks at the idle ones, at most once a second. */
    private void sweep(long now) {
        if (now - sweptMillis < 1000) {
            return;
        }
        sweptMillis = now;
        for (Iterator<OpenTransaction> all = open.values().iterator(); all.hasNext(); ) {
            OpenTransaction each = all.next();
            if (now - each.usedMillis >= IDLE_MILLIS) {
                drop(each, "it was idle for " + IDLE_MILLIS / 1000 + " seconds");
            }
            if (now - each.usedMillis >= KEPT_MILLIS) {
                all.remove();
            }
        }
        any = !open.isEmpty();
    }

    private void drop(OpenTransaction own, String reason) {
        own.failure = own.failure == null ? reason : own.failure;
        own.steps.clear();
        own.watched.clear();
        bytes -= own.bytes;
        own.bytes = 0;
    }

    private void remove(Owner owner) {
        OpenTransaction own = open.remove(owner);
        bytes -= own == null ? 0 : own.bytes;
        any = !open.isEmpty();
    }
}

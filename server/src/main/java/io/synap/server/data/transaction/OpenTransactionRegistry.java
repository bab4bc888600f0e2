package io.synap.server.data.transaction;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.data.transaction.Condition.KeyVersion;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The transactions that clients build over several requests, under a {@code client_id}. Thread-safe.
 *
 * <p>A transaction is aborted if it is idle for too long, or if one of its commands is refused. It then stays
 * registered without its commands, so that further ones are refused with the reason.
 */
public final class OpenTransactionRegistry {
    static final int OPEN_MAX = 10_000;
    static final int OPEN_PER_ACCOUNT_MAX = 1_000;
    static final long TRANSACTION_BYTES_MAX = 4L << 20;
    static final long TOTAL_BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);
    static final long IDLE_MILLIS = 60_000;

    /** The idle time after which even an aborted transaction is forgotten. */
    static final long RETENTION_MILLIS = 600_000;

    /** The estimated heap overhead of one JSON node, field name or watched key. */
    private static final int NODE_BYTES = 64;

    /**
     * Identifies the client that owns a transaction.
     *
     * @param quotaOwner see {@link ClientIdentity#quotaOwner}
     */
    record Owner(String account, String user, String quotaOwner, String client) {
        Owner(ClientIdentity identity, String client) {
            this(identity.account(), identity.user(), identity.quotaOwner(), client);
        }
    }

    /** A command in a transaction. */
    record Step(String command, JsonNode payload) {}

    /**
     * The queued commands and watched keys of one client. Guarded by the registry until
     * {@link OpenTransactionRegistry#removeForExecution}.
     */
    static final class OpenTransaction {
        final List<Step> steps = new ArrayList<>();
        final List<KeyVersion> watched = new ArrayList<>();

        /** Whether MULTI was sent; false while the client only watches keys. */
        private boolean isQueueing;

        /** The reason for the abort; null while the transaction is usable. */
        private @Nullable String abortReason;

        private long bytes;
        private long lastUsedMillis;
    }

    /** The open transactions, least recently used first. */
    private final Map<Owner, OpenTransaction> transactions = new LinkedHashMap<>(16, 0.75f, true);

    private long bytes;
    private long lastSweepMillis;

    public OpenTransactionRegistry abortingOnLeaderChange(DataNode node) {
        node.onRoleChange(() -> {
            if (node.isNonLeaderMember()) {
                abortAll();
            }
        });
        return this;
    }

    synchronized void begin(Owner owner, long now) {
        OpenTransaction transaction = findOrAdd(owner, now);
        if (transaction.isQueueing && transaction.abortReason == null) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "this client_id already has a transaction");
        }
        if (transaction.isQueueing) {
            // MULTI restarts an aborted transaction. An abort before MULTI is kept, because it has dropped the watched
            // keys.
            transaction.abortReason = null;
        }
        transaction.isQueueing = true;
    }

    synchronized void queueCommand(Owner owner, Step step, int stepsMax, long now) {
        OpenTransaction transaction = requireQueueing(owner, now);
        ensureNotAborted(transaction);
        reserveBytesOrAbort(transaction, transaction.steps.size() < stepsMax, estimateHeapBytes(step.payload()));
        transaction.steps.add(step);
    }

    /** Aborts a transaction because one of its commands was refused. */
    synchronized void abortIfOpen(Owner owner, String reason) {
        OpenTransaction transaction = transactions.get(owner);
        if (transaction != null) {
            abort(transaction, reason);
        }
    }

    /**
     * Aborts all transactions. If this node became the leader again, they would lack the commands that were sent in
     * between.
     */
    private synchronized void abortAll() {
        transactions.values().forEach(transaction -> abort(transaction, "the leader has changed"));
    }

    synchronized void watch(Owner owner, List<KeyVersion> keys, int keysMax, long now) {
        OpenTransaction transaction = findOrAdd(owner, now);
        long size = keys.stream()
                .mapToLong(watchedKey -> NODE_BYTES + (long) watchedKey.key().length())
                .sum();
        reserveBytesOrAbort(transaction, transaction.watched.size() + keys.size() <= keysMax, size);
        transaction.watched.addAll(keys);
    }

    synchronized void unwatch(Owner owner, long now) {
        OpenTransaction transaction = findAndTouch(owner, now);
        if (transaction != null && transaction.isQueueing) {
            transaction.watched.clear();
        } else {
            remove(owner);
        }
    }

    /** Ends a transaction without executing it. */
    synchronized void discard(Owner owner, long now) {
        var _ = requireQueueing(owner, now);
        remove(owner);
    }

    /** Ends a transaction, and returns it for its execution. */
    synchronized OpenTransaction removeForExecution(Owner owner, long now) {
        OpenTransaction transaction = requireQueueing(owner, now);
        remove(owner);
        ensureNotAborted(transaction);
        return transaction;
    }

    /** Undoes {@link #removeForExecution}, because the request is executed again. */
    synchronized void restore(Owner owner, OpenTransaction transaction) {
        remove(owner);
        transactions.put(owner, transaction);
        bytes += transaction.bytes;
    }

    /** Estimates the heap size of a payload. The estimate is also an upper bound for its size in the log. */
    static long estimateHeapBytes(JsonNode node) {
        long[] sum = {NODE_BYTES + 2L * (node.isValueNode() ? node.asText().length() : 0)};
        node.fieldNames().forEachRemaining(name -> sum[0] += NODE_BYTES + 2L * name.length());
        node.forEach(child -> sum[0] += estimateHeapBytes(child));
        return sum[0];
    }

    private void reserveBytesOrAbort(OpenTransaction transaction, boolean isWithinCountLimit, long additionalBytes) {
        if (!isWithinCountLimit
                || transaction.bytes + additionalBytes > TRANSACTION_BYTES_MAX
                || bytes + additionalBytes > TOTAL_BYTES_MAX) {
            String reason = "a transaction has at most limits.command_batch_max commands and "
                    + (TRANSACTION_BYTES_MAX >> 20) + " MiB, and all together " + (TOTAL_BYTES_MAX >> 20) + " MiB";
            abort(transaction, reason);
            throw new SynapException(ErrorCode.LIMIT_REACHED, reason);
        }
        transaction.bytes += additionalBytes;
        bytes += additionalBytes;
    }

    private static void ensureNotAborted(OpenTransaction transaction) {
        if (transaction.abortReason != null) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "the transaction was discarded: " + transaction.abortReason);
        }
    }

    private OpenTransaction requireQueueing(Owner owner, long now) {
        OpenTransaction transaction = findAndTouch(owner, now);
        if (transaction == null || !transaction.isQueueing) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "this client_id has no transaction; send transaction.multi");
        }
        return transaction;
    }

    private OpenTransaction findOrAdd(Owner owner, long now) {
        OpenTransaction transaction = findAndTouch(owner, now);
        if (transaction != null) {
            return transaction;
        }
        if (transactions.size() >= OPEN_MAX
                || (transactions.size() >= OPEN_PER_ACCOUNT_MAX && isAccountAtLimit(owner.quotaOwner()))) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "at most " + OPEN_MAX + " transactions can be open, and " + OPEN_PER_ACCOUNT_MAX
                            + " of one account");
        }
        transaction = new OpenTransaction();
        transaction.lastUsedMillis = now;
        transactions.put(owner, transaction);
        return transaction;
    }

    private boolean isAccountAtLimit(String quotaOwner) {
        return !quotaOwner.isEmpty()
                && transactions.keySet().stream()
                                .filter(owner -> owner.quotaOwner().equals(quotaOwner))
                                .count()
                        >= OPEN_PER_ACCOUNT_MAX;
    }

    private @Nullable OpenTransaction findAndTouch(Owner owner, long now) {
        expireIdleTransactions(now);
        OpenTransaction transaction = transactions.get(owner);
        if (transaction != null) {
            transaction.lastUsedMillis = now;
        }
        return transaction;
    }

    /** Aborts idle transactions, and removes them after the retention time. Runs at most once a second. */
    private void expireIdleTransactions(long now) {
        if (now - lastSweepMillis < 1000) {
            return;
        }
        lastSweepMillis = now;
        for (Iterator<OpenTransaction> iterator = transactions.values().iterator(); iterator.hasNext(); ) {
            OpenTransaction transaction = iterator.next();
            if (now - transaction.lastUsedMillis >= IDLE_MILLIS) {
                abort(transaction, "it was idle for " + IDLE_MILLIS / 1000 + " seconds");
            }
            if (now - transaction.lastUsedMillis >= RETENTION_MILLIS) {
                iterator.remove();
            }
        }
    }

    private void abort(OpenTransaction transaction, String reason) {
        transaction.abortReason = transaction.abortReason == null ? reason : transaction.abortReason;
        transaction.steps.clear();
        transaction.watched.clear();
        bytes -= transaction.bytes;
        transaction.bytes = 0;
    }

    private void remove(Owner owner) {
        OpenTransaction transaction = transactions.remove(owner);
        bytes -= transaction == null ? 0 : transaction.bytes;
    }
}

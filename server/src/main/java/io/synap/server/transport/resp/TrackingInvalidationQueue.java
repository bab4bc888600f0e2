package io.synap.server.transport.resp;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.limit.HeapReservation;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.limit.BufferLimitException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The messages of CLIENT TRACKING that one connection has not written yet. Thread-safe; only its event loop writes them.
 *
 * <p>A message never overtakes the reply of a read that began before the change. Otherwise the client would keep the old value.
 */
final class TrackingInvalidationQueue {
    /** Above this size, the names are replaced by one message that invalidates everything. */
    private static final long BYTES_MAX = 4L << 20;

    private static final long NAME_OVERHEAD_BYTES = 96;

    private final RespConnection connection;
    private Set<Bytes> trackedKeys = new LinkedHashSet<>();
    /** The invalidated keys in BCAST mode, by prefix. Each prefix gets one message. */
    private Map<Bytes, Set<Bytes>> broadcasts = new LinkedHashMap<>();

    private final HeapReservation heap = new HeapReservation();
    private boolean invalidateAll;
    private long brokenRedirectId;
    private volatile boolean pending;

    TrackingInvalidationQueue(RespConnection connection) {
        this.connection = connection;
    }

    /**
     * Queues the invalidation of a key.
     *
     * @param prefix the matching BCAST prefix; null if the key is tracked because the client has read it
     */
    synchronized void add(Bytes name, @Nullable Bytes prefix) {
        long size = NAME_OVERHEAD_BYTES + name.length();
        if (invalidateAll) {
            return;
        }
        if (heap.bytes() + size > BYTES_MAX || !heap.tryResize(heap.bytes() + size)) {
            LimitHitCounter.TRACKED_KEYS.recordHit();
            addInvalidateAll();
            return;
        }
        (prefix == null ? trackedKeys : broadcasts.computeIfAbsent(prefix, _ -> new LinkedHashSet<>())).add(name);
        schedulePush();
    }

    synchronized void addInvalidateAll() {
        clearNames();
        invalidateAll = true;
        schedulePush();
    }

    synchronized void addBrokenRedirect(long id) {
        brokenRedirectId = id;
        schedulePush();
    }

    private void schedulePush() {
        if (!pending) {
            pending = true;
            connection.loop().eventLoop().execute(this::push);
        }
    }

    private void push() {
        if (connection.isClosing()) {
            clear();
        } else if (pending && mayWrite()) {
            RespReplyEncoder reply =
                    connection.loop().newReply(connection.client().isResp3());
            reply.disableLimit();
            try {
                write(reply);
                connection.sendReplyWhenCommitted(reply, 0);
                connection.flush();
                connection.buffers().checkLimitsAfterPush();
            } catch (BufferLimitException e) {
                reply.discard();
                connection.failed(e);
            }
        }
    }

    /**
     * Returns whether messages may be written. They must wait for the reply of a read in slices, but not for a command
     * that is blocked on other clients, which has read nothing yet.
     */
    private boolean mayWrite() {
        SuspendedCommand waiting = connection.blockReasons().suspension();
        return connection.progress() == null && (waiting == null || waiting.awaitsOtherClients());
    }

    /** Writes the messages between two replies. */
    void writeTo(RespReplyEncoder reply) {
        if (pending && mayWrite()) {
            write(reply);
        }
    }

    private synchronized void write(RespReplyEncoder reply) {
        RespClientState client = connection.client();
        try {
            if (brokenRedirectId != 0 && client.isResp3()) {
                reply.pushHeader(2);
                reply.bulk("tracking-redir-broken");
                reply.integer(brokenRedirectId);
            }
            if (client.isResp3() || client.isSubscriber()) {
                writeNames(reply);
            }
            reply.mark();
        } finally {
            clear();
        }
    }

    private void writeNames(RespReplyEncoder reply) {
        if (invalidateAll) {
            writeHeader(reply);
            reply.nullBulk();
        }
        for (Bytes name : trackedKeys) {
            writeHeader(reply);
            reply.array(1);
            reply.bulk(name.toArray());
        }
        for (Set<Bytes> names : broadcasts.values()) {
            writeHeader(reply);
            reply.array(names.size());
            names.forEach(name -> reply.bulk(name.toArray()));
        }
    }

    private static void writeHeader(RespReplyEncoder reply) {
        if (reply.isResp3()) {
            reply.pushHeader(2);
            reply.bulk("invalidate");
        } else {
            reply.pushHeader(3);
            reply.bulk("message");
            reply.bulk("__redis__:invalidate");
        }
    }

    /** Drops the messages. */
    synchronized void clear() {
        clearNames();
        invalidateAll = false;
        brokenRedirectId = 0;
        pending = false;
    }

    private void clearNames() {
        if (heap.bytes() > 0) {
            heap.release();
            trackedKeys = new LinkedHashSet<>();
            broadcasts = new LinkedHashMap<>();
        }
    }
}

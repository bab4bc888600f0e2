package io.synap.server.transport.resp;

import io.synap.protocol.operation.Bytes;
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
    private Set<Bytes> singles = new LinkedHashSet<>();
    /** By prefix; each prefix has one message. */
    private Map<Bytes, Set<Bytes>> broadcasts = new LinkedHashMap<>();

    private final HeapReservation heap = new HeapReservation();
    private boolean all;
    private long brokenRedirect;
    private volatile boolean pending;

    TrackingInvalidationQueue(RespConnection connection) {
        this.connection = connection;
    }

    /** @param prefix null if the client has read the key */
    synchronized void add(Bytes name, @Nullable Bytes prefix) {
        long size = NAME_OVERHEAD_BYTES + name.length();
        if (all) {
            return;
        }
        if (heap.bytes() + size > BYTES_MAX || !heap.tryResize(heap.bytes() + size)) {
            LimitHitCounter.TRACKED_KEYS.reached();
            addAll();
            return;
        }
        (prefix == null ? singles : broadcasts.computeIfAbsent(prefix, _ -> new LinkedHashSet<>())).add(name);
        wake();
    }

    synchronized void addAll() {
        clearNames();
        all = true;
        wake();
    }

    synchronized void addBrokenRedirect(long id) {
        brokenRedirect = id;
        wake();
    }

    private void wake() {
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
            reply.unbound();
            try {
                write(reply);
                connection.deliver(reply, 0);
                connection.flush();
                connection.buffers().checkPushed();
            } catch (BufferLimitException limit) {
                reply.discard();
                connection.failed(limit);
            }
        }
    }

    /** A read in slices is followed by the messages; a command that waits for other clients has read nothing yet. */
    private boolean mayWrite() {
        SuspendedCommand waiting = connection.stops().suspension();
        return connection.progress() == null && (waiting == null || waiting.awaitsOthers());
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
            if (brokenRedirect != 0 && client.isResp3()) {
                reply.push(2);
                reply.bulk("tracking-redir-broken");
                reply.integer(brokenRedirect);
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
        if (all) {
            head(reply);
            reply.nullBulk();
        }
        for (Bytes name : singles) {
            head(reply);
            reply.array(1);
            reply.bulk(name.toArray());
        }
        for (Set<Bytes> names : broadcasts.values()) {
            head(reply);
            reply.array(names.size());
            names.forEach(name -> reply.bulk(name.toArray()));
        }
    }

    private static void head(RespReplyEncoder reply) {
        if (reply.isResp3()) {
            reply.push(2);
            reply.bulk("invalidate");
        } else {
            reply.push(3);
            reply.bulk("message");
            reply.bulk("__redis__:invalidate");
        }
    }

    /** Drops the messages. */
    synchronized void clear() {
        clearNames();
        all = false;
        brokenRedirect = 0;
        pending = false;
    }

    private void clearNames() {
        if (heap.bytes() > 0) {
            heap.release();
            singles = new LinkedHashSet<>();
            broadcasts = new LinkedHashMap<>();
        }
    }
}

package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.ResumableCommand;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command that reads whole collections, in steps and from retained versions; {@link RespCommandContext#run} executes it. Confined to one event loop.
 *
 * <p>It is atomic. One that only reads sees all its sources as they were at its start. One that writes does so in a
 * shard transaction, if its sources are unchanged; if they are not, it calculates again in that shard transaction,
 * unless that {@link #takesTooLong}.
 */
public abstract class SlicedCollectionCommand implements ResumableCommand {
    private static final int SOURCES_MAX = 10_000;

    protected final CollectionAccessor keys;

    private final ValueType type;
    private final int firstKey;
    private final int lastKey;
    private final int destination;
    private final List<CollectionCursor> sources = new ArrayList<>();
    private long @Nullable [] versions;
    private long destinationVersion;
    private @Nullable CollectionReplacement replacement;
    private KeyspaceEventType storeEvent = KeyspaceEventType.NONE;

    /**
     * The sources are the keys between two arguments, inclusive.
     *
     * @param destination the argument with the key that it writes; 0 for none
     */
    protected SlicedCollectionCommand(
            CollectionAccessor keys, ValueType type, int firstKey, int lastKey, int destination) {
        if (lastKey - firstKey >= SOURCES_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "a command can combine at most " + SOURCES_MAX + " keys");
        }
        this.keys = keys;
        this.type = type;
        this.firstKey = firstKey;
        this.lastKey = lastKey;
        this.destination = destination;
    }

    protected final boolean hasDestination() {
        return destination > 0;
    }

    /** Opens a source. */
    protected CollectionCursor open(RespCommandContext request, int key) {
        return destination == key ? keys.open(request, key, type) : keys.read(request, key, type);
    }

    /** Begins to calculate, also a second time. The list is in the order of the keys, and may be reordered. */
    protected abstract void start(List<CollectionCursor> retained);

    /** Handles about {@link ResumableCommand#ITEMS} items, and returns whether the result is complete. */
    protected abstract boolean advance(RespCommandContext request);

    /** Writes the reply, and in a shard transaction the destination. It is not called after {@link #store}. */
    protected void finish(RespCommandContext request) {
        throw new IllegalStateException("the command has stored no result");
    }

    /** Ends {@link #advance}: further steps replace the destination with these items, and reply with their number. */
    protected final void store(
            RespCommandContext request,
            ValueType stored,
            KeyspaceEventType event,
            long count,
            CollectionReplacement.Items items) {
        var target = new CollectionReplacement.Target(
                request.access().database(), request.nameAt(destination), stored, 0, 0);
        replacement = new CollectionReplacement(request.access(), keys.writer(), target, count, items);
        storeEvent = count == 0 ? KeyspaceEventType.DEL : event;
    }

    private boolean work(RespCommandContext request) {
        return (replacement != null || advance(request)) && (replacement == null || replacement.step());
    }

    private void end(RespCommandContext request) {
        if (replacement == null) {
            finish(request);
        } else {
            replacement.write(operation -> CollectionAccessor.write(request, storeEvent, operation));
            request.reply().integer(replacement.count());
        }
    }

    /**
     * Whether calculating again would hold the locks for too long. Then the result of the sources as they were at the start is written,
     * provided that the destination is unchanged.
     */
    protected boolean takesTooLong() {
        return false;
    }

    @Override
    public final boolean step(RespCommandContext request) {
        if (versions == null) {
            return locked(request, false);
        }
        if (hasDestination()) {
            request.access().ensureWriteRole();
        }
        if (!work(request)) {
            return false;
        }
        if (destination == 0) {
            finish(request);
            return true;
        }
        return locked(request, true);
    }

    private boolean locked(RespCommandContext request, boolean last) {
        if (destination > 0 && !last && !CollectionAccessor.hasLogSpace(request)) {
            return false;
        }
        long written = destination == 0 ? 0 : request.shardsOf(destination, destination);
        request.access().begin(written | request.shardsOf(firstKey, lastKey));
        try {
            long[] present = versions(request);
            boolean done = Arrays.equals(versions, present)
                    || (last && takesTooLong() && version(request, destination) == destinationVersion);
            if (!done) {
                destinationVersion = destination == 0 ? 0 : version(request, destination);
                versions = present;
                retain(request);
                do {
                    done = work(request);
                } while (last && !done);
            }
            if (done) {
                end(request);
            }
            return done;
        } finally {
            request.access().commit();
        }
    }

    private long[] versions(RespCommandContext request) {
        long[] all = new long[lastKey - firstKey + 1];
        for (int key = firstKey; key <= lastKey; key++) {
            all[key - firstKey] = version(request, key);
        }
        return all;
    }

    private static long version(RespCommandContext request, int key) {
        long entry = request.access().findLocked(request.address(key), request.length(key));
        return entry == 0 ? 0 : KeyValueEntry.version(entry);
    }

    private void retain(RespCommandContext request) {
        release();
        for (int key = firstKey; key <= lastKey; key++) {
            sources.add(open(request, key).retain());
        }
        start(sources);
    }

    private void release() {
        sources.forEach(CollectionCursor::close);
        sources.clear();
        if (replacement != null) {
            replacement.close();
            replacement = null;
        }
    }

    @Override
    public boolean isRepeatable() {
        return true;
    }

    @Override
    public void close() {
        release();
    }
}

package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.ResumableCommand;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Base class of the commands that read whole collections in time slices, so that they do not block the event loop.
 *
 * <p>An instance is one command, confined to one event loop. {@link RespCommandContext#runResumable} calls {@link #step} until
 * the command is done:
 *
 * <ol>
 *   <li>The first step locks the shards, records the versions of the source keys, and retains a snapshot of each
 *       source. A small command completes here.
 *   <li>Further steps call {@link #advance} on the snapshots, without the locks.
 *   <li>A read command then replies. It sees all its sources as they were at its start.
 *   <li>A write command locks the shards again, and writes its result if the versions are unchanged.
 * </ol>
 *
 * <p>This is optimistic concurrency control. If a source has changed, the command recomputes its result while it holds
 * the locks, so it is atomic and retries at most once. {@link #isRecomputeTooSlow} allows the one exception.
 *
 * <p>{@link #close} releases the snapshots, and must be called after a failure too.
 */
public abstract class SlicedCollectionCommand implements ResumableCommand {
    private static final int SOURCES_MAX = 10_000;

    protected final CollectionAccessor collections;

    private final ValueType type;
    private final int firstKey;
    private final int lastKey;
    private final int destinationIndex;
    private final List<CollectionCursor> sources = new ArrayList<>();
    /** The versions of the source keys when they were retained; null before the first step. */
    private long @Nullable [] versions;

    private long destinationVersion;

    /** Encodes the result that replaces the destination; null until {@link #store} is called. */
    private @Nullable CollectionReplacement replacement;

    private KeyspaceEventType storeEvent = KeyspaceEventType.NONE;

    /**
     * The sources are the keys in the arguments {@code firstKey} to {@code lastKey}, inclusive.
     *
     * @param destinationIndex the argument index of the key to write; 0 for none
     */
    protected SlicedCollectionCommand(
            CollectionAccessor collections, ValueType type, int firstKey, int lastKey, int destinationIndex) {
        if (lastKey - firstKey >= SOURCES_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "a command can combine at most " + SOURCES_MAX + " keys");
        }
        this.collections = collections;
        this.type = type;
        this.firstKey = firstKey;
        this.lastKey = lastKey;
        this.destinationIndex = destinationIndex;
    }

    protected final boolean hasDestination() {
        return destinationIndex > 0;
    }

    /** Opens a source. */
    protected CollectionCursor open(RespCommandContext request, int keyIndex) {
        return destinationIndex == keyIndex
                ? collections.open(request, keyIndex, type)
                : collections.read(request, keyIndex, type);
    }

    /** Starts or restarts the computation. The list is in key order, and the subclass may reorder it. */
    protected abstract void start(List<CollectionCursor> sources);

    /** Handles about {@link ResumableCommand#ITEMS_PER_STEP} items, and returns whether the result is complete. */
    protected abstract boolean advance(RespCommandContext request);

    /**
     * Writes the reply, and the destination if there is one; that happens in a shard transaction. Not called after
     * {@link #store}.
     */
    protected void finish(RespCommandContext request) {
        throw new IllegalStateException("the command has stored no result");
    }

    /**
     * Called from {@link #advance} once the result is complete. The following steps replace the destination with these
     * items, and reply with their number.
     */
    protected final void store(
            RespCommandContext request,
            ValueType storedType,
            KeyspaceEventType event,
            long count,
            CollectionReplacement.Items items) {
        var target = new CollectionReplacement.Target(
                request.access().database(), request.checkedName(destinationIndex), storedType, 0, 0);
        replacement = new CollectionReplacement(request.access(), collections.writer(), target, count, items);
        storeEvent = count == 0 ? KeyspaceEventType.DEL : event;
    }

    /**
     * Advances the computation, and then the encoding of the result if {@link #store} was called. Returns true when
     * both are complete.
     */
    private boolean computeStep(RespCommandContext request) {
        return (replacement != null || advance(request)) && (replacement == null || replacement.step());
    }

    private void complete(RespCommandContext request) {
        if (replacement == null) {
            finish(request);
        } else {
            replacement.write(operation -> CollectionAccessor.write(request, storeEvent, operation));
            request.reply().integer(replacement.count());
        }
    }

    /**
     * Whether a recomputation would hold the locks for too long. If so, the result of the original snapshots is
     * written, provided that the destination is unchanged.
     */
    protected boolean isRecomputeTooSlow() {
        return false;
    }

    @Override
    public final boolean step(RespCommandContext request) {
        if (versions == null) {
            return stepLocked(request, /* isFinalStep= */ false);
        }
        if (hasDestination()) {
            request.access().requireWritableRole();
        }
        if (!computeStep(request)) {
            return false;
        }
        if (destinationIndex == 0) {
            finish(request);
            return true;
        }
        return stepLocked(request, /* isFinalStep= */ true);
    }

    /** Runs the first or the final step under the shard locks, and returns whether the command is done. */
    private boolean stepLocked(RespCommandContext request, boolean isFinalStep) {
        if (destinationIndex > 0 && !isFinalStep && !CollectionAccessor.hasLogSpace(request)) {
            return false;
        }
        long destinationShards = destinationIndex == 0 ? 0 : request.shardMaskOf(destinationIndex, destinationIndex);
        request.access().begin(destinationShards | request.shardMaskOf(firstKey, lastKey));
        try {
            long[] currentVersions = readVersions(request);
            // The computed result is usable if no source has changed, or if recomputing is too slow and the destination
            // has not changed.
            boolean done = Arrays.equals(versions, currentVersions)
                    || (isFinalStep
                            && isRecomputeTooSlow()
                            && version(request, destinationIndex) == destinationVersion);
            if (!done) {
                destinationVersion = destinationIndex == 0 ? 0 : version(request, destinationIndex);
                versions = currentVersions;
                retainSources(request);
                do {
                    done = computeStep(request);
                } while (isFinalStep && !done);
            }
            if (done) {
                complete(request);
            }
            return done;
        } finally {
            request.access().commit();
        }
    }

    private long[] readVersions(RespCommandContext request) {
        long[] result = new long[lastKey - firstKey + 1];
        for (int keyIndex = firstKey; keyIndex <= lastKey; keyIndex++) {
            result[keyIndex - firstKey] = version(request, keyIndex);
        }
        return result;
    }

    private static long version(RespCommandContext request, int keyIndex) {
        long entry = request.access().findLocked(request.address(keyIndex), request.length(keyIndex));
        return entry == 0 ? 0 : KeyValueEntry.version(entry);
    }

    private void retainSources(RespCommandContext request) {
        releaseSources();
        for (int keyIndex = firstKey; keyIndex <= lastKey; keyIndex++) {
            sources.add(open(request, keyIndex).retain());
        }
        start(sources);
    }

    private void releaseSources() {
        sources.forEach(CollectionCursor::close);
        sources.clear();
        if (replacement != null) {
            replacement.close();
            replacement = null;
        }
    }

    @Override
    public boolean isRetryable() {
        return true;
    }

    @Override
    public void close() {
        releaseSources();
    }
}

package io.synap.server.data.kv;

import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.value.ResultEncoder;
import org.jspecify.annotations.Nullable;

/**
 * One rename or copy over HTTP or a WebSocket. A large collection takes several time slices. Confined to one event
 * loop.
 */
final class JsonKeyMove implements SlicedReplyWriter {
    private final KvServiceAdapter adapter;
    private final KvReplyWriter replies;
    private final KeyMoveService moveService;
    private final KeyMoveService.MoveRequest request;
    private final byte[] source;
    private final byte[] destination;

    /** The incremental copy of a large collection; null if the move takes a single step. */
    private KeyMoveService.@Nullable StagedMove staged;

    /** Takes the source and destination keys from the adapter. */
    JsonKeyMove(KvServiceAdapter adapter, KvReplyWriter replies, KeyMoveService.Kind kind, boolean replaces) {
        this.adapter = adapter;
        this.replies = replies;
        this.moveService = adapter.kvService().moves();
        this.request = new KeyMoveService.MoveRequest(kind, adapter.key, adapter.destination, 0, replaces);
        this.source = adapter.key.toArray();
        this.destination = adapter.destination.toArray();
    }

    void start(CommandCall call) {
        staged = moveService.beginStagingIfLarge(request);
        if (!write(call.out())) {
            call.holdLaterCommands();
            call.defer(this);
        }
    }

    @Override
    public boolean write(ResultEncoder out) {
        // Restore the keys, because other requests overwrite the shared adapter's buffers between time slices.
        adapter.key.set(source);
        adapter.destination.set(destination);
        boolean hasMoreWork = false;
        try {
            hasMoreWork = staged != null && !stageSlice(staged);
            if (!hasMoreWork) {
                adapter.ensureLogCapacity(moveService.estimateLogBytes(request));
                replies.writeMoveResult(out, staged == null ? moveService.execute(request) : staged.execute());
            }
            return !hasMoreWork;
        } finally {
            if (!hasMoreWork) {
                abandon();
            }
        }
    }

    private static boolean stageSlice(KeyMoveService.StagedMove move) {
        long start = System.nanoTime();
        while (!move.stageNextChunk()) {
            if (System.nanoTime() - start > EventLoopTimeSlices.SLICE_NANOS) {
                return false;
            }
        }
        return true;
    }

    @Override
    public boolean isSafeToRetry() {
        return true;
    }

    @Override
    public void abandon() {
        if (staged != null) {
            staged.close();
        }
    }
}

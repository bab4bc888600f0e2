package io.synap.server.data.kv;

import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.value.ResultEncoder;
import org.jspecify.annotations.Nullable;

/** One rename or copy over HTTP or a WebSocket. A large collection takes several turns. Confined to one event loop. */
final class JsonKeyMove implements SlicedReplyWriter {
    private final KvServiceAdapter store;
    private final KvReplyWriter replies;
    private final KeyMoveService moves;
    private final KeyMoveService.Order order;
    private final byte[] source;
    private final byte[] destination;
    private KeyMoveService.@Nullable StagedMove staged;

    /** The adapter has the names. */
    JsonKeyMove(KvServiceAdapter store, KvReplyWriter replies, KeyMoveService.Kind kind, boolean replaces) {
        this.store = store;
        this.replies = replies;
        this.moves = store.commands().moves();
        this.order = new KeyMoveService.Order(kind, store.key, store.destination, 0, replaces);
        this.source = store.key.toArray();
        this.destination = store.destination.toArray();
    }

    void start(CommandCall call) {
        staged = moves.stage(order);
        if (!write(call.out())) {
            call.holdLaterCommands();
            call.defer(this);
        }
    }

    @Override
    public boolean write(ResultEncoder out) {
        // Other requests use the adapter between the slices.
        store.key.set(source);
        store.destination.set(destination);
        boolean continues = false;
        try {
            continues = staged != null && !stageSlice(staged);
            if (!continues) {
                store.ensureLogCapacity(moves.logBytes(order));
                replies.moved(out, staged == null ? moves.execute(order) : staged.execute());
            }
            return !continues;
        } finally {
            if (!continues) {
                abandon();
            }
        }
    }

    private static boolean stageSlice(KeyMoveService.StagedMove move) {
        long start = System.nanoTime();
        while (!move.step()) {
            if (System.nanoTime() - start > EventLoopTimeSlices.SLICE_NANOS) {
                return false;
            }
        }
        return true;
    }

    @Override
    public boolean isRepeatable() {
        return true;
    }

    @Override
    public void abandon() {
        if (staged != null) {
            staged.close();
        }
    }
}

package io.synap.server.lifecycle.extension;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.logs.query.loki.LokiApi;
import io.synap.logs.query.loki.LokiTailRequest;
import io.synap.logs.query.tail.LiveTailCursor;
import io.synap.logs.query.tail.LiveTailService;
import io.synap.logs.query.tail.LiveTailSubscription;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the updates of a live log tail ({@link LiveTailSubscription}) as fast as its client receives them. An update is
 * a log record, or a gap of missed records if its JSON is null. Confined to its event loop.
 */
final class LiveTailSender implements SubscriptionHandle {
    /**
     * The parameters of a tail.
     *
     * @param recovered whether the project still has all records after the client's cursor
     * @param loki the request of a Loki client; null for other clients
     * @param isSingleProject false if the tail is part of a multi-project tail, whose events have no cursors
     */
    record Start(
            String project,
            ObjectNode filters,
            LiveTailCursor cursor,
            boolean recovered,
            @Nullable LokiTailRequest loki,
            boolean isSingleProject) {}

    /**
     * A Loki tail message with several entries. A gap is reported as {@code dropped_entries}, Loki's only way to
     * express it.
     */
    private static final class LokiTailEvent extends SubscriptionEvent {
        private static final int BYTES_MAX = 64 << 10;

        private final LokiTailRequest request;
        private final List<byte[]> streams = new ArrayList<>();
        private boolean hasGap;

        /** Removes updates from the head of the queue, up to the size limit. */
        LokiTailEvent(LokiTailRequest request, ArrayDeque<LiveTailSubscription.Update> pending) {
            super("entries", null);
            this.request = request;
            for (int bytes = 0; bytes < BYTES_MAX && !pending.isEmpty(); ) {
                byte[] json = pending.remove().json();
                if (json == null) {
                    hasGap = true;
                } else {
                    streams.add(json);
                    bytes += json.length;
                }
            }
        }

        @Override
        protected void writeFields(ResultEncoder out) {
            if (request.categorizesLabels()) {
                out.name("encodingFlags").beginArray().text(LokiApi.CATEGORIZE).endArray();
            }
            out.name("streams").beginArray();
            streams.forEach(out::verbatim);
            out.endArray();
            if (hasGap) {
                out.name("dropped_entries").beginArray().beginObject();
                out.name("labels").beginObject().endObject();
                // Loki's timestamps are in nanoseconds.
                out.name("timestamp")
                        .text(System.currentTimeMillis() + "000000")
                        .endObject()
                        .endArray();
            }
        }
    }

    /** A {@code log-update} event with one record, or a {@code gap} event for missed records. */
    private static final class UpdateEvent extends SubscriptionEvent {
        private final LiveTailSubscription.Update update;

        private final String project;

        UpdateEvent(LiveTailSubscription.Update update, Start start) {
            super(
                    update.json() == null ? "gap" : "log-update",
                    start.isSingleProject() ? update.cursor().text() : null);
            this.project = start.project();
            this.update = update;
        }

        /** Returns the flow control credit that this event consumes. A gap consumes none. */
        @Override
        public int credit() {
            return update.json() == null ? 0 : 1;
        }

        @Override
        protected void writeFields(ResultEncoder out) {
            byte[] json = update.json();
            if (json != null) {
                out.name("record").verbatim(json);
            } else if (cursor() == null) {
                out.name("project").text(project);
            }
        }
    }

    private final SubscriptionSink sink;
    private final ShardAccessor access;
    private final Start start;
    private final LiveTailSubscription tail;
    private final ArrayDeque<LiveTailSubscription.Update> pending = new ArrayDeque<>();

    /** True from a request for the next updates until they arrive. */
    private boolean isFetching;

    private boolean closed;

    LiveTailSender(LiveTailService tails, SubscriptionSink sink, ShardAccessor access, Start start) {
        this.sink = sink;
        this.access = access;
        this.start = start;
        LokiTailRequest loki = start.loki();
        Supplier<LiveTailSubscription.RecordFormat> format =
                () -> loki == null ? LiveTailSubscription.RecordFormat.RECORDS : loki.recordFormat();
        this.tail = tails.open(start.project(), start.filters(), start.cursor(), format, new Listener(sink.loop()));
    }

    @Override
    public void describe(ResultEncoder out) {
        out.name("project").text(start.project()).name("cursor").text(cursor());
        out.name("recovered").flag(start.recovered());
        if (start.loki() != null) {
            // Loki clients expect this field in every message.
            out.name("streams").beginArray().endArray();
        }
    }

    @Override
    public String cursor() {
        return start.cursor().text();
    }

    @Override
    public void resume() {
        int before = pending.size();
        // Without capacity, the sink calls this method again when it has some.
        while (!pending.isEmpty() && sink.capacity() > 0) {
            LokiTailRequest loki = start.loki();
            sink.send(loki == null ? new UpdateEvent(pending.remove(), start) : new LokiTailEvent(loki, pending));
        }
        if (pending.size() < before) {
            // Position 0 means that no fsync is awaited, because the tail reads only durable records.
            sink.flush(0);
        }
        // Fetch only when the sink has capacity: the first update can have any size, so it must not be buffered here.
        if (pending.isEmpty() && !isFetching && !closed && sink.capacity() > 0) {
            isFetching = true;
            tail.requestUpdates();
        }
    }

    private void end(SynapException reason) {
        close();
        try {
            // If the shard has moved to another node, report that instead of the original reason.
            access.requireShardsServed(1L << ExtensionHost.EXTENSION_SHARD);
        } catch (SynapException e) {
            sink.end(e);
            return;
        }
        sink.end(reason);
    }

    @Override
    public void close() {
        closed = true;
        pending.clear();
        tail.close();
    }

    /** Moves callbacks from the tail service's thread to the event loop. */
    private final class Listener implements LiveTailSubscription.Listener {
        private final Executor loop;

        Listener(Executor loop) {
            this.loop = loop;
        }

        @Override
        public void onUpdates(List<LiveTailSubscription.Update> updates) {
            onLoop(() -> {
                isFetching = false;
                pending.addAll(updates);
                resume();
            });
        }

        @Override
        public void onEnded(SynapException reason) {
            onLoop(() -> end(reason));
        }

        private void onLoop(Runnable task) {
            try {
                loop.execute(() -> {
                    if (!closed) {
                        task.run();
                    }
                });
            } catch (RejectedExecutionException e) {
                tail.close();
            }
        }
    }
}

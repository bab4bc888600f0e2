package io.synap.server.lifecycle.extension;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.util.concurrent.EventExecutor;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.report.AnalysisId;
import io.synap.logs.analysis.report.AnalysisStatusEvent;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.ResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the notices about analyses that a client may read. It is the sink of a subscription to their room, which
 * reads as fast as the client receives. Confined to its event loop.
 */
final class AnalysisProgressSubscription implements SubscriptionHandle {
    /** The room exists from the first analysis on. */
    private static final long ROOM_PAUSE_MILLIS = 250;

    private static final class Event extends SubscriptionEvent {
        private final AnalysisStatusEvent notice;

        Event(AnalysisStatusEvent notice, @Nullable String cursor) {
            super(notice.type(), cursor);
            this.notice = notice;
        }

        @Override
        protected void members(ResultEncoder out) {
            out.name("analysis_id").text(notice.analysisId());
            out.name("project").text(notice.project()).name("status").text(notice.status());
            if (notice.error().isEmpty()) {
                out.name("progress").number(notice.progress());
            } else {
                out.name("error").text(notice.error());
            }
        }
    }

    private final SubscriptionSink sink;
    private final ClientIdentity identity;
    private final @Nullable String project;
    private final @Nullable AnalysisId id;
    private final Function<SubscriptionSink, SubscriptionHandle> room;

    private @Nullable SubscriptionHandle notices;
    /** The end of the one analysis as the store has it, until it is sent. */
    private @Nullable AnalysisStatusEvent storedEnd;

    private boolean started;
    private boolean hasSentEnd;
    private boolean closed;

    /** @param id with it, only this analysis */
    AnalysisProgressSubscription(
            SubscriptionSink sink,
            ClientIdentity identity,
            @Nullable String project,
            @Nullable AnalysisId id,
            Function<SubscriptionSink, SubscriptionHandle> room) {
        this.sink = sink;
        this.identity = identity;
        this.project = project;
        this.id = id;
        this.room = room;
    }

    /** Subscribes to the room, or tries again later if that does not exist. */
    void follow() {
        try {
            notices = room.apply(new Filter());
        } catch (SynapException refused) {
            if (refused.code() != ErrorCode.ROOM_NOT_FOUND) {
                throw refused;
            }
            var _ = sink.loop().schedule(this::followAgain, ROOM_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void followAgain() {
        try {
            if (!closed) {
                follow();
                send();
            }
        } catch (ShardBusyException busy) {
            var _ = sink.loop().schedule(this::followAgain, ROOM_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (SynapException refused) {
            end(refused);
        }
    }

    /** The room forgets an end after a while, and the store does not. */
    void tell(CompletableFuture<Optional<AnalysisStatusEvent>> end) {
        var _ = end.whenCompleteAsync(
                (notice, failure) -> {
                    if (failure != null) {
                        end(failure instanceof SynapException known ? known : new SynapException(ErrorCode.INTERNAL));
                    } else {
                        storedEnd = notice.orElse(null);
                        send();
                    }
                },
                sink.loop());
    }

    @Override
    public void describe(ResultEncoder out) {
        out.name("project").any(project);
    }

    @Override
    public void resume() {
        started = true;
        send();
    }

    private void send() {
        if (!started || closed) {
            return;
        }
        AnalysisStatusEvent end = storedEnd;
        if (end != null && sink.capacity() > 0) {
            storedEnd = null;
            send(end, null);
            sink.flush(0);
        }
        if (notices != null) {
            notices.resume();
        }
    }

    private void send(AnalysisStatusEvent notice, @Nullable String cursor) {
        boolean isWanted = id != null
                ? id.text().equals(notice.analysisId()) && !hasSentEnd
                : project == null || project.equals(notice.project());
        if (isWanted && ExtensionCaller.may(identity, Permission.READ, notice.project())) {
            hasSentEnd = !notice.type().equals("progress");
            sink.send(new Event(notice, cursor));
        }
    }

    private void end(SynapException reason) {
        if (!closed) {
            close();
            sink.end(reason);
        }
    }

    @Override
    public void close() {
        closed = true;
        if (notices != null) {
            notices.close();
        }
    }

    /** Turns the events of the room into those of the client. */
    private final class Filter implements SubscriptionSink {
        @Override
        public EventExecutor loop() {
            return sink.loop();
        }

        @Override
        public int capacity() {
            return sink.capacity();
        }

        @Override
        public void send(SubscriptionEvent event) {
            if (event.type().equals("event")) {
                byte[] json =
                        ("{" + new String(event.json(), StandardCharsets.UTF_8) + "}").getBytes(StandardCharsets.UTF_8);
                AnalysisStatusEvent.in(SnakeCaseJson.read(json, JsonNode.class).path("data"))
                        .ifPresent(notice -> AnalysisProgressSubscription.this.send(notice, event.cursor()));
            } else if (event.type().equals("gap")) {
                sink.send(event);
            }
        }

        @Override
        public void flush(long awaited) {
            sink.flush(awaited);
        }

        @Override
        public void end(SynapException reason) {
            AnalysisProgressSubscription.this.end(reason);
        }
    }
}

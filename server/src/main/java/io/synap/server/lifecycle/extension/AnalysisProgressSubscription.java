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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards to a client the analysis status events that it may read. It wraps a subscription to the status room, and
 * propagates the client's backpressure. Confined to its event loop.
 */
final class AnalysisProgressSubscription implements SubscriptionHandle {
    /** The delay before a failed subscription is retried. The room does not exist until the first analysis. */
    private static final long RETRY_DELAY_MILLIS = 250;

    private static final class Event extends SubscriptionEvent {
        private final AnalysisStatusEvent status;

        Event(AnalysisStatusEvent status, @Nullable String cursor) {
            super(status.type(), cursor);
            this.status = status;
        }

        @Override
        protected void writeFields(ResultEncoder out) {
            out.name("analysis_id").text(status.analysisId());
            out.name("project").text(status.project()).name("status").text(status.status());
            if (status.error().isEmpty()) {
                out.name("progress").number(status.progress());
            } else {
                out.name("error").text(status.error());
            }
        }
    }

    private final SubscriptionSink sink;
    private final Supplier<ClientIdentity> identity;
    private final @Nullable String project;
    private final @Nullable AnalysisId id;
    private final Function<SubscriptionSink, SubscriptionHandle> roomSubscriber;

    private @Nullable SubscriptionHandle roomSubscription;
    /** The stored final status of the selected analysis, until it is sent. */
    private @Nullable AnalysisStatusEvent storedFinalStatus;

    /** Set by the first {@link #resume}; nothing is sent before that. */
    private boolean started;

    /** Prevents a duplicate: the final status of the selected analysis can arrive from both the store and the room. */
    private boolean hasSentFinalStatus;

    private boolean closed;

    /** @param id if not null, only the events of this analysis are sent */
    AnalysisProgressSubscription(
            SubscriptionSink sink,
            Supplier<ClientIdentity> identity,
            @Nullable String project,
            @Nullable AnalysisId id,
            Function<SubscriptionSink, SubscriptionHandle> roomSubscriber) {
        this.sink = sink;
        this.identity = identity;
        this.project = project;
        this.id = id;
        this.roomSubscriber = roomSubscriber;
    }

    /** Subscribes to the room, or schedules a retry if the room does not exist yet. */
    void subscribe() {
        try {
            roomSubscription = roomSubscriber.apply(new FilteringSink());
        } catch (SynapException e) {
            if (e.code() != ErrorCode.ROOM_NOT_FOUND) {
                throw e;
            }
            var _ = sink.loop().schedule(this::retrySubscribe, RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void retrySubscribe() {
        try {
            if (!closed) {
                subscribe();
                sendPending();
            }
        } catch (ShardBusyException e) {
            var _ = sink.loop().schedule(this::retrySubscribe, RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        } catch (SynapException e) {
            end(e);
        }
    }

    /**
     * Sends the final status from the analysis store when it is loaded. The room's retention may already have removed
     * that event.
     */
    void sendFinalStatus(CompletableFuture<Optional<AnalysisStatusEvent>> finalStatus) {
        var _ = finalStatus.whenCompleteAsync(
                (status, failure) -> {
                    if (failure != null) {
                        end(failure instanceof SynapException error ? error : new SynapException(ErrorCode.INTERNAL));
                    } else {
                        storedFinalStatus = status.orElse(null);
                        sendPending();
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
        sendPending();
    }

    private void sendPending() {
        if (!started || closed) {
            return;
        }
        AnalysisStatusEvent finalStatus = storedFinalStatus;
        if (finalStatus != null && sink.capacity() > 0) {
            storedFinalStatus = null;
            sendIfMatching(finalStatus, null);
            // Log position 0 means that the event does not wait for an fsync.
            sink.flush(0);
        }
        if (roomSubscription != null) {
            roomSubscription.resume();
        }
    }

    private void sendIfMatching(AnalysisStatusEvent status, @Nullable String cursor) {
        boolean matches = id != null
                ? id.text().equals(status.analysisId()) && !hasSentFinalStatus
                : project == null || project.equals(status.project());
        if (matches && ExtensionCaller.hasProjectPermission(identity.get(), Permission.READ, status.project())) {
            hasSentFinalStatus = !status.type().equals("progress");
            sink.send(new Event(status, cursor));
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
        if (roomSubscription != null) {
            roomSubscription.close();
        }
    }

    /** Filters the room's events and converts them to client events. */
    private final class FilteringSink implements SubscriptionSink {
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
                // An event's JSON has only the members, without the enclosing braces.
                byte[] json =
                        ("{" + new String(event.json(), StandardCharsets.UTF_8) + "}").getBytes(StandardCharsets.UTF_8);
                AnalysisStatusEvent.fromJson(
                                SnakeCaseJson.read(json, JsonNode.class).path("data"))
                        .ifPresent(status -> AnalysisProgressSubscription.this.sendIfMatching(status, event.cursor()));
            } else if (event.type().equals("gap")) {
                sink.send(event);
            }
        }

        @Override
        public void flush(long awaitedPosition) {
            sink.flush(awaitedPosition);
        }

        @Override
        public void end(SynapException reason) {
            AnalysisProgressSubscription.this.end(reason);
        }
    }
}

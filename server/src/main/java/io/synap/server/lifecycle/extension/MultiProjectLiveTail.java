package io.synap.server.lifecycle.extension;

import io.netty.util.concurrent.EventExecutor;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.window.RequestMetricFeed;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.value.ResultEncoder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The tails of all projects that a client may read, as one subscription. It looks for further projects every second. Confined
 * to its event loop.
 */
final class MultiProjectLiveTail implements SubscriptionHandle {
    private static final long PAUSE_MILLIS = 1000;

    /** Opens the tail of one project. */
    interface Opener {
        /** @param from as the argument of a tail */
        SubscriptionHandle open(String project, String from, SubscriptionSink sink);
    }

    /** @param millis a project that is missing did not exist at this time */
    private record Found(long millis, List<String> projects) {}

    private final SubscriptionSink sink;
    private final Opener opener;
    private final ExtensionSubscriptionPoller<Found> poller;
    private final LinkedHashMap<String, SubscriptionHandle> tails = new LinkedHashMap<>();
    private String from;

    /** @param from where the tails of the projects start that exist already */
    MultiProjectLiveTail(
            ExtensionHost service, SubscriptionSink sink, Predicate<String> wanted, String from, Opener opener) {
        this.sink = sink;
        this.opener = opener;
        this.from = from;
        this.poller =
                new ExtensionSubscriptionPoller<>(service, sink, store -> find(store, wanted), this::follow, this::end);
    }

    private static Found find(LogProjectStore store, Predicate<String> wanted) {
        return new Found(
                store.nowMillis(),
                RequestMetricFeed.limited(
                        store.metadata().presentProjects().filter(wanted).toList()));
    }

    private void follow(Found found) {
        for (String project : found.projects()) {
            if (!tails.containsKey(project)) {
                Part part = new Part(project);
                try {
                    SubscriptionHandle tail = opener.open(project, from, part);
                    tails.put(project, tail);
                    tail.resume();
                } catch (SynapException refused) {
                    if (refused.code() != ErrorCode.PROJECT_NOT_FOUND) {
                        throw refused;
                    }
                }
            }
        }
        from = Long.toString(found.millis());
        poller.schedulePoll(PAUSE_MILLIS);
    }

    @Override
    public void describe(ResultEncoder out) {
        out.name("project").any(null);
    }

    @Override
    public void resume() {
        poller.schedulePoll(0);
        List.copyOf(tails.values()).forEach(SubscriptionHandle::resume);
        // Another project is first the next time, so that a busy one does not take all capacity of a slow client.
        Map.Entry<String, SubscriptionHandle> first = tails.pollFirstEntry();
        if (first != null) {
            tails.put(first.getKey(), first.getValue());
        }
    }

    private void end(SynapException reason) {
        close();
        sink.end(reason);
    }

    @Override
    public void close() {
        poller.close();
        tails.values().forEach(SubscriptionHandle::close);
        tails.clear();
    }

    /** The sink of one tail. The others continue when its project is deleted. */
    private final class Part implements SubscriptionSink {
        private final String project;

        Part(String project) {
            this.project = project;
        }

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
            sink.send(event);
        }

        @Override
        public void flush(long awaited) {
            sink.flush(awaited);
        }

        @Override
        public void end(SynapException reason) {
            tails.remove(project);
            if (reason.code() != ErrorCode.PROJECT_NOT_FOUND) {
                MultiProjectLiveTail.this.end(reason);
            }
        }
    }
}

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
 * Merges the tails of all projects that a client may read into one subscription. It polls for added projects every
 * second. Confined to its event loop.
 */
final class MultiProjectLiveTail implements SubscriptionHandle {
    private static final long POLL_INTERVAL_MILLIS = 1000;

    /** Opens the tail of one project. */
    interface Opener {
        /** @param from the start position, in the format of a tail's {@code from} argument */
        SubscriptionHandle open(String project, String from, SubscriptionSink sink);
    }

    /**
     * The result of one poll.
     *
     * @param millis the time of the poll; a project that is not listed did not exist then
     */
    private record ProjectListing(long millis, List<String> projects) {}

    private final SubscriptionSink sink;
    private final Opener opener;
    private final ExtensionSubscriptionPoller<ProjectListing> poller;
    private final LinkedHashMap<String, SubscriptionHandle> tails = new LinkedHashMap<>();
    private String from;

    /** @param from the start position for the projects that already exist */
    MultiProjectLiveTail(
            ExtensionHost host, SubscriptionSink sink, Predicate<String> filter, String from, Opener opener) {
        this.sink = sink;
        this.opener = opener;
        this.from = from;
        this.poller = new ExtensionSubscriptionPoller<>(
                host, sink, store -> listProjects(store, filter), this::openMissingTails, this::end);
    }

    private static ProjectListing listProjects(LogProjectStore store, Predicate<String> filter) {
        return new ProjectListing(
                store.nowMillis(),
                RequestMetricFeed.checkProjectLimit(
                        store.metadata().activeProjectIds().filter(filter).toList()));
    }

    private void openMissingTails(ProjectListing listing) {
        for (String project : listing.projects()) {
            if (!tails.containsKey(project)) {
                ProjectSink projectSink = new ProjectSink(project);
                try {
                    SubscriptionHandle tail = opener.open(project, from, projectSink);
                    tails.put(project, tail);
                    tail.resume();
                } catch (SynapException e) {
                    if (e.code() != ErrorCode.PROJECT_NOT_FOUND) {
                        throw e;
                    }
                }
            }
        }
        // A project that a later poll finds was created after this one, so its tail starts at this poll's time.
        from = Long.toString(listing.millis());
        poller.schedulePoll(POLL_INTERVAL_MILLIS);
    }

    @Override
    public void describe(ResultEncoder out) {
        out.name("project").any(null);
    }

    @Override
    public void resume() {
        poller.schedulePoll(0);
        List.copyOf(tails.values()).forEach(SubscriptionHandle::resume);
        // Rotates the order, so that a busy project does not use all the capacity of a slow client.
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

    /** The sink of one project's tail. If that project is deleted, the other tails continue. */
    private final class ProjectSink implements SubscriptionSink {
        private final String project;

        ProjectSink(String project) {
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
        public void flush(long awaitedPosition) {
            sink.flush(awaitedPosition);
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

package io.synap.server.lifecycle.extension;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.monitoring.descriptor.RequestMetricDescriptors;
import io.synap.monitoring.window.EndpointMetricsRow;
import io.synap.monitoring.window.RequestMetricCommands;
import io.synap.monitoring.window.RequestMetricFeed;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Opens subscriptions to the per-minute request metrics of API monitoring. Confined to one event loop. */
public final class ApiStatsSubscriptionSource implements ExtensionSubscriptionSource {
    private static final CommandSpec COMMAND = RequestMetricDescriptors.SUBSCRIBE;
    private static final FieldSchema ARGUMENTS = RequestMetricDescriptors.WINDOW_QUERY;
    private static final long POLL_INTERVAL_MILLIS = 500;

    private final ExtensionHost host;
    private final LiveTailSubscriptionSource tails;

    /** Adds its command to the registry. */
    public ApiStatsSubscriptionSource(ExtensionHost host, LiveTailSubscriptionSource tails, CommandRegistry commands) {
        this.host = host;
        this.tails = tails;
        commands.add(COMMAND, call -> call.subscriberSession().subscribe(call, this));
    }

    public SubscriptionRoute subscriptionRoute() {
        String description = "The one-minute metric windows, sent whenever they change.";
        return SubscriptionRoute.events(
                COMMAND, RequestMetricCommands.METRICS_PATH + "/stream", ARGUMENTS, description, this);
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        host.ensureEnabled();
        ObjectNode arguments = ExtensionDispatcher.copy(call.arguments().fields(), ARGUMENTS);
        String project = JsonObjectReader.of(arguments).textOrNull("project");
        Supplier<ClientIdentity> identity = call.renewableIdentity();
        if (project != null) {
            ExtensionCaller.authorizeSubscription(call, project);
            // Throws PROJECT_NOT_FOUND if the project does not exist.
            var _ = tails.resolveStart(project, arguments.objectNode());
        }
        return new Subscription(
                sink,
                project,
                new RequestMetricFeed(
                        arguments, id -> ExtensionCaller.hasProjectPermission(identity.get(), Permission.READ, id)));
    }

    /** {@code metric-update}: {@code {window}}. */
    private static final class Event extends SubscriptionEvent {
        private final EndpointMetricsRow row;

        Event(EndpointMetricsRow row) {
            super("metric-update", null);
            this.row = row;
        }

        @Override
        protected void writeFields(ResultEncoder out) {
            out.name("window").verbatim(SnakeCaseJson.write(row.json()));
        }
    }

    /** A subscription that polls for changes only after its client has received the previous changes. */
    private final class Subscription implements SubscriptionHandle {
        private final SubscriptionSink sink;
        private final @Nullable String project;
        private final ExtensionSubscriptionPoller<List<EndpointMetricsRow>> poller;
        private final ArrayDeque<EndpointMetricsRow> pending = new ArrayDeque<>();
        private final RequestMetricFeed feed;
        private long pollDelayMillis;

        Subscription(SubscriptionSink sink, @Nullable String project, RequestMetricFeed feed) {
            this.sink = sink;
            this.project = project;
            this.feed = feed;
            this.poller = new ExtensionSubscriptionPoller<>(host, sink, feed::pollChanges, this::onChanges, this::end);
        }

        @Override
        public void describe(ResultEncoder out) {
            out.name("project").any(project);
        }

        private void onChanges(List<EndpointMetricsRow> rows) {
            pending.addAll(rows);
            pollDelayMillis = feed.hasMore() ? 0 : POLL_INTERVAL_MILLIS;
            resume();
        }

        @Override
        public void resume() {
            int before = pending.size();
            while (!pending.isEmpty() && sink.capacity() > 0) {
                sink.send(new Event(pending.remove()));
            }
            if (pending.size() < before) {
                sink.flush(0);
            }
            if (pending.isEmpty() && sink.capacity() > 0) {
                poller.schedulePoll(pollDelayMillis);
            }
        }

        private void end(SynapException reason) {
            close();
            sink.end(reason);
        }

        @Override
        public void close() {
            pending.clear();
            poller.close();
        }
    }
}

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
import org.jspecify.annotations.Nullable;

/** Opens subscriptions to the windows of requests. Confined to one event loop. */
public final class ApiStatsSubscriptionSource implements ExtensionSubscriptionSource {
    private static final CommandSpec COMMAND = RequestMetricDescriptors.SUBSCRIBE;
    private static final FieldSchema ARGUMENTS = RequestMetricDescriptors.WINDOW_QUERY;
    private static final long PAUSE_MILLIS = 500;

    private final ExtensionHost service;
    private final LiveTailSubscriptionSource tails;

    /** Adds its command to the registry. */
    public ApiStatsSubscriptionSource(
            ExtensionHost service, LiveTailSubscriptionSource tails, CommandRegistry commands) {
        this.service = service;
        this.tails = tails;
        commands.add(COMMAND, call -> call.live().subscribe(call, this));
    }

    public SubscriptionRoute livePath() {
        String about = "The windows of a minute, each time that they change.";
        return SubscriptionRoute.events(COMMAND, RequestMetricCommands.METRICS + "/stream", ARGUMENTS, about, this);
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        service.ensureEnabled();
        ObjectNode arguments = ExtensionDispatcher.copy(call.arguments().fields(), ARGUMENTS);
        String project = JsonObjectReader.of(arguments).textOrNull("project");
        ClientIdentity identity = call.identity();
        if (project != null) {
            ExtensionCaller.require(identity, Permission.READ, project);
            var _ = tails.start(project, arguments.objectNode());
        }
        return new Subscription(
                sink,
                project,
                new RequestMetricFeed(arguments, id -> ExtensionCaller.may(identity, Permission.READ, id)));
    }

    /** {@code metric-update}: {@code {window}}. */
    private static final class Event extends SubscriptionEvent {
        private final EndpointMetricsRow row;

        Event(EndpointMetricsRow row) {
            super("metric-update", null);
            this.row = row;
        }

        @Override
        protected void members(ResultEncoder out) {
            out.name("window").verbatim(SnakeCaseJson.write(row.json()));
        }
    }

    /** It asks for changes only when its client has received the earlier ones. */
    private final class Subscription implements SubscriptionHandle {
        private final SubscriptionSink sink;
        private final @Nullable String project;
        private final ExtensionSubscriptionPoller<List<EndpointMetricsRow>> poller;
        private final ArrayDeque<EndpointMetricsRow> waiting = new ArrayDeque<>();
        private final RequestMetricFeed feed;
        private long pauseMillis;

        Subscription(SubscriptionSink sink, @Nullable String project, RequestMetricFeed feed) {
            this.sink = sink;
            this.project = project;
            this.feed = feed;
            this.poller = new ExtensionSubscriptionPoller<>(service, sink, feed::changes, this::changed, this::end);
        }

        @Override
        public void describe(ResultEncoder out) {
            out.name("project").any(project);
        }

        private void changed(List<EndpointMetricsRow> rows) {
            waiting.addAll(rows);
            pauseMillis = feed.hasMore() ? 0 : PAUSE_MILLIS;
            resume();
        }

        @Override
        public void resume() {
            int before = waiting.size();
            while (!waiting.isEmpty() && sink.capacity() > 0) {
                sink.send(new Event(waiting.remove()));
            }
            if (waiting.size() < before) {
                sink.flush(0);
            }
            if (waiting.isEmpty() && sink.capacity() > 0) {
                poller.schedulePoll(pauseMillis);
            }
        }

        private void end(SynapException reason) {
            close();
            sink.end(reason);
        }

        @Override
        public void close() {
            waiting.clear();
            poller.close();
        }
    }
}

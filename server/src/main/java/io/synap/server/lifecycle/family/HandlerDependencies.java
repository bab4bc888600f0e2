package io.synap.server.lifecycle.family;

import io.synap.extension.http.AccessRecordSink;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.control.admin.HttpConnectionRegistry;
import io.synap.server.control.admin.ServerAdmin;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.performance.PerformanceMonitor;
import io.synap.server.core.security.AuditLog;
import io.synap.server.data.collection.json.CollectionHandlerRegistry;
import io.synap.server.data.completion.CompletionEventPublisher;
import io.synap.server.data.completion.RedriveStartListener;
import io.synap.server.data.feed.ChangeFeed;
import io.synap.server.data.job.JobRunService;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.pubsub.SlowSubscriberLimits;
import io.synap.server.data.queue.QueueLimits;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.subscription.RoomSubscriptionContext;
import io.synap.server.data.topic.TopicLimits;
import io.synap.server.lifecycle.extension.ExtensionHost;
import io.synap.server.transport.embedded.EmbeddedCommandProvider;
import io.synap.server.transport.http.HttpCommandProvider;
import io.synap.server.transport.http.HttpRouteBinder;
import org.jspecify.annotations.Nullable;

/**
 * The dependencies of all command handlers, shared by all event loops and transports. Thread-safe.
 *
 * @param control authenticates clients and authorizes commands
 * @param limits the limits of a single command
 * @param streams the limits of rooms and events
 * @param queues the limits of queues
 * @param topics the limits of topics and consumer groups
 * @param changes the node's change feed
 * @param rooms the subscribers and the presence of rooms
 * @param redrives is notified of the redrives that a client waits for
 * @param channels the backlog limits of channel subscribers
 * @param connectionRegistry the HTTP connections
 * @param accounts users, API keys and roles
 * @param reports receives the results of long-running log analysis operations
 * @param collections the handlers of collections and scripts, and the open transactions
 * @param jobs the runs of jobs
 */
public record HandlerDependencies(
        DataNode node,
        AccessControl control,
        CommandLimits limits,
        StreamLimits streams,
        QueueLimits queues,
        TopicLimits topics,
        ChangeFeed changes,
        RoomSubscriptionContext rooms,
        RedriveStartListener redrives,
        PubSubService pubSub,
        SlowSubscriberLimits channels,
        ServerAdmin admin,
        PerformanceMonitor performance,
        HttpConnectionRegistry connectionRegistry,
        AccountAuthenticator accounts,
        AuditLog audit,
        ExtensionHost logs,
        CompletionEventPublisher.CompletionListener reports,
        CollectionHandlerRegistry.Shared collections,
        JobRunService jobs)
        implements EmbeddedCommandProvider, HttpCommandProvider {
    @Override
    public void register(CommandExecutor executor, CommandMetricsRecorder metrics) {
        var _ = new EventLoopHandlers(executor, this, metrics);
    }

    @Override
    public void sweepPresence() {
        var _ = rooms.presence().removeExpiredMembers();
    }

    @Override
    public HttpRouteBinder routes(CommandExecutor executor, CommandMetricsRecorder metrics) {
        return new EventLoopHandlers(executor, this, metrics).routes();
    }

    @Override
    public @Nullable AccessRecordSink newAccessRecordSink() {
        return logs.newAccessRecordSink();
    }
}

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
import io.synap.server.data.collection.json.CollectionHandlerRegistry;
import io.synap.server.data.completion.CompletionEventPublisher;
import io.synap.server.data.completion.RedriveStartListener;
import io.synap.server.data.feed.ChangeFeed;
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
 * @param control decides who may execute what
 * @param limits what one command may ask for
 * @param streams what rooms and events may be
 * @param queues what queues may hold
 * @param topics what topics and groups may be
 * @param changes the feed of the node's changes
 * @param rooms who follows rooms and who is in them
 * @param redrives is told which redrives a client waits for
 * @param channels what may wait for subscribers of channels
 * @param clients the connections over HTTP
 * @param accounts users, API keys and roles
 * @param reports is told the results of long operations of log analysis
 * @param collections the handlers of collections and scripts, and the open transactions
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
        HttpConnectionRegistry clients,
        AccountAuthenticator accounts,
        ExtensionHost logs,
        CompletionEventPublisher.Reports reports,
        CollectionHandlerRegistry.Shared collections)
        implements EmbeddedCommandProvider, HttpCommandProvider {
    @Override
    public void register(CommandExecutor loop, CommandMetricsRecorder metrics) {
        var _ = new EventLoopHandlers(loop, this, metrics);
    }

    @Override
    public void sweepPresence() {
        var _ = rooms.presence().sweep();
    }

    @Override
    public HttpRouteBinder routes(CommandExecutor loop, CommandMetricsRecorder metrics) {
        return new EventLoopHandlers(loop, this, metrics).routes();
    }

    @Override
    public @Nullable AccessRecordSink newAccessRecordSink() {
        return logs.newAccessRecordSink();
    }
}

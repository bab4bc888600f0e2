package io.synap.server.family;

import io.synap.server.account.Accounts;
import io.synap.server.call.CallLimits;
import io.synap.server.call.collection.CollectionFamily;
import io.synap.server.call.logs.LogService;
import io.synap.server.call.pubsub.ChannelLimits;
import io.synap.server.call.stream.LiveRooms;
import io.synap.server.call.system.Admin;
import io.synap.server.call.system.HttpClients;
import io.synap.server.command.AccessControl;
import io.synap.server.completion.Completions;
import io.synap.server.completion.RedriveObserver;
import io.synap.server.feed.ChangeFeed;
import io.synap.server.node.Node;
import io.synap.server.performance.PerformanceMonitor;
import io.synap.server.pubsub.PubSub;
import io.synap.server.queue.QueueLimits;
import io.synap.server.stream.StreamLimits;
import io.synap.server.topic.TopicLimits;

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
public record Services(
        Node node,
        AccessControl control,
        CallLimits limits,
        StreamLimits streams,
        QueueLimits queues,
        TopicLimits topics,
        ChangeFeed changes,
        LiveRooms rooms,
        RedriveObserver redrives,
        PubSub pubSub,
        ChannelLimits channels,
        Admin admin,
        PerformanceMonitor performance,
        HttpClients clients,
        Accounts accounts,
        LogService logs,
        Completions.Reports reports,
        CollectionFamily.Shared collections) {}

package io.synap.server.lifecycle;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.membership.ClockCorrectionStore;
import io.synap.server.cluster.membership.ReplicatedSettingsStore;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupRpcServer;
import io.synap.server.config.AuthConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.control.account.ShardGroupAccountSync;
import io.synap.server.control.account.TokenSecretSync;
import io.synap.server.control.listing.ScatterGatherListing;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.node.DataNode;
import io.synap.server.data.audit.RoomAuditLog;
import io.synap.server.data.completion.CompletionEventPublisher;
import io.synap.server.data.feed.ChangeFeed;
import io.synap.server.data.kv.KeyspaceScatterGather;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.pubsub.PubSubShardGroupBridge;
import io.synap.server.data.queue.QueueHandlerRegistry;
import io.synap.server.data.script.FunctionLibraryStore;
import io.synap.server.data.stream.event.ScatterGatherEventSearch;
import io.synap.server.data.stream.room.StreamHandlerRegistry;
import io.synap.server.data.stream.subscription.RemotePartitionReader;
import io.synap.server.data.topic.SharedTopicCoordinator;
import io.synap.server.data.topic.json.TopicListScatterGather;
import io.synap.server.lifecycle.extension.ExtensionHost;
import io.synap.server.transport.embedded.RemoteCommandServer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Connects the cluster-wide features, such as accounts, pub/sub and listings, to the other shard groups. Thread-safe.
 */
record ShardGroupWiring(
        SynapConfig config,
        RemoteCommandServer commands,
        ExtensionHost extensions,
        AccountAuthenticator accounts,
        PubSubService pubSub,
        ChangeFeed changeFeed,
        RoomAuditLog audit,
        CompletionEventPublisher completions,
        ReplicatedSettingsStore settings,
        FunctionLibraryStore libraries,
        ErasureWiring erasure,
        ClusterGrid grid) {

    /** Called before the RPC server handles its first request. */
    void connect(ShardGroupRpcServer rpcServer) {
        ShardGroupRpcClient rpcClient = rpcServer.rpcClient();
        DataNode node = rpcClient.node();
        AuthConfig auth = config.auth();
        rpcServer.startChangeNotifications(grid);
        shareState(rpcClient);
        rpcServer.setJoinCheck(ShardGroupAccountSync.start(accounts, auth.enabled(), rpcClient));
        if (!auth.enabled()) {
            accounts.onAuthRequired(() -> node.clients().disconnect(client -> true));
        }
        PubSubShardGroupBridge.connect(pubSub, rpcClient);
        ClockCorrectionStore.registerRpcHandler(rpcClient);
        commands.registerRpcHandlers(rpcClient);
        extensions.registerRpcHandlers(rpcClient);
        audit.connect(rpcClient);
        completions.enableForwarding(rpcClient);
        KeyspaceScatterGather.registerRpcHandlers(rpcClient);
        SharedTopicCoordinator.start(rpcClient, HttpWiring.topicLimits(config));
        ScatterGatherEventSearch.registerRpcHandler(rpcClient);
        RemotePartitionReader.serve(rpcClient);
        for (ScatterGatherListing listing : List.of(
                QueueHandlerRegistry.QUEUES,
                StreamHandlerRegistry.ROOMS,
                TopicListScatterGather.TOPICS,
                TopicListScatterGather.GROUPS)) {
            listing.registerRpcHandler(rpcClient);
        }
    }

    /**
     * Keeps the token secret, the replicated settings and the function libraries in sync across shard groups, and
     * connects the change feed. A spare (a node outside the Raft group) calls only this method, and not {@link #connect}.
     */
    void shareState(ShardGroupRpcClient rpcClient) {
        GlobalStateSync sync = new GlobalStateSync(rpcClient);
        TokenSecretSync.connect(accounts, AccountWiring.generatedSecret(config), sync);
        settings.startReplicating(sync);
        libraries.enableShardGroupSync(sync);
        sync.start();
        changeFeed.connect(rpcClient);
    }

    /**
     * The rule for a member with {@code auth.enabled: false}: it refuses network clients while shard group 1 requires
     * authentication.
     */
    record AuthRequiredRule(AccountAuthenticator accounts) implements AccessControl.Rule {
        @Override
        public @Nullable SynapException refusal(CommandSpec command, AccessControl.Client client) {
            return isOpen() || client.authState().isInProcess() || command.has(RedisCommandFlag.NO_AUTH)
                    ? null
                    : new SynapException(
                            ErrorCode.UNAUTHENTICATED,
                            "the cluster has accounts, and this server does not check them; start it with"
                                    + " auth.enabled: true");
        }

        @Override
        public boolean isOpen() {
            return !accounts.directory().requiresAuth();
        }
    }
}

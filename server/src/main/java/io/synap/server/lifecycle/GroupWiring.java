package io.synap.server.lifecycle;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.account.AccountCopy;
import io.synap.server.account.Accounts;
import io.synap.server.account.TokenSecretSync;
import io.synap.server.audit.RoomAuditLog;
import io.synap.server.call.NameList;
import io.synap.server.call.kv.KeysOfGroups;
import io.synap.server.call.queue.QueueFamily;
import io.synap.server.call.stream.StreamFamily;
import io.synap.server.call.topic.TopicLists;
import io.synap.server.cluster.ClusterSettings;
import io.synap.server.command.AccessControl;
import io.synap.server.command.CommandFlag;
import io.synap.server.command.CommandSpec;
import io.synap.server.completion.Completions;
import io.synap.server.config.AuthConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.node.Node;
import io.synap.server.pubsub.GroupBridge;
import io.synap.server.pubsub.PubSub;
import io.synap.server.script.Libraries;
import io.synap.server.shards.GroupOffice;
import io.synap.server.shards.GroupQuestions;
import io.synap.server.shards.StateSync;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Connects the features that have no single shard with the other shard groups. Thread-safe. */
record GroupWiring(
        SynapConfig config,
        Accounts accounts,
        PubSub pubSub,
        RoomAuditLog audit,
        Completions completions,
        ClusterSettings settings,
        Libraries libraries) {

    /** Called before the RPC server handles its first request. */
    void connect(GroupOffice office) {
        GroupQuestions questions = office.questions();
        Node node = questions.node();
        AuthConfig auth = config.auth();
        shareState(questions);
        office.require(AccountCopy.start(accounts, auth.enabled(), questions));
        if (!auth.enabled()) {
            accounts.onClosed(() -> node.clients().disconnect(client -> true));
        }
        GroupBridge.connect(pubSub, questions);
        audit.connect(questions);
        completions.connect(questions);
        KeysOfGroups.serve(questions);
        for (NameList each : List.of(QueueFamily.QUEUES, StreamFamily.ROOMS, TopicLists.TOPICS, TopicLists.GROUPS)) {
            each.serve(questions);
        }
    }

    /** Keeps the token secret, the replicated settings and the function libraries in sync. A spare needs only this. */
    void shareState(GroupQuestions questions) {
        StateSync sync = new StateSync(questions);
        TokenSecretSync.connect(accounts, AccountWiring.generatedSecret(config), sync);
        settings.connect(sync);
        libraries.connect(sync);
        sync.start();
    }

    /** For a member with {@code auth.enabled: false}: it serves nobody while the first group asks for credentials. */
    record ClosedRule(Accounts accounts) implements AccessControl.Rule {
        @Override
        public @Nullable SynapException refusal(CommandSpec command, AccessControl.Client client) {
            return isOpen() || client.who().isInProcess() || command.has(CommandFlag.NO_AUTH)
                    ? null
                    : new SynapException(
                            ErrorCode.UNAUTHENTICATED,
                            "the cluster has accounts, and this server does not check them; start it with"
                                    + " auth.enabled: true");
        }

        @Override
        public boolean isOpen() {
            return !accounts.directory().isClosed();
        }
    }
}
